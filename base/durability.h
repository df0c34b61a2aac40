// The levels of the option --durability.
#pragma once

#include <cstdint>

namespace ticketd {

/// Determines when a node may acknowledge log entries. Terms, votes and configurations are always
/// flushed to disk first, whatever the level.
enum class Durability : std::uint8_t {
  /// Acknowledges an entry once it is flushed to disk.
  kHigh = 0,
  /// Acknowledges an entry once it is written to the operating system. The node flushes the entry
  /// to disk within 200 ms.
  kMedium = 1,
  /// Acknowledges an entry once it is written to the operating system. The entry becomes durable
  /// with the next checkpoint.
  kLow = 2,
};

constexpr const char* to_string(Durability durability) {
  switch (durability) {
    case Durability::kHigh: return "high";
    case Durability::kMedium: return "medium";
    case Durability::kLow: return "low";
  }
  return "?";
}

}  // namespace ticketd
