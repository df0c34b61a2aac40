// A member repeats a lock request whose outcome is unknown.
#include <doctest/doctest.h>

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "services/lock/encoding.h"
#include "services/lock/locks.h"
#include "tests/services/tree/alone.h"

namespace ticketd::lock {
namespace {

/// A member with a leader that replies when the test says so.
struct Member : tree::Alone {
  Member() { locks.start(*this); }
  bool leads() const override { return false; }
  void ask_leader(const services::StateMachine& /*machine*/, std::string /*request*/,
                  raft::Micros /*timeout*/, bool /*idempotent*/,
                  std::function<void(services::LeaderReply)> done) override {
    pending = std::move(done);
  }
  void reply(services::LeaderReply given) {
    if (pending) std::exchange(pending, nullptr)(std::move(given));
  }

  Locks locks{Options{}};
  std::function<void(services::LeaderReply)> pending;
};

TEST_CASE("a change that may have taken effect is never refused, whatever stops its retry") {
  const std::vector<std::function<void(Member&)>> obstacles{
      [](Member& /*member*/) {},
      [](Member& member) { member.clock = member.clock + 2 * member.timeout(); },
      [](Member& member) { member.locks.close(); }};
  for (const auto& obstacle : obstacles) {
    for (const Request& request :
         std::vector<Request>{Take{"a", "ann", 1'000}, Release{"a", "ann", 1}, Leave{"a", "ann"}}) {
      Member member;
      std::optional<Answer> answer;
      member.locks.ask(request, [&](Answer given) { answer = std::move(given); });
      obstacle(member);
      member.reply(services::Unknown{});
      member.reply(services::Refusal{});
      CHECK((answer && std::holds_alternative<services::Unknown>(*answer)));
    }
  }
}

TEST_CASE("an outcome that arrives after the member was closed still reaches its client") {
  Member member;
  std::optional<Answer> answer;
  member.locks.ask(Take{"a", "ann", 1'000}, [&](Answer given) { answer = std::move(given); });
  member.locks.close();
  member.reply(encode_answer(Answer(Outcome{Verdict::kDone, {{"a", 7, "ann"}}}), kOutcomeCodec));
  CHECK((answer && std::holds_alternative<Outcome>(*answer)));
}

TEST_CASE("pending lists are limited, and leave room for other reads") {
  struct Leader : tree::Alone {
    void confirm_read(std::function<void(bool)> done) override { reads.push_back(std::move(done)); }
    std::vector<std::function<void(bool)>> reads;
  };
  Leader leader;
  Locks locks{Options{}};
  locks.start(leader);
  const auto serve = [&](const Request& request) {
    REQUIRE(locks.serve(encode(request), 1, [](const services::LeaderReply& /*reply*/) {}));
  };
  for (int round = 0; round < 2; ++round) {
    for (int i = 0; i < 20'000; ++i) serve(List{});
    CHECK(leader.reads.size() == 256);
    serve(Show{"a"});
    CHECK(leader.reads.size() == 257);
    for (const auto& done : std::exchange(leader.reads, {})) done(round == 0);
  }
}

}  // namespace
}  // namespace ticketd::lock
