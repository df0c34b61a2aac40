// Combines the records in the database with newer changes that are still in memory.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "services/records.h"
#include "store/changes.h"
#include "store/record_cache.h"
#include "store/records/deferred_changes.h"
#include "store/records/known_keys.h"
#include "store/records/lookup.h"
#include "store/state_view.h"

namespace ticketd::store {

/// Changes are collected in the current set. A checkpoint freezes this set and starts a new one.
/// The frozen set stays readable until the checkpoint is complete and the view of the database is
/// renewed. Below both sets lie the deferred changes, and then the table. A cache holds records
/// that were recently read from these two, and may evict any of them at any time. A filter and
/// some gaps show that most new keys have no record. Use only on the event loop's thread.
class Overlay : public services::Records {
 public:
  /// Approximate size of the cache.
  static constexpr std::size_t kCacheBytes = 32 << 20;

  /// `view` must show the state of `generation`. Loads its deferred changes.
  Overlay(std::unique_ptr<StateView> view, std::uint64_t generation,
          std::size_t cache_bytes = kCacheBytes);

  std::optional<std::string> find(std::string_view key) override;
  void put(std::string_view key, std::string_view value) override;
  void put_all(const services::NewRecords& records) override;
  void remove(std::string_view key) override;
  std::vector<services::Record> list(const services::Range& range) override;
  bool is_cached(std::string_view key) override;
  std::vector<std::size_t> select_possible(std::span<const std::string_view> keys) override;
  bool may_have_between(std::string_view first, std::string_view last) override;
  void found_damage(const std::string& what) override;

  /// Each result must be passed to end_lookup().
  Lookup begin_lookup(std::vector<std::string> keys);
  /// Caches the records, or that they do not exist. Runs the lookup if no other thread has. Nothing
  /// is evicted between hold() and let_go().
  void end_lookup(Lookup lookup);
  void hold() { held_ = true; }
  void let_go();

  /// Returns true if there were changes since the last settle().
  bool unsettled() const { return unsettled_; }
  /// Call this when the changes of an entry are complete.
  void settle();
  std::size_t changes() const { return current_->size(); }
  /// Total size of the changed keys and values.
  std::size_t change_bytes() const { return current_->bytes(); }
  std::uint64_t generation() const { return generation_; }
  std::size_t cached_bytes() const { return cache_.bytes(); }
  const DeferredChanges& deferred() const { return deferred_; }
  /// Returns true if a list had to skip many removed records since the last freeze().
  bool lists_are_slow() const { return lists_are_slow_; }

  /// Freezes the current set of changes for a checkpoint. Call settle() first. The previous frozen
  /// set must have been committed.
  std::shared_ptr<const Changes> freeze();
  /// Call this when the frozen set is in the database, which now has these deferred changes.
  void committed(DeferredChanges deferred);
  /// Switches to the newest state of the database, so that LMDB can reuse old pages.
  void renew() { view_->renew(generation_); }
  /// Drops all changes, and switches to `generation`. Call this when the database contains the
  /// complete state in the tables of that generation.
  void reset(std::uint64_t generation);

  /// Returns null unless the filter needs a scan (see KnownKeys::needs_scan()).
  std::shared_ptr<KnownKeys::Scan> begin_scan(std::uint64_t misses);
  void end_scan(KnownKeys::Scan& scan) { known_keys_.end_scan(scan); }

 private:
  void change(std::string_view key, Changes::Value value);
  /// Returns the newest change of the key, or null if neither set contains the key.
  const Changes::Entry* find_change(const HashedKey& key) const;
  std::optional<std::string> find_stored(const HashedKey& key);
  bool is_in_gap(std::string_view key) const;
  void count_miss(std::string_view key);
  void keep_for_lookups(std::shared_ptr<const Changes> stored);
  void trim();

  const std::unique_ptr<StateView> view_;
  std::uint64_t generation_;
  std::unique_ptr<Changes> current_ = std::make_unique<Changes>();
  std::shared_ptr<const Changes> frozen_;
  DeferredChanges deferred_;
  KnownKeys known_keys_;
  /// The newest comes first.
  std::vector<Gap> gaps_;
  std::uint64_t misses_ = 0, version_ = 0;
  std::size_t lookups_ = 0;
  /// While there are lookups, the changes that led to the latest versions of the table.
  std::vector<std::shared_ptr<const Changes>> recently_stored_;
  RecordCache cache_;
  bool held_ = false;
  bool unsettled_ = false;
  bool lists_are_slow_ = false;
};

}  // namespace ticketd::store
