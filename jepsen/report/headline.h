// What both the report and the terminal say first: the verdicts, and the longest outage.
#pragma once

#include <string>
#include <vector>

#include "jepsen/history/fault_window.h"
#include "jepsen/report/run_facts.h"
#include "jepsen/run_result.h"
#include "jepsen/ticket/check.h"

namespace ticketd::jepsen {

/// A history without requests is not checked, and one without a success is undecided.
void rate_sequences(const Verdict& verdict, RunResult& result);

/// Combines the verdict on a history of tickets with the verdicts that its run recorded, if any.
std::vector<Judgment> judgments_of(const Verdict& verdict, const RunFacts& facts);

/// Returns text such as "1.01 s", "at least 3.00 s" or "not measured".
std::string outage_length(const std::optional<Outage>& outage);
/// Returns text such as "at 12.3 s, during pause-leader (node 2)", or why nothing was measured.
std::string outage_circumstances(const std::optional<Outage>& outage,
                                 const std::vector<FaultWindow>& windows);

}  // namespace ticketd::jepsen
