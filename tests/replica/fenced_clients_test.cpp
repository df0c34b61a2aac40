// What a fence does to the clients that already wait, or have a session.
#include <doctest/doctest.h>

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "tests/replica/fence_sites.h"
#include "tests/replica/keep_run.h"

namespace ticketd::replica::testing {
namespace {

struct TreeSession : tree::Client {
  using tree::Client::Client;
  void on_attached(const std::optional<tree::Attached>& attached) override {
    is_open = attached.has_value();
  }
  void on_written(const tree::Outcome& /*outcome*/) override {}
  void on_event(const tree::Event& /*event*/, tree::Zxid /*zxid*/) override {}
  void on_settled() override {}
  void on_contact() override {}
  void on_lost(std::string_view why) override { lost = why; }
  const tree::Identities& identities() const override { return none; }

  tree::Identities none;
  bool is_open = false;
  std::string lost;
};

/// The old site has a held lock, and its nodes accept ZooKeeper's clients.
struct ClientsOfASite : FenceSites {
  static constexpr std::uint64_t kLongMs = 600'000;

  ClientsOfASite() {
    tree.serves = true;
    tree.random = [next = std::uint64_t{0}]() mutable { return ++next; };
    tree.wall_clock_ms = [] { return std::uint64_t{1}; };
    reboot(kOld);
    world.run_for(3 * kSecond);
    const auto& taken = take(leader_of(kOld), "holder");
    REQUIRE(world.run_until([&] { return taken.has_value(); }));
    number = std::get<lock::Outcome>(*taken).locks.at(0).number;
  }
  ~ClientsOfASite() { crash_all(); }

  lock::Done next_answer() {
    return [&answer = answers.emplace_back()](lock::Answer given) { answer = std::move(given); };
  }
  const std::optional<lock::Answer>& take(std::uint64_t id, const std::string& owner) {
    const auto has_left = [] { return false; };
    at(id).services->locks.take({"job", owner, kLongMs, kLongMs}, has_left, next_answer());
    return answers.back();
  }
  const std::optional<lock::Answer>& watch(std::uint64_t id) {
    at(id).services->locks.watch(
        "job", number, kLongMs, [] { return false; }, next_answer());
    return answers.back();
  }
  const TreeSession& connect(std::uint64_t id) {
    TreeSession& session = sessions.emplace_back(sessions.size() + 1);
    at(id).services->tree.open(session, 40'000);
    return session;
  }
  void meet_other_cluster(std::uint64_t id) {
    fence(id).met(relative, "other:1", {fence::Mark{raft::Term(9), raft::Index(900)}});
  }

  std::uint64_t number = 0;
  std::deque<std::optional<lock::Answer>> answers;
  std::deque<TreeSession> sessions;
};

TEST_CASE_FIXTURE(ClientsOfASite, "a fence ends the waits and sessions of every member") {
  std::uint64_t id = leader_of(kOld);
  SUBCASE("at the leader") {}
  SUBCASE("at a follower") { id = old_follower(); }
  SUBCASE("at a learner") { id = kLearner; }
  const auto& waiter = take(id, "waiter");
  const auto& watcher = watch(id);
  const TreeSession& session = connect(id);
  world.run_for(kSecond);
  REQUIRE((session.is_open && session.lost.empty() && !waiter && !watcher));
  REQUIRE(at(id).services->tree.is_serving());

  meet_other_cluster(old_follower());
  REQUIRE(world.run_until([&] { return fence(id).stop() == fence::Stop::kEverything; }));
  world.run_for(1'000);
  CHECK(session.lost.starts_with("fenced: "));
  CHECK_FALSE(at(id).services->tree.is_serving());
  REQUIRE((waiter && watcher));
  CHECK(std::get<services::Unknown>(*waiter).message.starts_with("fenced: "));
  CHECK(std::get<services::Refusal>(*watcher).message.starts_with("fenced: "));
  world.run_for(3 * kSecond);
  CHECK_FALSE(at(id).services->tree.is_serving());
}

TEST_CASE_FIXTURE(ClientsOfASite,
                  "a wait ends even if the leader's reply arrives after the fence") {
  const std::uint64_t id = old_follower();
  const auto& watcher = watch(id);
  meet_other_cluster(id);
  world.run_for(kSecond);
  REQUIRE(watcher);
  CHECK(std::get<services::Refusal>(*watcher).message.starts_with("fenced: "));
}

TEST_CASE_FIXTURE(ClientsOfASite, "waits and sessions outlast a series fence, but not a full one") {
  const std::uint64_t copy = recover_learner();
  world.run_for(kSecond);
  const auto& holder = take(kLearner, "holder");
  const auto& waiter = take(kLearner, "waiter");
  const TreeSession& session = connect(kLearner);
  world.run_for(kSecond);
  REQUIRE((holder && session.is_open));

  fence(kLearner).met(kOld, address_of(1), {fence::Mark{mark(1).term, mark(1).index + 100}});
  REQUIRE(stop_of(copy) == fence::Stop::kSeries);
  CHECK(session.lost.empty());
  CHECK(at(kLearner).services->tree.is_serving());
  CHECK_FALSE(waiter);

  meet_other_cluster(kLearner);
  REQUIRE(stop_of(copy) == fence::Stop::kEverything);
  CHECK(session.lost.starts_with("fenced: "));
  CHECK_FALSE(at(kLearner).services->tree.is_serving());
  CHECK(waiter);
}

TEST_CASE_FIXTURE(ClientsOfASite, "a second fence after `keep` ends the new sessions") {
  const std::uint64_t copy = recover(kLearner, {.distance = 1'000});
  REQUIRE(issue(kOld, Kind::kId));
  restart(kLearner);
  REQUIRE(stop_of(copy) == fence::Stop::kEverything);
  REQUIRE(KeepRun(*this, copy, kLearner, {}).wait());
  REQUIRE(stop_of(copy) == fence::Stop::kNothing);
  const TreeSession& session = connect(kLearner);
  world.run_for(kSecond);
  REQUIRE((session.is_open && session.lost.empty()));

  meet_other_cluster(kLearner);
  REQUIRE(stop_of(copy) == fence::Stop::kEverything);
  CHECK(session.lost.starts_with("fenced: "));
}

}  // namespace
}  // namespace ticketd::replica::testing
