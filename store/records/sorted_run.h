// A sorted list of changes that never changes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "services/records.h"
#include "store/records/hashed_key.h"
#include "store/records/key_filter.h"
#include "store/state_view.h"

namespace ticketd::store {

/// Keeps encoded changes (write_change()) in one piece of memory, with a filter and a sparse index.
/// Immutable, so threads may share it.
class SortedRun {
 public:
  /// Returns null unless `bytes` are changes with ascending keys.
  static std::shared_ptr<const SortedRun> of(std::string bytes);
  /// Called only by of().
  explicit SortedRun(std::string bytes) : bytes_(std::move(bytes)) {}

  std::string_view bytes() const { return bytes_; }
  std::optional<Change> find(const HashedKey& key) const;
  /// Includes both ends.
  bool has_key_between(std::string_view first, std::string_view last) const;
  /// Starts at the beginning of `range`, but does not stop at its end.
  static std::unique_ptr<RecordWalk> walk(std::shared_ptr<const SortedRun> run,
                                          const services::Range& range);

 private:
  /// Returns the bytes from the first change whose key is at least `key`.
  std::string_view from(std::string_view key) const;

  const std::string bytes_;
  /// The offset of every 16th change.
  std::vector<std::size_t> index_;
  KeyFilter filter_{0};
};

}  // namespace ticketd::store
