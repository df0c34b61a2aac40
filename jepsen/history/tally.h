// Counts of operations.
#pragma once

#include <cstdint>
#include <cstdio>
#include <string>

namespace ticketd::jepsen {

/// Number of operations by outcome.
struct Tally {
  std::uint64_t ok = 0, failed = 0, unknown = 0;
};

/// Returns text such as "3 failed, 1 unknown (0.50 %)", where the percentage refers to `all`.
inline std::string describe_outcomes(std::uint64_t all, std::uint64_t failed,
                                     std::uint64_t unknown) {
  const double share = all == 0 ? 0 : static_cast<double>(unknown) / static_cast<double>(all);
  char percent[32];
  std::snprintf(percent, sizeof percent, "%.2f", 100 * share);
  return std::to_string(failed) + " failed, " + std::to_string(unknown) + " unknown (" + percent +
         " %)";
}

}  // namespace ticketd::jepsen
