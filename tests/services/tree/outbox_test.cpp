#include "services/tree/outbox.h"

#include <doctest/doctest.h>

#include <string>
#include <utility>
#include <vector>

#include "services/tree/state_machine.h"
#include "tests/services/tree/alone.h"

namespace ticketd::tree {
namespace {

using services::LeaderReply;

/// A follower. The test decides when its leader answers.
struct Follower final : Alone {
  void find_leader(std::function<void(services::Leader)> done) override { done(leader); }
  void ask_leader(const services::StateMachine&, std::string request, raft::Micros, bool,
                  std::function<void(LeaderReply)> done) override {
    CHECK(request.front() == Outbox::kCall);
    asked.push_back(unpack(request.substr(1)).value());
    answers.push_back(std::move(done));
  }
  void answer(const LeaderReply& reply) { std::exchange(answers, {}).at(0)(reply); }

  services::Leader leader = services::LeaderThere{};
  /// The operations that were sent to the leader, one list per call.
  std::vector<std::vector<std::string>> asked;
  std::vector<std::function<void(LeaderReply)>> answers;
};

using Calls = std::vector<std::vector<std::string>>;

struct OutboxFixture {
  Follower host;
  const StateMachine machine{};
  /// Operations that this member accepted as the leader.
  Calls taken;
  bool takes = true;
  Outbox outbox{host, machine, [this](std::vector<std::string> operations) {
                  if (takes) taken.push_back(std::move(operations));
                  return takes;
                }};
};

const LeaderReply kTaken = "1";

TEST_CASE_FIXTURE(
    OutboxFixture,
    "only one call to the leader is in flight, and later operations share the next call") {
  outbox.add("a");
  outbox.add("b");
  outbox.add("c");
  CHECK(host.asked == Calls{{"a"}});
  host.answer(kTaken);
  CHECK(host.asked == Calls{{"a"}, {"b", "c"}});
  host.answer(kTaken);
  outbox.send();
  CHECK(host.asked.size() == 2);
  CHECK(outbox.size() == 3);  // operations are kept until they are applied
}

TEST_CASE_FIXTURE(OutboxFixture,
                  "operations that the leader has not accepted are sent again, in order") {
  outbox.add("a");
  for (const LeaderReply& reply : {LeaderReply(services::Refusal{}),
                                   LeaderReply(services::Unknown{}), LeaderReply(std::string())}) {
    host.answer(reply);
    outbox.add("b");
  }
  CHECK(host.asked == Calls{{"a"}, {"a", "b"}, {"a", "b", "b"}, {"a", "b", "b", "b"}});
}

TEST_CASE_FIXTURE(OutboxFixture, "a new leader gets all operations that are not applied yet") {
  const std::uint64_t first = outbox.add("a");
  host.answer(kTaken);
  outbox.add("b");
  outbox.drop(first);
  outbox.add("c");
  const auto late = std::exchange(host.answers, {}).at(0);
  outbox.send_again();
  CHECK(host.asked.back() == std::vector<std::string>{"b", "c"});
  late(kTaken);  // a late reply from the previous leader, which must be ignored
  host.answer(services::Refusal{});
  outbox.send();
  CHECK(host.asked.back() == std::vector<std::string>{"b", "c"});
}

TEST_CASE_FIXTURE(OutboxFixture,
                  "the leader's own operations are queued directly, without a network call") {
  host.leader = services::LeaderHere{};
  takes = false;
  outbox.add("a");
  takes = true;
  outbox.add("b");
  CHECK(taken == Calls{{"a", "b"}});
  CHECK(host.asked.empty());
}

TEST_CASE_FIXTURE(OutboxFixture,
                  "an operation can be withdrawn from the outbox only before it is sent") {
  const std::uint64_t sent = outbox.add("a");
  const std::uint64_t waiting = outbox.add("b");
  CHECK_FALSE(outbox.remove_if_unsent(sent));
  CHECK(outbox.remove_if_unsent(waiting));
  host.answer(kTaken);
  CHECK(host.asked == Calls{{"a"}});
}

TEST_CASE_FIXTURE(
    OutboxFixture,
    "an abandoned operation is still sent, and is dropped once the leader accepts it") {
  const std::uint64_t sent = outbox.add("a");
  host.answer(kTaken);
  outbox.abandon(sent);
  CHECK(outbox.size() == 0);
  outbox.add("b");
  outbox.abandon(outbox.add("c"));
  CHECK(outbox.size() == 2);
  host.answer(kTaken);
  host.answer(kTaken);
  CHECK(host.asked.back() == std::vector<std::string>{"c"});
  CHECK(outbox.size() == 1);
}

TEST_CASE_FIXTURE(OutboxFixture, "long operations are spread over several calls") {
  const std::string quarter(100'000, 'x');
  outbox.add("a");
  for (int i = 0; i < 5; ++i) outbox.add(quarter);
  std::size_t sent = 1;
  while (sent < 6) {
    host.answer(kTaken);
    CHECK(host.asked.back().size() <= 2);
    sent += host.asked.back().size();
  }
}

TEST_CASE("a truncated list of packed operations is refused") {
  const std::vector<std::string> operations{"", "abc", std::string(300, 'x')};
  const std::string packed = pack(operations);
  CHECK(unpack(packed) == operations);
  CHECK_FALSE(unpack(packed.substr(0, packed.size() - 1)));
  CHECK(unpack("") == std::vector<std::string>{});
}

}  // namespace
}  // namespace ticketd::tree
