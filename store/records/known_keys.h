// Tells without the disk that a record does not exist.
#pragma once

#include <array>
#include <bitset>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "store/records/deferred_changes.h"
#include "store/records/hashed_key.h"
#include "store/records/key_filter.h"
#include "store/state_view.h"

namespace ticketd::store {

/// A filter that contains every existing key of some kinds. The kind of a key is its first byte.
///
/// A kind is covered only after many lookups of its keys have found nothing, so starting reads no
/// records, and other kinds take no memory. When a kind is added or the filter is full, a Scan
/// builds a new filter in the background, with room for more keys. That also forgets removed keys.
/// Use only on the event loop's thread.
class KnownKeys {
 public:
  using Kinds = std::bitset<256>;

  /// Reads the keys that existed when the scan began. May run on any thread.
  class Scan {
   public:
    Scan(const Kinds& kinds, const Kinds& new_kinds, std::size_t capacity, DeferredChanges deferred)
        : kinds_(kinds),
          new_kinds_(new_kinds),
          capacity_(capacity),
          deferred_(std::move(deferred)) {}

    /// Reads at most `limit` keys. Returns true when there are no more. `table` must be at least as
    /// new as the scan, and may be newer with each step.
    bool step(const StateView& table, std::size_t limit);

   private:
    friend KnownKeys;

    /// Both append to `hashes` until it has `limit` elements, and return true at the end of kind_.
    bool read_kind(const StateView& table, std::size_t limit, std::vector<std::uint64_t>& hashes);
    bool read(RecordWalk& walk, std::size_t limit, std::vector<std::uint64_t>& hashes);
    std::size_t estimate_new_keys(const StateView& table) const;

    const Kinds kinds_, new_kinds_;
    /// Leaves out the new kinds.
    const std::size_t capacity_;
    const DeferredChanges deferred_;
    std::optional<KeyFilter> filter_;
    std::size_t keys_ = 0;
    std::size_t kind_ = 0;
    /// The unread runs of kind_. The first walk is null, and stands for the table.
    Walks walks_;
    std::string last_key_;
  };

  const Kinds& covered() const { return covered_; }
  bool is_absent(const HashedKey& key) const {
    return covered_[kind_of(key.text)] && !filter_.may_contain(key.hash());
  }
  /// Returns the positions of the keys that are not is_absent(). All must be of one kind.
  std::vector<std::size_t> select_possible(std::span<const std::string_view> keys) const;
  /// Call this for each record that is written, and remove() for each one that is removed.
  void add(const HashedKey& key);
  void add_all(const services::NewRecords& records);
  void remove(std::string_view key) { removed_ += covered_[kind_of(key)] ? 1U : 0U; }
  /// Call this when a lookup in the table has found nothing.
  void missed(std::string_view key);

  /// Returns true if no scan runs, and the filter is full or a kind has more than `misses` misses.
  bool needs_scan(std::uint64_t misses) const;
  /// Adds the kinds that need it. Afterwards call add() for all changes that are only in memory.
  std::shared_ptr<Scan> begin_scan(std::uint64_t misses, const DeferredChanges& deferred);
  /// Does nothing if another object has begun the scan.
  void end_scan(Scan& scan);

 private:
  static std::size_t kind_of(std::string_view key) {
    return key.empty() ? 0 : static_cast<unsigned char>(key.front());
  }

  Kinds covered_;
  KeyFilter filter_{0};
  /// Number of keys in the filter, and how many of them were probably removed.
  std::size_t keys_ = 0;
  std::size_t removed_ = 0;
  /// For each kind that is not covered.
  std::array<std::uint64_t, 256> misses_{};
  std::uint64_t misses_max_ = 0;
  std::shared_ptr<Scan> scan_;
  /// The hashes of the keys that were added since scan_ began.
  std::vector<std::uint64_t> added_;
};

}  // namespace ticketd::store
