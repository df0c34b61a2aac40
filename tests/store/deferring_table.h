// The fixture for tests of deferred changes.
#pragma once

#include <doctest/doctest.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/random.h"
#include "store/overlay.h"
#include "store/records/deferred_changes.h"
#include "tests/store/map_table.h"

namespace ticketd::store::testing {

/// An overlay and its table. Checkpoints have two steps, so that changes can come in between.
struct DeferringTable {
  DeferringTable() { restart(); }

  void restart() {
    const auto counted_table = [this](std::uint64_t) -> const MapTable& {
      ++table_reads;
      return table;
    };
    overlay.emplace(std::make_unique<MapView>(counted_table, 0), 0, 500);
  }
  void freeze() {
    overlay->settle();
    frozen = overlay->freeze();
  }
  void commit() {
    DeferredChanges deferred = overlay->deferred();
    write_into(table, deferred.advance(*std::exchange(frozen, nullptr), MapView(table), policy));
    overlay->committed(std::move(deferred));
  }
  void checkpoint() {
    freeze();
    commit();
  }
  std::string random_key(char kind) { return kind + std::to_string(random.next()); }
  void put_scattered(char kind, int count) {
    while (count-- > 0) overlay->put(random_key(kind), "v");
  }
  /// Fills the table, so that later changes are scattered.
  void fill(char kind) {
    put_scattered(kind, 5'000);
    checkpoint();
    REQUIRE(deferred_bytes() == 0);
  }
  void scan(std::uint64_t misses) {
    while (const auto next = overlay->begin_scan(misses)) {
      REQUIRE(next->step(MapView(table), 1'000'000));
      overlay->end_scan(*next);
    }
  }
  std::uint64_t deferred_bytes() const { return overlay->deferred().bytes(); }

  Random random{1};
  MapTable table;
  int table_reads = 0;
  DeferredChanges::Policy policy{.bytes_max = 100'000};
  std::optional<Overlay> overlay;
  std::shared_ptr<const Changes> frozen;
};

}  // namespace ticketd::store::testing
