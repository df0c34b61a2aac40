// A history of steps and faults, in the form that the checkers use.
#pragma once

#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "jepsen/history/history.h"
#include "jepsen/history/step.h"
#include "jepsen/history/verdict.h"

namespace ticketd::jepsen {

/// Identifies the history file of one service.
struct HistoryFormat {
  /// Name of the file in the results of a run.
  std::string_view file;
  /// First line of the file.
  std::string_view title;
  /// Used in errors, as in "not a history of tree clients".
  std::string_view service;
};

struct StepHistory {
  /// Sorted by time. A request and its answer are combined into one step, which has the time of the
  /// answer. Requests without an answer come last, and have an unknown outcome.
  std::vector<Step> steps;
  std::vector<FaultEvent> faults;
};

/// Returns true if the file begins with the title of `format`.
bool has_format(const std::filesystem::path& path, const HistoryFormat& format);

/// Errors begin with PATH:LINE.
Result<StepHistory> read_step_history(const std::filesystem::path& path,
                                      const HistoryFormat& format);

/// Like read_step_history(), for text in memory. Errors begin with `name`:LINE.
Result<StepHistory> parse_step_history(std::string_view text, const std::string& name,
                                       const HistoryFormat& format);

/// Returns several lines: each finding with its steps.
std::string describe(const StepHistory& history, const std::vector<Finding>& findings);

}  // namespace ticketd::jepsen
