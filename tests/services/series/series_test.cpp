// The service on one member: reads that wait for the disk, and lost replies.
#include "services/series/series.h"

#include <doctest/doctest.h>

#include <deque>

#include "services/series/reads/searches.h"
#include "tests/services/tree/alone.h"

namespace ticketd::series {
namespace {

/// A member whose disk answers a read of a range only when the test says so.
struct SlowDisk : tree::Alone {
  using Alone::cache;
  void cache(services::Range /*range*/, std::function<void()> done) override {
    loads.push_back(std::move(done));
  }
  raft::LogFormat log_format() const override { return raft::kNewestLogFormat; }
  void ask_leader(const services::StateMachine& /*machine*/, std::string request,
                  raft::Micros timeout, bool /*idempotent*/,
                  std::function<void(services::LeaderReply)> done) override {
    leader->serve(request, timeout, std::move(done));
  }

  Series* leader = nullptr;
  std::vector<std::function<void()>> loads;
};

/// A member that reads from a slow disk, and collects the answers.
struct SlowReads {
  SlowReads() {
    host.leader = &series;
    series.start(host);
  }
  void list() {
    series.ask(List{}, [this](Answer answer) { answers.push_back(std::move(answer)); });
  }
  void scan() {
    series.run_scan(
        std::make_shared<NameSearch>(Selection{[](std::string_view) { return true; }}, "", 1),
        1'000, [this](Answer answer) { answers.push_back(std::move(answer)); });
  }
  std::size_t refusals() const {
    return static_cast<std::size_t>(std::ranges::count_if(answers, [](const Answer& each) {
      return std::holds_alternative<services::Refusal>(each);
    }));
  }

  SlowDisk host;
  Series series{{}};
  std::vector<Answer> answers;
};

TEST_CASE_FIXTURE(SlowReads,
                  "a read waits for the disk, and is answered exactly once if the member closes") {
  list();
  list();
  CHECK(answers.empty());
  host.loads.at(1)();
  CHECK(std::holds_alternative<Outcome>(answers.at(0)));
  series.close();
  list();
  CHECK(answers.size() == 3);
  CHECK(refusals() == 2);
}

TEST_CASE_FIXTURE(SlowReads, "a read times out if the disk hangs, and is not answered again") {
  list();
  const raft::Time deadline = host.now() + host.timeout();
  CHECK(series.run({host.now()}).time == deadline);
  CHECK(answers.empty());
  series.run({deadline});
  CHECK(std::get<services::Refusal>(answers.at(0)).why == services::Reason::kBusy);
  host.loads.at(0)();
  CHECK(answers.size() == 1);
  CHECK(series.holds_nothing());
}

TEST_CASE_FIXTURE(SlowReads, "the records that reads wait for are limited, until they are loaded") {
  for (std::size_t round = 1; round <= 2; ++round) {
    for (int i = 0; i < 100; ++i) list();
    CHECK(refusals() == 35 * round);
    for (const auto& load : std::exchange(host.loads, {})) load();
  }
}

TEST_CASE_FIXTURE(SlowReads, "scans take turns, are limited, and are each answered once") {
  for (int i = 0; i < 130; ++i) scan();
  CHECK(refusals() == 2);
  SUBCASE("the disk answers") {
    while (!host.loads.empty()) {
      REQUIRE(host.loads.size() == 1);
      std::exchange(host.loads, {}).front()();
    }
    CHECK(refusals() == 2);
  }
  SUBCASE("the disk hangs") {
    series.run({host.now() + host.timeout()});
    host.loads.at(0)();
    CHECK(refusals() == 130);
  }
  SUBCASE("the member closes") { series.close(); }
  CHECK(answers.size() == 130);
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
    // The first attempt may have got the number that is void by now.
    Document numbered;
    numbered.number = 1;
    CHECK(is_unknown(take, {.verdict = verdict, .documents = {numbered}}) ==
          (verdict == Verdict::kVoid));
  }
  CHECK(is_unknown(Delete{"s"}, {}));
}

}  // namespace
}  // namespace ticketd::series
