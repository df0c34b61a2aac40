// A cache of recently used records.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>

#include "store/records/hashed_key.h"
#include "store/records/key_filter.h"

namespace ticketd::store {

/// An approximate LRU cache with two generations of records. A record that is used moves to the
/// recent generation. When the recent generation reaches half of the maximum size, it replaces the
/// older generation. Each operation is O(1). Not thread-safe.
class RecordCache {
 public:
  /// Approximate memory overhead of a cached record: a map node, two strings and a hash bucket.
  static constexpr std::size_t kRecordBytes = 128;

  explicit RecordCache(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  bool holds(const HashedKey& key);
  /// Returns false if neither this key nor a higher one with the same first byte is cached.
  bool may_hold_from(std::string_view key) { return key <= highest_[key.front()]; }
  /// Returns null if the key is not cached. The result points to nullopt if the record is known not
  /// to exist, and is valid until the next call.
  const std::optional<std::string>* find(const HashedKey& key);
  /// Caches the value, and replaces the cached value of this key if there is one.
  void keep(const HashedKey& key, std::optional<std::string> value);
  /// Like keep(), but only if the key is cached already.
  void renew(const HashedKey& key, std::optional<std::string_view> value);
  /// Evicts the least recently used records if the cache is too large. No other function evicts.
  void trim();
  void clear();
  /// Size of the cache. May exceed the maximum by what was added since the last trim().
  std::size_t bytes() const { return recent_.bytes + older_.bytes; }

 private:
  struct KeyHash {
    using is_transparent = void;
    std::size_t operator()(const std::string& key) const { return HashedKey(key).hash(); }
    std::size_t operator()(const HashedKey& key) const { return key.hash(); }
  };
  using Map = std::unordered_map<std::string, std::optional<std::string>, KeyHash, std::equal_to<>>;
  struct Generation {
    /// Call this after adding the key to the map.
    void added(const HashedKey& key);
    Map::iterator find(const HashedKey& key) {
      return !map.empty() && filter.may_contain(key.hash()) ? map.find(key) : map.end();
    }

    Map map;
    /// Every changed key is looked up. Unlike the map, this filter fits into the processor's cache.
    KeyFilter filter{0};
    std::size_t bytes = 0;
  };

  static std::size_t bytes_of(std::string_view key, std::optional<std::string_view> value) {
    return kRecordBytes + key.size() + (value ? value->size() : 0);
  }
  /// Finds a record in either generation, and moves it to the recent one.
  Map::iterator find_recent(const HashedKey& key);

  const std::size_t bytes_max_;
  /// For each first byte, the highest key that has ever been cached.
  std::unordered_map<char, std::string> highest_;
  Generation recent_;
  /// May contain outdated values of keys that are also in recent_. The outdated values are ignored.
  /// Removing them on every change would cost more than the space is worth.
  Generation older_;
  /// Freed as recent_ grows, because freeing it at once would stall the event loop.
  Generation evicted_;
};

}  // namespace ticketd::store
