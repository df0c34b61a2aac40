// Reads records for the cache, and finds ranges of keys that have no record.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/key_order.h"
#include "store/records/deferred_changes.h"
#include "store/records/known_keys.h"
#include "store/state_view.h"

namespace ticketd::store {

/// The keys from `first` up to, but not including, `end`. Neither the table nor the deferred
/// changes have one of them. If new keys ascend, one gap shows that all of them are new.
struct Gap {
  bool contains(std::string_view key) const {
    return key.starts_with(first.front()) && kKeyLess(key, end) && !kKeyLess(key, first);
  }
  /// Call this when these changes have been stored. Keeps the part after the last of their keys.
  void begin_after(const Changes::Kind& changes);

  std::string first, end;
};

/// Made by Overlay::begin_lookup(), run on any thread, and passed to Overlay::end_lookup().
struct Lookup {
  static constexpr std::size_t kGapsMax = 8;
  /// Finding a gap costs as much as a few reads, and is useless for random keys.
  static constexpr std::uint64_t kMissesPerGap = 64;

  void run(const StateView& table);
  /// Brings the results up to date with a later checkpoint.
  void update(const Changes& stored);

  std::vector<std::string> keys;
  /// The keys after this many were cached when the lookup began.
  std::size_t to_read = 0;
  DeferredChanges deferred;
  /// The kinds that need no gaps.
  KnownKeys::Kinds filtered;
  /// The Overlay's counts of failed reads, and of the versions of its table.
  std::uint64_t misses = 0, version = 0;

  std::vector<std::optional<std::string>> values{};
  std::vector<Gap> gaps{};
};

}  // namespace ticketd::store
