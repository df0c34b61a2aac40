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

/// A violation, or another reason why a history does not pass.
struct Finding {
  std::string what;
  /// The operations involved: indices in History::operations, or in StepHistory::steps.
  std::vector<std::uint32_t> operations;
  bool is_violation = true;
};

/// Returns the finding for a history in which too little happened to judge it.
inline Finding proves_nothing(const std::string& reason) {
  return {reason + ", so the run proves nothing", {}, false};
}

}  // namespace ticketd::jepsen
