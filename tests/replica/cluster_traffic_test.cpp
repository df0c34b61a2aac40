#include "replica/status/cluster_traffic.h"

#include <doctest/doctest.h>

namespace ticketd::replica {
namespace {

using View = ClusterTraffic::View;

constexpr raft::MemberId kOne{raft::NodeId(1), raft::Incarnation(1)};
constexpr raft::MemberId kTwo{raft::NodeId(2), raft::Incarnation(5)};

metrics::Answers answers(std::uint64_t quick, std::uint64_t failed = 0) {
  metrics::Answers answers;
  answers.durations[0] = quick;
  answers.failed = failed;
  return answers;
}

struct Fixture {
  void count(std::uint64_t tickets, std::map<raft::MemberId, metrics::Answers> counted = {},
             View view = View::kUpToDate) {
    now = now + 1'000'000;
    traffic.count(now, view, tickets, std::move(counted));
  }
  metrics::Traffic minute() const { return traffic.book().last_minute(); }

  ClusterTraffic traffic;
  raft::Time now{5'000'000};
};

TEST_CASE_FIXTURE(Fixture, "the traffic of the cluster is counted once per second") {
  CHECK(traffic.is_due(now));
  count(0);
  CHECK_FALSE(traffic.is_due(now + 900'000));
  CHECK(traffic.next_due() == now + 1'000'000);
  CHECK(traffic.is_due(now + 1'000'000));
}

TEST_CASE_FIXTURE(Fixture,
                  "tickets applied before counting starts, or while catching up, are not counted") {
  count(1'000);
  CHECK(minute().seconds == 0);
  count(1'010);
  count(9'000, {}, View::kBehind);
  count(9'500);
  CHECK(minute().tickets == 10);
  count(9'520);
  CHECK(minute().tickets == 30);
}

TEST_CASE_FIXTURE(
    Fixture, "the cluster's traffic adds up the client responses that all members have counted") {
  count(0, {{kOne, answers(100)}});
  count(0, {{kOne, answers(130)}, {kTwo, answers(1'000)}});
  count(0, {{kOne, answers(130)}, {kTwo, answers(1'007, 2)}});
  CHECK(minute().failed == 2);
  CHECK(minute().p99_us);
  count(0, {{kOne, answers(4, 1)}, {kTwo, answers(1'007, 2)}});  // member 1 was restarted
  CHECK(minute().failed == 3);
}

TEST_CASE_FIXTURE(
    Fixture, "each second without a leader, or with only failed requests, counts as an outage") {
  count(0, {{kOne, answers(0)}});
  count(5, {{kOne, answers(5)}});
  CHECK(minute().outage == 0);
  count(5, {{kOne, answers(5)}}, View::kNoLeader);
  CHECK(minute().outage == 1);
  count(5, {{kOne, answers(5, 3)}});
  CHECK(minute().outage == 2);
  count(6, {{kOne, answers(6, 4)}});
  CHECK(minute().outage == 2);
}

}  // namespace
}  // namespace ticketd::replica
