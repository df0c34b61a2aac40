// Describes what a backup or a data directory contains.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "base/result.h"
#include "services/records.h"
#include "services/state_store.h"

namespace ticketd::replica {

/// The root and the nodes of /zookeeper are not counted, because every recovery creates them.
inline constexpr std::uint64_t kBuiltInTreeNodes = 4;

/// Counts the records of a state. Call add() for each record in the order of the keys, and then
/// text().
class Contents {
 public:
  void add(const services::Record& record);
  /// Returns a text such as "1 series with 5 numbers, 4 sequences, 2 idempotency keys, 1 held
  /// lock". Series, timestamps, locks and ZooKeeper nodes are named only if there are any.
  std::string text(const services::Position& position) const;

 private:
  /// A replaced import leaves lines behind whose id is not among these.
  std::set<std::uint64_t> series_ids_;
  std::uint64_t numbers_ = 0;
  std::uint64_t held_locks_ = 0;
  std::uint64_t tree_nodes_ = 0;
  std::optional<std::uint64_t> last_unnamed_;
  std::optional<std::uint64_t> timestamp_bound_;
};

/// Describes the state after the last entry of a stopped node's log. Requires a verified directory.
Result<std::string> contents_of_directory(const std::string& path);

}  // namespace ticketd::replica
