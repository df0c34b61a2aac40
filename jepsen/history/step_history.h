// A history of tree clients and faults, in the form that the checkers use.
#pragma once

#include <filesystem>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "jepsen/history/history.h"
#include "jepsen/history/step.h"

namespace ticketd::jepsen::tree {

/// First line of the file. Distinguishes it from a history of ticket requests.
inline constexpr std::string_view kTitle = "; what clients of the tree did";

struct History {
  /// Sorted by time. A request and its answer are combined into one step, which has the time of the
  /// answer. Requests without an answer come last, and have an unknown outcome.
  std::vector<Step> steps;
  std::vector<FaultEvent> faults;
};

/// Returns true if the file begins with `title`.
bool is_history(const std::filesystem::path& path, std::string_view title = kTitle);

/// Errors begin with PATH:LINE.
Result<History> read_history(const std::filesystem::path& path, std::string_view title = kTitle);

/// Like read_history(), for text in memory. Errors begin with `name`:LINE.
Result<History> parse_history(std::string_view text, const std::string& name);

}  // namespace ticketd::jepsen::tree
