// Builds histories for the tests of the series checker.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "jepsen/series/check.h"

namespace ticketd::jepsen::series {

using Texts = std::vector<std::string>;

/// Builds a history of one period, in which each request is sent after the previous answer.
class SeriesHistory {
 public:
  explicit SeriesHistory(std::int64_t period = 0) : period_(period) {}

  /// Adds a successful request. Returns it, so that tests can change it.
  Step& add(StepFunction function, const std::string& reference, Texts documents) {
    Step& step = history_.steps.emplace_back();
    step.type = EventType::kOk;
    step.function = function;
    step.path = reference;
    step.data = period_;
    if (is_dated(period_) && (function == kTake || function == kVoid)) {
      step.day = 2;
      step.fingerprint = 0;
    }
    step.names = std::move(documents);
    step.invoked_ns = ++now_ns_;
    step.time_ns = ++now_ns_;
    return step;
  }
  Step& take(const std::string& reference, int number) {
    return add(kTake, reference, {"issued " + text_of(Place{0, number}) + " " + reference});
  }
  Step& refused(StepFunction function, const std::string& reference,
                std::string_view error = "503") {
    Step& step = add(function, reference, {});
    step.type = EventType::kFail;
    step.error = error;
    return step;
  }
  Step& unknown(StepFunction function, const std::string& reference) {
    Step& step = add(function, reference, {});
    step.type = EventType::kInfo;
    return step;
  }
  /// Adds a batch with a reference for each letter. Without numbers, its outcome is unknown.
  Step& batch(std::string_view letters, const std::vector<int>& numbers = {}) {
    Step& step = numbers.empty() ? unknown(kBatch, "") : add(kBatch, "", {});
    for (const char letter : letters) step.takes.push_back({std::string(1, letter), period_});
    for (const int number : numbers) {
      step.names.push_back("issued " + text_of(Place{period_, number}) + " " +
                           letters[step.names.size()]);
    }
    return step;
  }
  void read(Texts lines) { add(kRegister, "", std::move(lines)); }
  void event(const std::string& name, const std::string& what = "") {
    history_.faults.push_back({++now_ns_, name, what});
  }

  Result<Verdict> verdict() const { return series::check(history_); }
  /// Returns the texts of all findings, or "" if the history is correct.
  std::string findings() const {
    const Result<Verdict> checked = verdict();
    std::string found;
    for (const Finding& finding : checked->findings) {
      found += (found.empty() ? "" : "; ") + finding.what;
    }
    return found;
  }
  /// Like findings(), after a last read of the register.
  std::string findings_with(Texts lines) {
    read(std::move(lines));
    return findings();
  }

 private:
  std::int64_t period_;
  StepHistory history_;
  std::int64_t now_ns_ = 0;
};

inline constexpr const char *kFirstA = "issued INV-0-1 a", *kSecondB = "issued INV-0-2 b",
                            *kVoidA = "void INV-0-1 a", *kVoidB = "void - b";

inline constexpr const char *kLineA = "issued CN-190001-1 a 1900-01-02 0",
                            *kVoidLineA = "void CN-190001-1 a 1900-01-02 0";

/// A history of the first month, in which "a" has number 1. Requests have day 2 and fingerprint 0.
struct DatedHistory : SeriesHistory {
  DatedHistory() : SeriesHistory(kFirstMonth) { add(kTake, "a", {"issued CN-190001-1 a"}); }
  void close(int last) { add(kClose, "", {}).number = last; }
};

}  // namespace ticketd::jepsen::series
