// Charts of report.html, as inline SVG. The style sheet sets their colors.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "jepsen/history/fault_window.h"
#include "jepsen/history/history.h"
#include "jepsen/history/verdict.h"

namespace ticketd::jepsen {

/// Returns a chart with a row for each kind of fault, and one for the longest outage of each fault
/// and of the run. Returns an empty string if there were no faults.
std::string fault_chart(const std::vector<FaultWindow>& windows,
                        const std::optional<Outage>& longest, std::int64_t span_ns);

std::string throughput_chart(const History& history, const std::vector<FaultWindow>& windows);

/// Returns a chart of latency over time. It has at most one point per grid cell, so the chart's
/// size does not grow with the history.
std::string latency_chart(const History& history, const std::vector<FaultWindow>& windows);

/// Returns a chart of a finding's operations and of other operations at about the same time, with a
/// row for each process.
std::string finding_chart(const History& history, const Finding& finding);

/// Returns text such as "12.3 ms" or "4.56 s".
std::string duration_text(double ms);

}  // namespace ticketd::jepsen
