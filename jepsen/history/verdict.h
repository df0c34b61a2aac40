// The results of checkers.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace ticketd::jepsen {

enum class Decision : std::uint8_t {
  kValid,
  kViolated,
  kUndecided,  ///< counts as a failure, like kViolated
};

/// A violation.
struct Finding {
  std::string what;
  /// The operations involved: indices in History::operations, or in StepHistory::steps.
  std::vector<std::uint32_t> operations;
};

}  // namespace ticketd::jepsen
