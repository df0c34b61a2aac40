// Summarizes a history of any length for the charts.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "jepsen/history/fault_window.h"
#include "jepsen/history/history.h"
#include "jepsen/history/verdict.h"
#include "jepsen/report/run_facts.h"

namespace ticketd::jepsen {

/// Number of values of Outcome.
inline constexpr std::size_t kOutcomes = 3;

/// Number of operations of each outcome, per time bucket. An operation is counted at the time of
/// its completion, or of its invocation if its outcome is unknown.
struct Throughput {
  std::int64_t bucket_ns = 1;
  std::vector<std::array<std::uint64_t, kOutcomes>> buckets;

  double per_second(std::size_t bucket, Outcome outcome) const;
};

/// Counts the operations in at most `most` time buckets. The bucket width is 1, 2 or 5 times a
/// power of ten, and at least 100 ms.
Throughput throughput(const History& history, std::size_t most = 240);

/// Counts operations in a grid: columns are time, and rows are latency on a logarithmic scale.
/// Operations of unknown outcome have no latency, and are counted in the extra row kRows.
class Latencies {
 public:
  static constexpr std::size_t kColumns = 500, kRowsPerDecade = 24, kDecades = 5,
                               kRows = kRowsPerDecade * kDecades;
  /// Lower bound of row 0. Latencies outside the grid's range are counted in the first or the last
  /// row.
  static constexpr double kLeastMs = 0.1;

  explicit Latencies(const History& history);

  /// Requires column < kColumns, row <= kRows.
  std::uint32_t count(Outcome outcome, std::size_t column, std::size_t row) const {
    return counts_[index(outcome, column, row)];
  }

 private:
  static std::size_t index(Outcome outcome, std::size_t column, std::size_t row) {
    return (static_cast<std::size_t>(outcome) * kColumns + column) * (kRows + 1) + row;
  }

  std::vector<std::uint32_t> counts_;
};

/// Returns the row for this latency. The result is less than Latencies::kRows.
std::size_t latency_row(double ms);

/// Returns one summary for each kind of fault, sorted by name.
std::vector<FaultSummary> summarize_faults(const History& history,
                                           const std::vector<FaultWindow>& windows);

/// Selects at most `most` operations to draw for a finding, sorted by invocation. Takes the
/// finding's own operations first. Then adds other operations on the same sequences, starting with
/// the closest in time.
std::vector<std::uint32_t> around(const History& history, const Finding& finding, std::size_t most);

/// Escapes text for use between tags and in quoted attributes. Bytes that are not allowed in HTML
/// become U+FFFD.
std::string escaped_html(std::string_view text);

}  // namespace ticketd::jepsen
