// A state table in a std::map, for tests of the store and for the simulator.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "store/records/change_format.h"
#include "store/records/deferred_changes.h"
#include "store/state_view.h"

namespace ticketd::store::testing {

using MapTable = std::map<std::string, std::string, std::less<>>;

class MapWalk final : public RecordWalk {
 public:
  MapWalk(const MapTable& table, const services::Range& range)
      : prefix_(range.prefix),
        at_(range.after < range.prefix ? table.lower_bound(range.prefix)
                                       : table.upper_bound(range.after)),
        end_(table.end()) {}

  std::optional<Change> next() override {
    if (at_ == end_ || !at_->first.starts_with(prefix_)) return std::nullopt;
    const auto& [key, value] = *at_++;
    return Change{key, value};
  }

 private:
  const std::string prefix_;
  MapTable::const_iterator at_;
  const MapTable::const_iterator end_;
};

/// Always shows the newest state of a table. A change may therefore be visible both in this view
/// and in the Overlay above it.
class MapView final : public StateView {
 public:
  using TableOf = std::function<const MapTable&(std::uint64_t generation)>;

  MapView(TableOf table_of, std::uint64_t generation)
      : table_of_(std::move(table_of)), generation_(generation) {}
  explicit MapView(const MapTable& table)
      : MapView([&table](std::uint64_t) -> const MapTable& { return table; }, 0) {}

  std::optional<std::string_view> get(std::string_view key) const override {
    const MapTable& table = table_of_(generation_);
    const auto found = table.find(key);
    return found == table.end() ? std::nullopt : std::optional<std::string_view>(found->second);
  }
  std::unique_ptr<RecordWalk> walk(const services::Range& range) const override {
    return std::make_unique<MapWalk>(table_of_(generation_), range);
  }
  void renew(std::uint64_t generation) override { generation_ = generation; }
  std::optional<std::uint64_t> checksum() const override { return 0; }

 private:
  const TableOf table_of_;
  std::uint64_t generation_;
};

/// Carries out Batch::changes.
inline void write_into(MapTable& table, std::string_view changes) {
  ByteReader in(changes);
  while (const std::optional<Change> change = read_change(in)) {
    if (change->value) {
      table.insert_or_assign(std::string(change->key), *change->value);
    } else {
      table.erase(std::string(change->key));
    }
  }
}

inline Result<DeferredChanges> deferred_in(const MapTable& table) {
  MapWalk rows(table, DeferredChanges::rows());
  return DeferredChanges::load(rows);
}

/// Returns the records of the table, with its deferred changes. Requires intact rows.
inline MapTable state_in(const MapTable& table) {
  MergedWalk walk(deferred_in(table).value().on_top_of(MapView(table).walk({}), {}));
  MapTable state;
  while (const std::optional<RecordView> record = walk.next_record()) {
    state.emplace_hint(state.end(), record->key, record->value);
  }
  return state;
}

}  // namespace ticketd::store::testing
