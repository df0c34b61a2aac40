// When a replica runs a service, and when it leaves it alone.
#include <doctest/doctest.h>

#include <map>
#include <utility>
#include <vector>

#include "tests/death.h"
#include "tests/replica/cluster.h"

namespace ticketd::replica::testing {
namespace {

/// A service without entries, which records its runs.
struct Bystander final : services::Service, services::StateMachine {
  const services::StateMachine& machine() const override { return *this; }
  std::uint8_t number() const override { return 'b'; }
  Result<std::unique_ptr<services::Command>> decode(std::string_view) const override {
    return Error{"no entries"};
  }
  bool accepts(std::string_view, std::string_view) const override { return false; }
  void start(services::Host& /*host*/) override {}
  services::Wakeup run(const services::Turn& turn) override {
    runs.push_back(turn);
    return std::exchange(wakeup, {});
  }
  void applied(services::LogPosition, const services::Command&) override { FAIL("not its entry"); }
  void replaced(raft::Index) override {}
  void close() override {}
  bool serve(std::string_view, raft::Micros, std::function<void(services::LeaderReply)>) override {
    return false;
  }

  services::Wakeup wakeup;
  std::vector<services::Turn> runs;
};

struct WithBystanders : Cluster {
  WithBystanders() {
    more_services = [this](std::uint64_t id) {
      return std::vector<services::Service*>{&bystanders[id]};
    };
    bootstrap(1);
    REQUIRE(join(2));
    REQUIRE(join(3));
    world.run_for(kSecond);
    for (auto& [id, node] : nodes) {
      node.loop->after_turn = [] {};  // the check would run the service
      bystanders[id].runs.clear();
    }
  }
  /// Lets the service ask for its next run.
  void ask_for(services::Wakeup wakeup, std::uint64_t id) {
    bystanders[id].wakeup = wakeup;
    at(id).replica->wake('b');
    REQUIRE(world.run_until([&] { return !bystanders[id].runs.empty(); }));
    bystanders[id].runs.clear();
  }

  std::map<std::uint64_t, Bystander> bystanders;
};

TEST_CASE_FIXTURE(WithBystanders, "tickets, reads and heartbeats do not run another service") {
  for (int i = 0; i < 30; ++i) {
    REQUIRE(std::holds_alternative<ticket::Done>(take(1)));
    REQUIRE(std::holds_alternative<ticket::QueryResult>(read(1, ticket::Lookup{{""}})));
    world.run_for(kSecond / 10);
  }
  for (const auto& [id, bystander] : bystanders) CHECK(bystander.runs.empty());
}

TEST_CASE_FIXTURE(WithBystanders, "a service runs at the time that it has asked for") {
  const raft::Time due = world.now() + 12'345;
  ask_for({.time = due}, 2);
  world.run_for(kSecond);
  REQUIRE(bystanders[2].runs.size() == 1);
  CHECK(bystanders[2].runs[0].now == due);
}

TEST_CASE_FIXTURE(WithBystanders, "a service runs at an index that another one has written") {
  ask_for({.index = at(2).replica->position().index + 2}, 2);
  for (const std::size_t runs : {0U, 1U, 1U}) {
    take(1);
    world.run_for(kSecond);
    CHECK(bystanders[2].runs.size() == runs);
  }
}

TEST_CASE_FIXTURE(WithBystanders, "a service that could not propose runs again when it can") {
  at(1).tickets->ask(ticket::Request{}, ticket::IfFollower::kRefuse, [](const ticket::Answer&) {});
  const raft::Index last = at(1).replica->node().last_index();
  REQUIRE(world.run_until([&] { return at(1).replica->node().last_index() > last; }));
  at(1).replica->wake('b');
  world.run_for(kSecond);
  REQUIRE(bystanders[1].runs.size() == 2);
  CHECK_FALSE(bystanders[1].runs[0].may_propose);
  CHECK(bystanders[1].runs[1].may_propose);
}

TEST_CASE_FIXTURE(WithBystanders, "after a long pause nothing is proposed, even before the alarm") {
  freeze(2);
  freeze(3);
  at(1).loop->alarm_delay = 60 * kSecond;
  world.run_for(20 * kSecond);
  REQUIRE(at(1).replica->node().ready_to_serve());
  at(1).replica->wake('b');
  REQUIRE(world.run_until([&] { return !bystanders[1].runs.empty(); }));
  CHECK_FALSE(bystanders[1].runs[0].may_propose);
}

TEST_CASE_FIXTURE(WithBystanders, "the check after a turn notices a service that forgot to wake") {
  ask_for({}, 1);
  at(1).replica->check_skipped_work();
  bystanders[1].wakeup.time = world.now() + kSecond;
  check_aborts_with([&] { at(1).replica->check_skipped_work(); }, "has an earlier deadline");
}

}  // namespace
}  // namespace ticketd::replica::testing
