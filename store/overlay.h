// Combines the records in the database with newer changes that are still in memory.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "services/records.h"
#include "store/changes.h"
#include "store/record_cache.h"
#include "store/state_view.h"

namespace ticketd::store {

/// Changes are collected in the current set. A checkpoint freezes this set and starts a new one.
/// The frozen set stays readable until the checkpoint is complete and the view of the database is
/// renewed. A cache holds recently read records with their current values. The cache is searched
/// first, and may evict any record at any time. Use this class only on the event loop's thread.
class Overlay : public services::Records {
 public:
  /// Approximate size of the cache.
  static constexpr std::size_t kCacheBytes = 32 << 20;

  /// `view` must show the state of `generation`.
  Overlay(std::unique_ptr<StateView> view, std::uint64_t generation,
          std::size_t cache_bytes = kCacheBytes);

  std::optional<std::string> find(std::string_view key) override;
  void put(std::string_view key, std::string value) override;
  void remove(std::string_view key) override;
  std::vector<services::Record> list(const services::Range& range) override;
  bool is_cached(std::string_view key) override;

  /// Loads the record into the cache. If it does not exist, the cache remembers that. Nothing is
  /// evicted between hold() and let_go().
  void prefetch(std::string_view key);
  void hold() { held_ = true; }
  void let_go();

  /// Returns true if there were changes since the last settle().
  bool unsettled() const { return unsettled_; }
  /// Call this when the changes of an entry are complete.
  void settle();
  std::size_t changes() const { return current_.size(); }
  /// Total size of the changed keys and values.
  std::size_t change_bytes() const { return change_bytes_; }
  std::uint64_t generation() const { return generation_; }
  std::size_t cached_bytes() const { return cache_.bytes(); }

  /// Freezes the current set of changes for a checkpoint. Call settle() first. The previous frozen
  /// set must have been committed.
  std::shared_ptr<const Changes> freeze();
  /// Call this when the frozen set is in the database.
  void committed();
  /// Switches to the newest state of the database, so that LMDB can reuse old pages.
  void renew() { view_->renew(generation_); }
  /// Drops all changes, and switches to `generation`. Call this when the database contains the
  /// complete state in the tables of that generation.
  void reset(std::uint64_t generation);

 private:
  void change(std::string_view key, std::optional<std::string> value);
  /// Returns the newest change of the key, or null if neither set contains the key.
  const std::optional<std::string>* find_change(std::string_view key) const;
  std::optional<std::string> find_stored(std::string_view key) const;
  void trim();

  const std::unique_ptr<StateView> view_;
  std::uint64_t generation_;
  Changes current_;
  std::size_t change_bytes_ = 0;
  std::shared_ptr<const Changes> frozen_;
  RecordCache cache_;
  bool held_ = false;
  bool unsettled_ = false;
};

}  // namespace ticketd::store
