// Counts of operations.
#pragma once

#include <cstdint>
#include <string>

#include "base/text/format.h"

namespace ticketd::jepsen {

/// Number of operations by outcome.
struct Tally {
  std::uint64_t ok = 0, failed = 0, unknown = 0;
};

/// Returns 12,345 for 12345.
inline std::string grouped(std::uint64_t number) {
  std::string text = std::to_string(number);
  for (std::size_t at = text.size(); at > 3; at -= 3) text.insert(at - 3, ",");
  return text;
}

/// Returns text such as "1 fault" or "1,200 requests".
inline std::string quantity(std::uint64_t number, const std::string& noun) {
  return grouped(number) + " " + noun + (number == 1 ? "" : "s");
}

/// Returns text such as "3 failed, 1 unknown (0.50 %)", where the percentage refers to `all`.
inline std::string describe_outcomes(std::uint64_t all, std::uint64_t failed,
                                     std::uint64_t unknown) {
  const double share = all == 0 ? 0 : static_cast<double>(unknown) / static_cast<double>(all);
  return formatted("{} failed, {} unknown ({:.2f} %)", failed, unknown, 100 * share);
}

}  // namespace ticketd::jepsen
