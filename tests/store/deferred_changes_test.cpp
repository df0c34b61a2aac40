// Deferred changes and the filter of keys, on a table in memory.
#include "store/records/deferred_changes.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "services/new_records.h"
#include "tests/services/map_records.h"
#include "tests/store/deferring_table.h"

namespace ticketd::store::testing {
namespace {

/// Does everything at random, and compares the overlay with a std::map.
class RandomDeferring : public DeferringTable {
 public:
  explicit RandomDeferring(std::uint64_t seed) {
    random = Random(seed);
    policy.bytes_max = 1ULL << random.between(6, 14);
    keys_ = seed % 2 == 0 ? 300 : 40;
    has_filter_ = seed % 3 != 0;
  }

  void step() {
    // Bursts, trickles and pauses make merges begin and end in every way.
    if (random.chance(1, 10)) changes_max_ = std::array{1U, 3U, 12U, 12U, 40U}[random.below(5)];
    for (std::uint64_t i = random.below(changes_max_); i > 0; --i) change();
    if (changes_max_ > 1 && random.chance(1, 3)) insert_several();
    read();
    if (random.chance(1, 2)) frozen == nullptr ? freeze_model() : commit_model();
    step_lookup();
    if (scan_ == nullptr && has_filter_) scan_ = overlay->begin_scan(random.between(1, 20));
    if (scan_ != nullptr && scan_->step(MapView(table), random.between(1, 200))) {
      overlay->end_scan(*std::exchange(scan_, nullptr));
    }
    if (random.chance(1, 50)) crash();
    if (random.chance(1, 200)) install_snapshot();
    read();
  }

  int deferring_checkpoints = 0;
  int filtered_lookups = 0;
  std::size_t gaps = 0;

 private:
  std::string any_key() {
    return std::string(1, "\1a\xfe"[random.below(3)]) + std::to_string(random.below(keys_));
  }
  void change() {
    const std::string key = any_key();
    if (random.chance(1, 4)) {
      overlay->remove(key);
      return model_.remove(key);
    }
    const std::string value(random.below(random.chance(1, 50) ? 1'500 : 10),
                            static_cast<char>(random.next()));
    overlay->put(key, value);
    model_.put(key, value);
  }
  void insert_several() {
    const std::string kind = any_key().substr(0, 1);
    services::NewRecords records;
    for (int i = 0; i < 4; ++i) {
      const std::string rest = any_key().substr(1), value(random.below(10), 'n');
      if (model_.find(kind + rest)) continue;
      model_.put(kind + rest, value);
      records.add(kind, rest, value.size(), [&](char* to) { return copy_bytes(value, to); });
    }
    if (!records.places().empty()) overlay->put_all(records);
  }
  void read() {
    for (int i = 0; i < 10; ++i) {
      const std::string key = any_key();
      const bool prefetches = !lookup_ && random.chance(1, 2);
      if (prefetches) overlay->end_lookup(overlay->begin_lookup({key}));
      const bool is_cached = overlay->is_cached(key);
      table_reads = 0;
      REQUIRE(overlay->find(key) == model_.find(key));
      const std::array<std::string_view, 1> only{key};
      if (model_.find(key)) REQUIRE(overlay->select_possible(only).size() == 1);
      const std::string last = key + std::string(random.below(2), '5');
      if (model_.may_have_between(key, last)) REQUIRE(overlay->may_have_between(key, last));
      REQUIRE((is_cached ? table_reads == 0 : !prefetches));
    }
    filtered_lookups += overlay->is_cached(random_key('a')) ? 1 : 0;
    const services::Range range{any_key().substr(0, random.below(3)),
                                random.chance(1, 2) ? any_key() : "", random.below(30)};
    REQUIRE(overlay->list(range) == model_.list(range));
  }
  /// Takes one step of a lookup, so that changes and checkpoints come in between.
  void step_lookup() {
    if (!lookup_) {
      lookup_ = overlay->begin_lookup({any_key(), any_key(), any_key(), any_key()});
      lookup_->misses = Lookup::kMissesPerGap - 1;
    }
    if (lookup_->values.empty() && random.chance(3, 4)) {
      // The running checkpoint may be in the table before the overlay hears of it.
      MapTable seen = table;
      if (frozen != nullptr && random.chance(1, 2)) {
        write_into(seen,
                   DeferredChanges(overlay->deferred()).advance(*frozen, MapView(table), policy));
      }
      lookup_->run(MapView(seen));
    }
    if (random.chance(2, 3)) return;
    const std::vector<std::string> keys = lookup_->keys;
    gaps += lookup_->gaps.size();
    overlay->end_lookup(*std::exchange(lookup_, std::nullopt));
    for (const std::string& key : keys) REQUIRE(overlay->is_cached(key));
  }
  void freeze_model() {
    freeze();
    frozen_model_ = model_.records;
  }
  void commit_model() {
    policy.hurry = random.chance(1, 20);
    commit();
    stored_model_ = frozen_model_;
    REQUIRE(state_in(table) == stored_model_);
    REQUIRE(deferred_in(table)->bytes() == deferred_bytes());
    deferring_checkpoints += deferred_bytes() > 0 ? 1 : 0;
    const services::Range all{"", "", 1'000};
    REQUIRE(overlay->list(all) == model_.list(all));
    for (const auto& [key, value] : model_.records) REQUIRE(overlay->find(key) == value);
  }
  /// Replaces the state with an unrelated one.
  void install_snapshot() {
    frozen = nullptr;
    table.clear();
    for (std::uint64_t i = 0; i < keys_; ++i) table[any_key()] = "installed";
    model_.records = stored_model_ = table;
    overlay->reset(0);
  }
  /// A scan of the earlier overlay goes on, and must be ignored.
  void crash() {
    frozen = nullptr;
    model_.records = stored_model_;
    lookup_.reset();
    restart();
  }

  /// Number of keys of each kind.
  std::uint64_t keys_ = 0;
  std::uint64_t changes_max_ = 12;
  services::MapRecords model_;
  MapTable frozen_model_;
  MapTable stored_model_;
  std::shared_ptr<KnownKeys::Scan> scan_;
  bool has_filter_ = true;
  std::optional<Lookup> lookup_;
};

}  // namespace

TEST_CASE("deferring, merging, filtering, restarts and snapshots never change what is read" *
          doctest::test_suite("slow")) {
  int deferring_checkpoints = 0;
  int filtered_lookups = 0;
  std::size_t gaps = 0;
  for (std::uint64_t seed = 0; seed < 24; ++seed) {
    CAPTURE(seed);
    RandomDeferring run(seed);
    for (int i = 0; i < 400; ++i) run.step();
    deferring_checkpoints += run.deferring_checkpoints;
    filtered_lookups += run.filtered_lookups;
    gaps += run.gaps;
  }
  CHECK(deferring_checkpoints > 1'000);
  CHECK(filtered_lookups > 1'000);
  CHECK(gaps > 100);
}

TEST_CASE_FIXTURE(DeferringTable, "scattered changes are deferred, and appended ones are not") {
  fill('k');
  put_scattered('k', 10);
  for (const char* key : {"o1", "o2", "o3"}) overlay->put(key, "v");
  checkpoint();
  CHECK(deferred_bytes() > 0);
  CHECK(std::ranges::count(table, 'k', [](const auto& each) { return each.first[0]; }) == 5'000);
  CHECK(table.contains("o3"));
}

TEST_CASE_FIXTURE(DeferringTable, "ascending keys need neither the disk, the filter, nor runs") {
  fill('k');
  std::uint64_t next = 1'000'000;
  for (int round = 0; round < 5; ++round) {
    CAPTURE(round);
    std::vector<std::string> keys(1'000);
    for (std::string& key : keys) key = "k5-" + std::to_string(next++);
    if (round == 0) overlay->end_lookup(overlay->begin_lookup(keys));
    table_reads = 0;
    for (const std::string& key : keys) REQUIRE((overlay->is_cached(key) && !overlay->find(key)));
    CHECK(table_reads == 0);
    if (round > 0) CHECK_FALSE(overlay->may_have_between(keys.front(), keys.back()));
    for (const std::string& key : keys) overlay->put(key, "v");
    const auto knows_both_ends = [&] {
      return overlay->may_have_between(keys.front(), keys.front()) &&
             overlay->may_have_between(keys.back(), keys.back() + "0");
    };
    CHECK(knows_both_ends());
    freeze();
    CHECK(knows_both_ends());
    commit();
    CHECK(knows_both_ends());
    CHECK(deferred_bytes() == 0);
    CHECK(overlay->begin_scan(100) == nullptr);
    for (const std::string& key : keys) REQUIRE(overlay->find(key) == "v");
  }
}

TEST_CASE_FIXTURE(DeferringTable, "a lookup is read again only if very much was stored meanwhile") {
  for (const int mebibytes : {0, 17}) {
    const std::string key = random_key('k');
    Lookup lookup = overlay->begin_lookup({key});
    lookup.run(MapView(table));
    overlay->put(key, "new");
    checkpoint();
    for (int i = 0; i < mebibytes; ++i) overlay->put(random_key('s'), std::string(1 << 20, 'v'));
    checkpoint();
    table_reads = 0;
    overlay->end_lookup(std::move(lookup));
    CHECK(overlay->find(key) == "new");
    CHECK((table_reads > 0) == (mebibytes > 0));
  }
}

TEST_CASE_FIXTURE(DeferringTable, "dense changes pass scattered ones, but none of their own keys") {
  fill('k');
  put_scattered('k', 10);
  overlay->put("kz11000", "old");
  checkpoint();
  REQUIRE_FALSE(table.contains("kz11000"));
  for (int i = 10'000; i < 15'000; ++i) overlay->put("kz" + std::to_string(i), "new");
  checkpoint();
  CHECK(table.contains("kz14000"));
  CHECK(overlay->find("kz11000") == "new");
}

TEST_CASE("a value that is replaced again and again takes little memory") {
  Changes changes;
  const HashedKey key("k");
  for (std::size_t bytes = 0; bytes <= 1'000; ++bytes) {
    const std::string value(bytes, static_cast<char>(bytes));
    changes.set(key, value);
    REQUIRE(changes.find(key)->value() == value);
    changes.set(key, std::nullopt);
    REQUIRE_FALSE(changes.find(key)->value());
  }
  CHECK(changes.bytes() < 4'000);
}

TEST_CASE_FIXTURE(DeferringTable, "without a size for deferred changes, no row is ever written") {
  policy.bytes_max = 0;
  fill('k');
  for (const int count : {1, 10, 1'000}) {
    put_scattered('k', count);
    checkpoint();
    CHECK(state_in(table) == table);
  }
}

TEST_CASE_FIXTURE(DeferringTable, "a changed or missing row of deferred changes is noticed") {
  fill('k');
  for (int i = 0; i < 3; ++i) {
    put_scattered('k', 30);
    checkpoint();
  }
  MapTable rows(table.lower_bound(DeferredChanges::rows().prefix), table.end());
  REQUIRE(rows.size() == 7);
  REQUIRE(deferred_in(rows).ok());
  for (auto& [key, value] : rows) {
    for (char& byte : value) {
      byte = static_cast<char>(byte ^ 4);
      REQUIRE_FALSE(deferred_in(rows).ok());
      byte = static_cast<char>(byte ^ 4);
    }
    MapTable fewer = rows;
    fewer.erase(key);
    CHECK_FALSE(deferred_in(fewer).ok());
  }
}

TEST_CASE_FIXTURE(DeferringTable, "after many failed lookups, new keys of that kind need no disk") {
  fill('k');
  const auto uncached = [&](char kind) {
    int count = 0;
    for (int i = 0; i < 1'000; ++i) count += overlay->is_cached(random_key(kind)) ? 0 : 1;
    return count;
  };
  for (int i = 0; i <= 100; ++i) {
    CHECK(overlay->begin_scan(100) == nullptr);
    std::string key = random_key('k');
    while (overlay->is_cached(key)) key = random_key('k');  // it is in a gap
    overlay->end_lookup(overlay->begin_lookup({key}));
  }
  scan(100);
  CHECK(uncached('k') <= 2);
  CHECK(uncached('s') == 1'000);
  for (int i = 0; i < 50; ++i) {
    put_scattered('k', 1'000);
    checkpoint();
    scan(100);
    CHECK(uncached('k') <= 20);
  }
}

}  // namespace ticketd::store::testing
