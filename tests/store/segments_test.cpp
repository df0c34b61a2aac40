// Compares a CheckedEngine with a map that has no segments.
#include <doctest/doctest.h>

#include <iterator>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>

#include "base/random.h"
#include "store/files/durable.h"
#include "store/journaled_disk.h"
#include "store/records/checked_engine.h"
#include "store/snapshot/snapshots.h"
#include "store/snapshot/staging.h"
#include "tests/seed.h"
#include "tests/store/fixture.h"
#include "tests/store/map_table.h"
#include "tests/store/memory_file.h"

namespace ticketd::store::testing {
namespace {

struct MapEngine final : Engine {
  struct Walk final : RecordWalk {
    Walk(const MapEngine& of, const services::Range& range) : engine(of), map(of.table, range) {}
    std::optional<Change> next() override {
      ++engine.walked;
      return map.next();
    }
    const MapEngine& engine;
    MapWalk map;
  };
  struct View final : StateView {
    explicit View(const MapEngine& of) : engine(of), map(of.table) {}
    std::optional<std::string_view> get(std::string_view key) const override {
      return map.get(key);
    }
    std::unique_ptr<RecordWalk> walk(const services::Range& range) const override {
      return std::make_unique<Walk>(engine, range);
    }
    void renew(std::uint64_t) override {}
    std::optional<std::uint64_t> checksum() const override { return engine.record.segments; }
    const MapEngine& engine;
    MapView map;
  };

  CommitResult store(Batch& batch) override {
    if (batch.switch_to) table = loaded;
    write_into(table, batch.changes + batch.segments.value().rows);
    record.segments = batch.segments.value().checksum;
    return {};
  }
  void load(const Records& records) override {
    for (const services::Record& each : records) loaded[each.key] = each.value;
  }
  std::unique_ptr<StateView> view(std::uint64_t) override { return std::make_unique<View>(*this); }
  CommitResult free_space() override { return {}; }
  CommitResult compact_backlog() override { return {}; }
  bool clear_other_generation() override { return true; }
  SpaceReport space() override { return {}; }
  bool verify_step() override { return true; }
  LogRead read_log(raft::Index, raft::Index, std::size_t) override { return {}; }

  MapTable table;
  MapTable loaded;
  MetaRecord record;
  mutable std::size_t walked = 0;
};

struct CheckedMap {
  CheckedMap() {
    set_fatal_handler([](const std::string& message) { throw std::runtime_error(message); });
  }
  ~CheckedMap() { set_fatal_handler(nullptr); }

  /// Some keys have the maximum length, and differ only in their last bytes.
  std::string any_key() {
    const std::string kind(1, "abc"[random.below(3)]);
    const std::string number = std::to_string(random.below(1'000));
    return kind + std::string(random.chance(1, 4) ? 507 : 0, '5') + number;
  }
  void restart() { checked.emplace(inner, inner.record, raft::kSegmentsSince, steps); }
  /// The changes are in no order, and may repeat a key.
  void change(int count, std::uint64_t percent_removed) {
    ByteWriter changes;
    while (count-- > 0) {
      const std::string value(random.below(100), static_cast<char>(random.next()));
      const bool removes = random.chance(percent_removed, 100);
      write_change(changes,
                   {any_key(), removes ? std::nullopt : std::optional<std::string_view>(value)});
    }
    store(changes.take());
  }
  void store(const std::string& changes) {
    Batch batch;
    batch.changes = changes;
    checked->store(batch);
    write_into(model, changes);
  }
  bool lists_the_model(const services::Range& range) {
    const std::unique_ptr<StateView> view = checked->view(0);
    const std::unique_ptr<RecordWalk> walk = view->walk(range);
    MapWalk expected(model, range);
    while (const std::optional<Change> record = expected.next()) {
      const Change listed = walk->next().value_or(Change{});
      if (listed.key != record->key || listed.value != record->value) return false;
    }
    return !walk->next();
  }
  void compare() {
    const std::unique_ptr<StateView> view = checked->view(0);
    for (int i = 0; i < 20; ++i) {
      const std::string key = any_key();
      REQUIRE((view->get(key) == MapView(model).get(key)));
    }
    REQUIRE(lists_the_model(
        {any_key().substr(0, random.below(4)), any_key().substr(0, random.below(600))}));
  }
  std::ptrdiff_t rows() const {
    return std::distance(inner.table.begin(), inner.table.lower_bound("a"));
  }

  Random random{test_seed()};
  StepSizes steps;
  MapTable model;
  MapEngine inner;
  std::optional<CheckedEngine> checked;
};

}  // namespace

TEST_CASE_FIXTURE(CheckedMap, "segments follow all changes, even while they are being added") {
  for (int i = 0; i < 2'000; ++i) model[any_key()].resize(i % 120 == 0 ? 1 << 20 : 50);
  inner.table = model;
  restart();
  SUBCASE("the records are from an older release") {}
  SUBCASE("the records are loaded from a snapshot") {
    for (const auto& [key, value] : model) checked->load({{key, value}});
    Batch batch;
    batch.switch_to.emplace().state =
        state_at({configuration_entry(1, 1, 1)}, raft::Index(1)).applied;
    checked->store(batch);
    CHECK(checked->checksums() == Engine::Checksums::kComplete);
  }
  for (int round = 0; round < 40; ++round) {
    compare();
    change(300, random.below(100));
    if (random.chance(1, 3)) restart();
  }
  CHECK(checked->checksums() == Engine::Checksums::kComplete);
  CHECK(lists_the_model({}));
  ByteWriter removals;
  for (const auto& [key, value] : model) write_change(removals, {key, std::nullopt});
  store(removals.take());
  CHECK(inner.table.size() == 1);
}

TEST_CASE_FIXTURE(CheckedMap, "each checkpoint adds segments, however small its step is") {
  steps.extended_bytes = 1;
  for (int i = 0; i < 500; ++i) model[any_key()].resize(i % 100 == 0 ? 20'000 : 50);
  inner.table = model;
  int checkpoints = 0;
  for (restart(); checked->checksums() != Engine::Checksums::kComplete; restart()) {
    const std::ptrdiff_t before = rows();
    change(5, 0);
    REQUIRE(rows() > before);
    REQUIRE(lists_the_model({}));
    compare();
    ++checkpoints;
  }
  CHECK(checkpoints > 3);
}

TEST_CASE_FIXTURE(CheckedMap, "a segment has about 4 KiB") {
  restart();
  for (int round = 0; round < 100; ++round) change(200, 0);
  std::ptrdiff_t bytes = 0;
  for (const auto& [key, value] : model) bytes += std::ssize(key) + std::ssize(value);
  CHECK(bytes / rows() > 2'000);
  CHECK(bytes / rows() < 5'000);
}

TEST_CASE_FIXTURE(CheckedMap, "a segment is cut if its records are many, or if they are large") {
  int records = 0;
  std::string value;
  SUBCASE("many") { records = 500; }
  SUBCASE("large") {
    records = 10;
    value.resize(2'000);
  }
  restart();
  store("");
  const std::ptrdiff_t before = rows();
  ByteWriter changes;
  for (int i = 0; i < records; ++i) write_change(changes, {"a" + std::to_string(i), value});
  store(changes.take());
  CHECK(rows() == before + 4);
}

TEST_CASE_FIXTURE(CheckedMap, "a changed, missing, added or outdated record or row is noticed" *
                                  doctest::test_suite("slow")) {
  restart();
  change(500, 0);
  for (int round = 0; round < 300; ++round) {
    const MapTable outdated = inner.table;
    change(100, 50);
    const MapTable intact = inner.table;
    const std::uint64_t position = random.below(round % 3 == 0 ? 10 : intact.size());
    const std::string key = std::next(intact.begin(), static_cast<long>(position))->first;
    if (round % 4 == 0) inner.table[key].insert(0, "x");
    if (round % 4 == 1) inner.table.erase(key);
    if (round % 4 == 2) inner.table[key.substr(0, 4) + "x"] = intact.at(key);
    if (round % 4 == 3 && outdated.contains(key)) inner.table[key] = outdated.at(key);
    if (inner.table == intact) continue;
    CAPTURE(round);
    if (key.starts_with(kSegmentRows)) {
      CHECK_THROWS(checked->verify_step());
    } else {
      CHECK_THROWS(lists_the_model({}));
      if (round % 4 != 2) CHECK_THROWS(checked->view(0)->get(key));
    }
    inner.table = intact;
  }
}

TEST_CASE("the prefetch of a range ends at its limit of records or of bytes") {
  struct AtOnce final : Executor {
    void post(Job job) override { job(); }
    void set_alarm(std::chrono::microseconds, Job) override {}
    void stop() override {}
  } at_once;
  MapEngine engine;
  for (const char* key : {"a", "b", "c", "d", "e"}) engine.table[key] = "12345";
  MemoryFile file;
  Journal journal(file, {1, 1 << 20}, 1, 1);
  const TemporaryDirectory directory;
  const Environment environment({directory.path(), 1 << 20});
  const Tables tables{};
  Snapshots snapshots(environment, tables, {directory.path(), 0, 1, &machines()});
  Staging staging({directory.path(), 0, &machines()});
  JournaledDisk disk({}, [](const Executor::Job& job) { job(); },
                     {journal, engine, snapshots, staging, at_once, at_once, at_once, at_once}, {},
                     {});
  disk.start();
  const auto walked = [&](const services::Range& range) {
    engine.walked = 0;
    disk.prefetch(range, [] {});
    return engine.walked;
  };
  CHECK(walked({"", "", 2, 100}) == 2);
  CHECK(walked({"", "", 100, 15}) == 3);
}

}  // namespace ticketd::store::testing
