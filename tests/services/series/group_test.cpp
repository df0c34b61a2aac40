// Takes that go to the leader as one group.
#include <doctest/doctest.h>

#include <deque>
#include <functional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "services/series/reads/reads.h"
#include "services/series/series.h"
#include "tests/services/tree/alone.h"
#include "tests/sim/series/one_series_model.h"

namespace ticketd::series {
namespace {

/// A member whose calls to the leader wait until the test delivers them.
struct GroupMember : tree::Alone {
  struct Sent {
    std::string bytes;
    std::function<void(services::LeaderReply)> reply;
  };

  explicit GroupMember(bool leading) : is_leader(leading) { series.start(*this); }
  bool leads() const override { return is_leader; }
  std::string lack_of_space() override { return space; }
  void ask_leader(const services::StateMachine& /*machine*/, std::string request,
                  raft::Micros /*timeout*/, bool /*idempotent*/,
                  std::function<void(services::LeaderReply)> done) override {
    sent.push_back({std::move(request), std::move(done)});
  }

  Sent next_sent() {
    REQUIRE(sent.size() == 1);
    return std::exchange(sent, {}).front();
  }
  /// Carries out a call from another member.
  void receive(const Sent& call) {
    REQUIRE(series.serve(call.bytes, timeout(), call.reply));
    turn(series);
  }
  void change(const Request& request) {
    receive({encode(request), [](const services::LeaderReply& /*reply*/) {}});
  }
  /// Takes a number for each letter. Adds the answers to `answers`, each followed by a space.
  void take(const std::string& letters) {
    std::vector<Request> takes;
    for (const char letter : letters) takes.emplace_back(Take{"s", std::string(1, letter)});
    series.ask_together(std::move(takes), [this](const Series::Answers& all) {
      for (const Answer& answer : all) answers += in_short(answer) + " ";
    });
  }
  static std::string in_short(const Answer& answer) {
    const auto* outcome = std::get_if<Outcome>(&answer);
    if (outcome == nullptr) return std::holds_alternative<services::Unknown>(answer) ? "?" : "no";
    return outcome->is_refused() ? "refused" : outcome->documents.at(0).text;
  }

  Series series{Options{}};
  bool is_leader;
  std::string space;
  std::deque<Sent> sent;
  std::string answers;
};

struct TwoMembers {
  TwoMembers() { leader.change(Declare{"s", {.max = 4}}); }
  /// Carries out the call, but reports to its sender that the reply was lost.
  void lose_reply(const GroupMember::Sent& call) {
    leader.receive({call.bytes, [](const services::LeaderReply& /*reply*/) {}});
    call.reply(services::Unknown{});
  }

  GroupMember leader{true};
  GroupMember follower{false};
};

TEST_CASE_FIXTURE(TwoMembers, "a group shares one entry, in order, and each take has its answer") {
  const raft::Index before = leader.state().position().index;
  leader.take("ab");
  CHECK(leader.sent.empty());
  follower.take("cadef");
  leader.receive(follower.next_sent());
  CHECK(leader.state().position().index == before + 1);
  CHECK(leader.answers == "1 2 ");
  CHECK(follower.answers == "3 1 4 refused refused ");
}

TEST_CASE_FIXTURE(TwoMembers, "a leader that is deposed sends its queued group to the next one") {
  GroupMember deposed(true);
  deposed.take("abc");
  deposed.is_leader = false;
  deposed.series.leader_changed(services::Leadership::kElsewhere);
  CHECK(deposed.answers.empty());
  leader.receive(deposed.next_sent());
  CHECK(deposed.answers == "1 2 3 ");
}

TEST_CASE_FIXTURE(TwoMembers, "a leader repeats a group whose entry was replaced by a snapshot") {
  leader.take("abc");
  leader.series.run({leader.now(), true});
  leader.series.replaced(leader.state().position().index + 1);
  leader.turn(leader.series);
  CHECK(leader.answers.empty());
  leader.receive(leader.next_sent());
  CHECK(leader.answers == "1 2 3 ");
}

TEST_CASE_FIXTURE(TwoMembers, "after a lost reply, only a take without a number stays unknown") {
  follower.take("abcde");
  lose_reply(follower.next_sent());
  CHECK(follower.answers.empty());
  leader.receive(follower.next_sent());
  CHECK(follower.answers == "1 2 3 4 ? ");
}

TEST_CASE_FIXTURE(TwoMembers, "a group that may have taken effect is never refused") {
  follower.take("ab");
  lose_reply(follower.next_sent());
  follower.next_sent().reply(services::Refusal{});
  CHECK(follower.answers == "? ? ");
}

TEST_CASE_FIXTURE(TwoMembers, "a batch that got its numbers is not refused for a later void") {
  follower.series.ask(sim::batch_of({{"s", "a"}, {"s", "b"}}), [this](const Answer& answer) {
    follower.answers = GroupMember::in_short(answer);
  });
  lose_reply(follower.next_sent());
  leader.change(Void{"s", "b", "why"});
  leader.receive(follower.next_sent());
  CHECK(follower.answers == "?");
}

TEST_CASE_FIXTURE(TwoMembers, "a truncated reply to a group counts as lost") {
  follower.take("ab");
  const GroupMember::Sent call = follower.next_sent();
  follower.clock = follower.clock + follower.timeout();
  leader.receive({call.bytes, [&call](services::LeaderReply reply) {
                    std::get<std::string>(reply).pop_back();
                    call.reply(std::move(reply));
                  }});
  CHECK(follower.answers == "? ? ");
}

TEST_CASE_FIXTURE(TwoMembers, "without space, a group gets the numbers that it has already") {
  leader.change(Take{"s", "b"});
  leader.space = "the database is full";
  leader.take("abc");
  CHECK(leader.answers == "no 1 no ");
  follower.take("abc");
  leader.receive(follower.next_sent());
  CHECK(follower.answers == "no 1 no ");
}

TEST_CASE_FIXTURE(TwoMembers, "the status has all totals") {
  leader.change(SetOperatorPause{"s"});
  CHECK(decode_record<Totals>(leader.series.status()).value().series_paused_by_operator == 1);
}

TEST_CASE_FIXTURE(TwoMembers, "closing a leader answers its queued group once") {
  leader.take("ab");
  leader.series.close();
  CHECK(leader.answers == "no no ");
  CHECK(leader.sent.empty());
}

TEST_CASE_FIXTURE(TwoMembers, "the size of a leader's own unanswered takes is limited") {
  const Take large{std::string(kTextBytesMax, 's'), std::string(kTextBytesMax, 'r')};
  int refused = 0;
  const auto ask = [&] {
    leader.series.ask_together(std::vector<Request>(100, large), [&](const Series::Answers& all) {
      refused += std::holds_alternative<services::Refusal>(all.back()) ? 1 : 0;
    });
  };
  for (int group = 0; group < 85; ++group) ask();
  CHECK(refused == 6);  // 79 groups fit into 4 MiB
  leader.turn(leader.series);
  ask();
  CHECK(refused == 6);
}

TEST_CASE_FIXTURE(TwoMembers, "a group is rejected unless it is complete and has only takes") {
  const auto is_served = [this](const std::vector<Request>& group, std::size_t cut = 0) {
    const std::string bytes = services::encode_requests(group, {encode, decode_request});
    return leader.series.serve(bytes.substr(0, bytes.size() - cut), 1,
                               [](const services::LeaderReply& /*reply*/) {});
  };
  const Take take{"s", "a"};
  CHECK(is_served(std::vector<Request>(services::kGroupRequestsMax, take)));
  CHECK_FALSE(is_served(std::vector<Request>(services::kGroupRequestsMax + 1, take)));
  CHECK_FALSE(is_served({}));
  CHECK_FALSE(is_served({take, take}, 1));
  CHECK_FALSE(is_served({take, Take{"s", ".."}}));
  CHECK_FALSE(is_served({take, Void{"s", "a", "why"}}));
  CHECK_FALSE(is_served({take, List{}}));
}

}  // namespace
}  // namespace ticketd::series
