// The service on one member: reads that wait for the disk, and lost replies.
#include "services/series/series.h"

#include <doctest/doctest.h>

#include <deque>

#include "tests/services/tree/alone.h"

namespace ticketd::series {
namespace {

/// A member whose disk answers a read of a range only when the test says so.
struct SlowDisk : tree::Alone {
  using Alone::cache;
  void cache(services::Range /*range*/, std::function<void()> done) override {
    loads.push_back(std::move(done));
  }
  std::vector<std::function<void()>> loads;
};

TEST_CASE("a read waits for the disk, and is answered exactly once even if the member closes") {
  SlowDisk host;
  Series series({});
  series.start(host);
  std::vector<Answer> answers;
  const auto list = [&] {
    series.read_here(List{}, [&](Answer answer) { answers.push_back(std::move(answer)); });
  };
  list();
  list();
  CHECK(answers.empty());
  host.loads.at(1)();
  CHECK(std::holds_alternative<Outcome>(answers.at(0)));
  series.close();
  list();
  REQUIRE(answers.size() == 3);
  CHECK(std::holds_alternative<services::Refusal>(answers[1]));
  CHECK(std::holds_alternative<services::Refusal>(answers[2]));
}

TEST_CASE("a read times out if the disk hangs, and is not answered again when the disk returns") {
  SlowDisk host;
  Series series({});
  series.start(host);
  std::vector<Answer> answers;
  series.read_here(List{}, [&](Answer answer) { answers.push_back(std::move(answer)); });
  const raft::Time deadline = host.now() + host.timeout();
  CHECK(series.next_deadline() == deadline);
  series.tick(host.now());
  CHECK(answers.empty());
  series.tick(deadline);
  CHECK(std::get<services::Refusal>(answers.at(0)).why == services::Reason::kBusy);
  host.loads.at(0)();
  CHECK(answers.size() == 1);
  CHECK(series.holds_nothing());
}

TEST_CASE("the records that reads wait for are limited, and the limit is released afterward") {
  SlowDisk host;
  Series series({});
  series.start(host);
  for (int round = 0; round < 2; ++round) {
    int refused = 0;
    for (int i = 0; i < 100; ++i) {
      series.read_here(List{}, [&refused](const Answer& answer) {
        refused += std::holds_alternative<services::Refusal>(answer) ? 1 : 0;
      });
    }
    CHECK(refused == 35);
    for (const auto& load : std::exchange(host.loads, {})) load();
  }
}

/// Returns the answer to a request whose first reply is lost, and whose second has `second`.
Answer after_lost_reply(const Request& request, const Outcome& second) {
  struct Host : tree::Alone {
    bool leads() const override { return false; }
    void ask_leader(const services::StateMachine& /*machine*/, std::string /*request*/,
                    raft::Micros /*timeout*/, bool /*idempotent*/,
                    std::function<void(services::LeaderReply)> done) override {
      services::LeaderReply reply = std::move(replies.front());
      replies.pop_front();
      done(std::move(reply));
    }
    std::deque<services::LeaderReply> replies;
  } host;
  host.replies = {services::Unknown{}, services::kOutcomeTag + encode(second)};
  Series series({});
  series.start(host);
  Answer answer;
  series.ask(request, [&answer](Answer given) { answer = std::move(given); });
  return answer;
}

TEST_CASE("after a lost reply, a take is never reported as not done unless that is final") {
  const auto is_unknown = [](const Request& request, const Outcome& second) {
    return std::holds_alternative<services::Unknown>(after_lost_reply(request, second));
  };
  const Take take{"s", "a"};
  for (const Verdict verdict : {Verdict::kPaused, Verdict::kNoSeries, Verdict::kConflict}) {
    CHECK(is_unknown(take, {verdict, "no"}));
  }
  for (const Verdict verdict : {Verdict::kRepeated, Verdict::kVoid, Verdict::kOtherDocument}) {
    CHECK_FALSE(is_unknown(take, {.verdict = verdict, .documents = {{}}}));
  }
  CHECK(is_unknown(Delete{"s"}, {}));
}

}  // namespace
}  // namespace ticketd::series
