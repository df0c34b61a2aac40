// The position of the replicated state in the log, and its digest.
#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <string_view>

#include "raft/types.h"

namespace ticketd::services {

/// Identifies a log entry. Two entries with the same index and term are identical (Raft's Log
/// Matching property).
struct LogPosition {
  raft::Index index;
  raft::Term term;

  auto operator<=>(const LogPosition&) const = default;
};

/// Summary of the replicated state. Members at the same index have equal positions, except that
/// the mark may be too high in data from before log format 11.
struct Position {
  /// Index and term of the last applied entry.
  raft::Index index{};
  raft::Term term{};
  /// Replicated time, in microseconds since the cluster was started for the first time. Never
  /// decreases.
  std::uint64_t time_us = 0;
  /// Sum of the hashes of all records and of `counters`, modulo 2^64. A sum can be updated at a
  /// cost that does not depend on the number of records.
  std::uint64_t digest = 0;
  /// Counters of the ticket service, kept here for compatibility with the first release. Other
  /// services keep their counters in records.
  std::array<std::uint64_t, 4> counters{};
  /// The last entry with a command that is not housekeeping. Zero in data that did not record it.
  LogPosition changed{};

  /// Returns the last entry that may have changed something for clients.
  LogPosition mark() const { return changed.index.value != 0 ? changed : LogPosition{index, term}; }
  bool operator==(const Position&) const = default;
};

/// Returns the part of Position::digest that comes from a record.
std::uint64_t record_hash(std::string_view key, std::string_view value);

}  // namespace ticketd::services
