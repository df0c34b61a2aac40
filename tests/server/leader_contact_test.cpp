// One long period without a leader has consequences. Several short ones with contact between them
// have none, even if they are longer together.
#include <doctest/doctest.h>

#include <functional>
#include <string>
#include <vector>

#include "server/join/list_watch.h"
#include "tests/replica/cluster.h"

namespace ticketd::server {
namespace {

/// Node 2 is a learner, so node 1 keeps leading while node 2 is isolated.
struct LeaderAndLearner : replica::testing::Cluster {
  LeaderAndLearner() {
    bootstrap(1);
    REQUIRE(join(2, false, true));
  }

  /// Isolates node 2 several times for less than `earliest`, and then for more than `latest`. Calls
  /// `has_given_up` periodically.
  void check_gives_up_between(raft::Micros earliest, raft::Micros latest,
                              const std::function<bool()>& has_given_up) {
    const auto gives_up_within = [&](raft::Micros span) {
      constexpr raft::Micros kStep = 10'000;
      bool gave_up = false;
      for (raft::Micros passed = 0; passed < span && !gave_up; passed += kStep) {
        world.run_for(kStep);
        gave_up = has_given_up();
      }
      return gave_up;
    };
    for (int isolation = 0; isolation < 4; ++isolation) {
      network.cut(raft::NodeId(2));
      REQUIRE_FALSE(gives_up_within(earliest * 7 / 10));
      network.heal();
      REQUIRE_FALSE(gives_up_within(earliest / 3));
    }
    network.cut(raft::NodeId(2));
    CHECK(gives_up_within(latest * 12 / 10));
  }
};

TEST_CASE_FIXTURE(LeaderAndLearner,
                  "a member reports no leader only after an election timeout of silence") {
  replica::Replica& member = *at(2).replica;
  const raft::Options& timeouts = member.options().raft;
  check_gives_up_between(timeouts.election_timeout_min, timeouts.election_timeout_max,
                         [&] { return !member.peers().leader(); });
}

TEST_CASE_FIXTURE(LeaderAndLearner,
                  "a node abandons a closed cluster only after a long time without a leader") {
  NodeOptions options;
  raft::Micros limit = 5'000'000;
  SUBCASE("with the default election timeout") {}
  SUBCASE("with a long election timeout") {
    options.election_timeout = 3'000'000;
    limit = 4 * options.election_timeout;
  }
  options.cluster = {"a:1", "b:1", "c:1"};
  // The other two nodes answer, but have no data.
  std::vector<replica::ProbeResult> results(3);
  for (std::size_t i = 0; i < results.size(); ++i) {
    results[i].answer.emplace().process = i + 1;
    results[i].answer->founders = options.cluster;
  }
  net::Probed& self = *results[1].answer;
  self.state = net::Probed::State::kClosed;
  self.member.node = raft::NodeId(2);

  asio::io_context loop;  // never runs, so that no probe is sent
  Reloads reloads;
  TrustedAuthorities authorities(std::vector<std::string>{});
  const PeerSecurity security(reloads, authorities, {});
  bool forgot = false;
  ListWatch watch(loop, options, security, *at(2).replica,
                  {[&] { return self; }, [&] { forgot = true; }});
  check_gives_up_between(limit, limit, [&] {
    REQUIRE(watch.list_to_probe() == options.cluster);
    watch.consider(results);
    return forgot;
  });
}

}  // namespace
}  // namespace ticketd::server
