// When deferred changes are merged into their table, and in which slices.
#include <doctest/doctest.h>

#include <algorithm>
#include <cstdint>
#include <string>

#include "store/records/change_format.h"
#include "tests/store/deferring_table.h"

namespace ticketd::store::testing {
namespace {

struct MergingTable : DeferringTable {
  std::uint64_t idle_slice_bytes() const { return policy.bytes_max / 128; }
  /// Returns the bytes of new records that a checkpoint moves to their place.
  std::uint64_t merged_by_checkpoint() {
    const auto placed_bytes = [&] {
      ByteWriter placed;
      for (const auto& [key, value] : table) {
        if (key.front() != kReservedKind) write_change(placed, {key, value});
      }
      return placed.size();
    };
    const std::uint64_t before = placed_bytes();
    checkpoint();
    return placed_bytes() - before;
  }
};

}  // namespace

TEST_CASE_FIXTURE(MergingTable, "a merge takes along the changes that came just after it began") {
  fill('k');
  for (int after_the_start = 0; after_the_start < 2;) {
    put_scattered('k', 100);
    checkpoint();
    after_the_start += overlay->deferred().is_merging() ? 1 : 0;
  }
  const MapTable state = state_in(table);
  for (const auto both_rounds = deferred_bytes(); deferred_bytes() == both_rounds;) checkpoint();
  CHECK(deferred_bytes() > 2 * idle_slice_bytes());
  checkpoint();
  CHECK(table == state);
}

TEST_CASE_FIXTURE(MergingTable, "a single pause between batches begins no merge, but two do") {
  fill('k');
  for (int batch = 0; batch < 3; ++batch) {
    put_scattered('k', 100);
    CHECK(merged_by_checkpoint() == 0);
    CHECK(merged_by_checkpoint() == 0);
  }
  CHECK(merged_by_checkpoint() >= idle_slice_bytes());
}

TEST_CASE_FIXTURE(MergingTable, "each slice after a batch is the same small share of its round") {
  constexpr std::uint64_t kChangeBytesMax = 24;
  fill('k');
  for (const std::uint64_t round_bytes : {policy.bytes_max / 4, policy.bytes_max}) {
    CAPTURE(round_bytes);
    while (deferred_bytes() > 0) checkpoint();
    while (deferred_bytes() < round_bytes) {
      put_scattered('k', 50);
      checkpoint();
    }
    while (!overlay->deferred().is_merging() || overlay->deferred().has_backlog()) checkpoint();
    const std::uint64_t share = deferred_bytes() / 512;
    for (int batch = 0; batch < 2; ++batch) {
      put_scattered('k', 50);  // about a hundredth of a full round
      std::uint64_t merged = 0;
      for (bool goes_on = true; goes_on; goes_on = overlay->deferred().has_backlog()) {
        const std::uint64_t slice = merged_by_checkpoint();
        CHECK(slice <= share + kChangeBytesMax);
        merged += slice;
      }
      CHECK(merged > 2 * round_bytes / 100);
      CHECK(merged < 4 * round_bytes / 100);
    }
  }
}

TEST_CASE_FIXTURE(MergingTable, "a round that was taken along takes along all of the next one") {
  const std::string whole_slice(800, 'v');
  MapTable expected;
  // The first round fills the table. The last two are too small to end the running merge.
  for (const int step : {1, 10, 50, 500}) {
    for (int i = step; i <= 1'000; i += step) {
      const std::string key = "k" + std::to_string(1'000 + i);
      overlay->put(key, expected[key] = whole_slice + std::to_string(step));
    }
    checkpoint();
    while (overlay->deferred().is_merging()) checkpoint();
    while (deferred_bytes() > 0 && !overlay->deferred().is_merging()) checkpoint();
  }
  while (deferred_bytes() > 0) checkpoint();
  CHECK(table == expected);
}

TEST_CASE_FIXTURE(MergingTable,
                  "deferred changes stay bounded despite restarts, and are merged when idle") {
  fill('k');
  std::uint64_t most = 0;
  for (int i = 0; i < 400; ++i) {
    put_scattered('k', 50);
    checkpoint();
    most = std::max(most, deferred_bytes());
    if (i % 5 == 0) restart();
  }
  CHECK(most > policy.bytes_max);
  CHECK(most < policy.bytes_max * 16 / 10);
  for (int i = 0; i < 200; ++i) checkpoint();
  CHECK(deferred_bytes() == 0);
  CHECK(table.size() == 25'000);
}

TEST_CASE_FIXTURE(MergingTable, "a list that skips many removals asks for a merge") {
  fill('k');
  for (const services::Record& record : overlay->list({"k", "", 2'000}))
    overlay->remove(record.key);
  CHECK_FALSE(overlay->lists_are_slow());
  CHECK(overlay->list({"k", "", 1}).size() == 1);
  CHECK(overlay->lists_are_slow());
  checkpoint();
  CHECK_FALSE(overlay->lists_are_slow());
}

}  // namespace ticketd::store::testing
