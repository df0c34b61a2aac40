// How a member merges the requests of its clients, and divides the leader's answers.
#include "services/timestamp/timestamps.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "services/call_encoding.h"
#include "tests/services/timestamp/fake_host.h"

namespace ticketd::timestamp {
namespace {

struct Merging : FakeHost {
  Merging() { is_leader = false; }

  void ask(const Request& request = {}) {
    service.take(request, [this](const Answer& answer) { answers.add(answer); });
  }
  /// Sends this many requests, each in a call of its own.
  void ask_in_turns(int requests) {
    for (int i = 0; i < requests; ++i) {
      ask();
      turn();
    }
  }
  void grant(std::size_t call, std::uint64_t first) {
    calls.at(call).reply(services::kOutcomeTag + encode_number(first));
  }
  std::vector<std::uint64_t> counts() const {
    std::vector<std::uint64_t> asked;
    asked.reserve(calls.size());
    for (const Call& call : calls) asked.push_back(call.count);
    return asked;
  }

  Answers answers{0};
};

TEST_CASE_FIXTURE(Merging, "the requests of one turn share a call for up to 1,000 timestamps") {
  for (const std::uint64_t count : {1U, 2U, 997U, 1U, 1'000U}) ask({count});
  CHECK(calls.empty());
  CHECK(wakes > 0);
  pass(30);
  ask({4});
  turn();
  CHECK(counts() == std::vector<std::uint64_t>{1'000, 1, 1'000, 4});
  CHECK(calls[0].timeout == kTimeout - 30);
  CHECK(service.request_counts().waiting == 6);
  for (std::size_t call = 0; call < 4; ++call) grant(call, 10'000 * (call + 1));
  CHECK(answers.next() == "10000+1 10001+2 10003+997 20000+1 30000+1000 40000+4");
  CHECK(service.holds_nothing());
}

TEST_CASE_FIXTURE(Merging, "a highest timestamp refuses only the request that has it") {
  ask({2, 99});
  ask({2, 102});
  ask({2, 103});
  ask({1, UINT64_MAX});
  turn();
  grant(0, 100);
  CHECK(answers.next() == "100+2 behind 104+2 behind");
  CHECK(answers.message.contains("clocks"));
}

TEST_CASE_FIXTURE(Merging, "an early reply waits for the timestamps of earlier requests") {
  ask_in_turns(2);
  grant(1, 200);
  CHECK(answers.next().empty());
  grant(0, 100);
  CHECK(answers.next() == "100+1 200+1");
}

TEST_CASE_FIXTURE(Merging, "calls that have overtaken an earlier one get new timestamps") {
  ask_in_turns(4);
  grant(1, 100);
  grant(2, 400);
  grant(0, 300);
  CHECK(answers.next() == "300+1");
  turn();
  REQUIRE(calls.size() == 7);
  grant(3, 450);
  grant(6, 700);
  grant(5, 600);
  CHECK(answers.next().empty());
  grant(4, 500);
  CHECK(answers.next() == "500+1 600+1 700+1");
  CHECK(service.holds_nothing());
}

TEST_CASE_FIXTURE(Merging, "a failed call refuses its requests, and no timestamp is ever unknown") {
  ask();
  ask_in_turns(5);
  calls[0].reply(services::Unknown{"the leader did not answer in time"});
  CHECK(answers.next() == "no-leader no-leader");
  calls[1].reply(services::kBusyTag + std::string("too many"));
  calls[2].reply(std::string());
  calls[3].reply(services::kOutcomeTag + encode_number(0));
  grant(4, 7);
  CHECK(answers.next() == "busy no-leader no-leader 7+1");
}

TEST_CASE_FIXTURE(Merging, "a client may ask for the next timestamp while it gets its answer") {
  service.take({}, [this](const Answer&) { ask({3}); });
  turn();
  grant(0, 100);
  turn();
  grant(1, 101);
  CHECK(answers.next() == "101+3");
}

TEST_CASE_FIXTURE(Merging, "a member that is catching up leaves the log format to the leader") {
  format = raft::kOldestLogFormat;
  ask_in_turns(2);
  grant(0, 100);
  calls[1].reply(services::Refusal{});
  CHECK(answers.next() == "100+1 no-leader");
}

TEST_CASE_FIXTURE(Merging, "a member limits the requests for timestamps that wait") {
  for (int i = 0; i < 65'536; ++i) ask();
  CHECK(answers.next().empty());
  ask();
  CHECK(answers.next() == "busy");
  service.check_invariants();
}

TEST_CASE_FIXTURE(Merging, "closing answers each request for timestamps once") {
  ask_in_turns(2);
  grant(1, 200);
  ask();
  stage = services::Life::kEnded;
  service.close();
  CHECK(answers.next() == "no-leader no-leader no-leader");
  grant(0, 100);
  CHECK(answers.next().empty());
  ask();
  CHECK(answers.next() == "no-leader");
  CHECK(service.holds_nothing());
}

}  // namespace
}  // namespace ticketd::timestamp
