// The steps in which an entry's records are loaded, and snapshots between any two of them.
#include "replica/applier.h"

#include <doctest/doctest.h>

#include <memory>
#include <string>
#include <vector>

#include "tests/replica/fakes.h"

namespace ticketd::replica::testing {
namespace {

/// Needs two ranges, and as many records as its text begins with.
struct NeedyCommand : services::Command {
  explicit NeedyCommand(std::string_view text) : name(text.substr(0, text.find(' '))) {}
  std::uint64_t time_us() const override { return 1; }
  void missing(const services::StateStore& state, std::vector<std::string>& keys) const override {
    for (int i = std::stoi(name); i > 0; --i) {
      if (const std::string key = name + std::to_string(i); !state.is_cached(key))
        keys.push_back(key);
    }
  }
  std::vector<services::Range> ranges() const override { return {{"a", ""}, {"b", ""}}; }
  void apply(services::StateStore& /*state*/) override {}

  std::string name;
};

struct NeedyMachine : services::StateMachine {
  std::uint8_t number() const override { return 'n'; }
  Result<std::unique_ptr<services::Command>> decode(std::string_view entry) const override {
    return std::unique_ptr<services::Command>(std::make_unique<NeedyCommand>(entry.substr(1)));
  }
  bool accepts(std::string_view /*key*/, std::string_view /*value*/) const override { return true; }
};

struct LoneApplier final : Applier::Owner {
  LoneApplier() { disk.clear_cache(); }
  void on_applied(const raft::Entry& /*entry*/, const services::Command* /*command*/) override {
    steps += "applied ";
  }
  void on_settled() override {}
  void on_resumed() override {}
  void on_failed(const std::string& message) override { steps += message; }
  void cache(std::vector<std::string> keys, std::function<void()> done) override {
    steps += std::to_string(keys.size()) + ' ';
    disk.prefetch(std::move(keys), std::move(done));
  }
  void cache(services::Range range, std::function<void()> done) override {
    steps += "range ";
    disk.prefetch(std::move(range), std::move(done));
  }

  void commit(int entries, int records, std::size_t padding = 0) {
    raft::Entries committed;
    for (; entries > 0; --entries) {
      last = last + 1;
      const std::string name =
          'n' + std::to_string(records) + '/' + std::to_string(last.value) + '/';
      committed.push_back({last, raft::Term(1), raft::EntryType::kCommand,
                           raft::Payload(name + std::string(padding, ' '))});
    }
    applier.add(committed);
  }
  void install(bool succeeds, raft::Micros duration) {
    const std::string before = steps;
    applier.begin_install();
    world.run_for(duration);
    CHECK(steps == before);
    if (!succeeds) return applier.install_failed();
    store::AppliedState state;
    state.position.index = last = last + 1;
    applier.installed(state);
    CHECK(applier.holds_nothing());
  }
  /// Returns the steps since the last call.
  std::string finish() {
    REQUIRE(world.run_until([this] { return applier.state_store().position().index == last; }));
    CHECK(applier.holds_nothing());
    return std::exchange(steps, {});
  }

  World world;
  FakeLoop loop{world};
  FakeDisk disk{world, std::make_shared<DurableState>()};
  NeedyMachine machine;
  services::StateMachines machines{std::vector<const services::StateMachine*>{&machine}};
  Applier applier{machines, disk, loop, {}, 32 << 10, *this};
  raft::Index last;
  std::string steps;
};

TEST_CASE("two installations at any step of an entry leave nothing behind, even if they fail") {
  for (unsigned variant = 0; variant < 8; ++variant) {
    LoneApplier lone;
    const raft::Micros step = lone.disk.prefetch_time;
    for (raft::Micros steps = 0; steps <= 4; ++steps) {
      INFO("variant ", variant, " after ", steps, " steps");
      lone.commit(1, 1'030);
      lone.world.run_for(steps * step);
      for (const unsigned bit : {1U, 2U})
        lone.install((variant & bit) != 0, variant < 4 ? step / 4 : 2 * step);
      lone.finish();
      const raft::Time began = lone.world.now();
      lone.commit(1, 1'025);
      CHECK(lone.finish() == "1024 1 range range applied ");
      CHECK(lone.world.now() == began + 4 * step);
    }
  }
}

TEST_CASE("a large entry waits for one small save, unless space is low") {
  constexpr std::size_t kSmall = 10, kLarge = 40 << 10;
  LoneApplier lone;
  const auto waits = [&](std::size_t entry_bytes, std::size_t save_bytes) {
    const raft::Entries saved{{lone.last + 2, raft::Term(1), raft::EntryType::kCommand,
                               raft::Payload(std::string(save_bytes, ' '))}};
    lone.applier.begin_save(saved);
    lone.commit(1, 0, entry_bytes);
    lone.world.run_for(10 * lone.disk.prefetch_time);
    const bool has_waited = lone.steps.empty();
    CHECK_FALSE(lone.applier.caching_since().has_value());
    lone.applier.end_save();
    lone.applier.begin_save(saved);
    lone.finish();
    lone.applier.end_save();
    return has_waited;
  };
  for (int round = 0; round < 2; ++round) {
    CHECK(waits(kLarge, kSmall));
    CHECK_FALSE(waits(kLarge, kLarge));
    CHECK_FALSE(waits(kSmall, kSmall));
    lone.commit(1, 0, kLarge);
    lone.finish();
  }
  lone.disk.set_database_full(true);
  CHECK_FALSE(waits(kLarge, kSmall));
}

TEST_CASE("loading ahead is limited by records and by bytes, and a huge queue does not wait") {
  LoneApplier lone;
  for (int round = 0; round < 2; ++round) {
    lone.commit(5, 400);
    CHECK(lone.finish().starts_with("1024 176 range "));
    lone.commit(5, 1, 50 << 10);
    CHECK(lone.finish().starts_with("3 range "));
    lone.commit(33, 1, 1 << 20);
    CHECK(lone.steps == "applied applied ");
    lone.finish();
  }
}

}  // namespace
}  // namespace ticketd::replica::testing
