#include "jepsen/report/headline.h"

#include "base/text/format.h"
#include "jepsen/history/tally.h"
#include "jepsen/report/report_charts.h"

namespace ticketd::jepsen {

void rate_sequences(const Verdict& verdict, RunResult& result) {
  result.judgment(kSequencesSubject);
  if (verdict.operations == 0) return;
  const std::uint64_t ok = verdict.operations - verdict.failed - verdict.unknown;
  result.rate(
      kSequencesSubject, ok == 0 ? Rating::kUndecided : rating_of(verdict.decision),
      formatted("{}, of which {} succeeded", quantity(verdict.operations, "request"), grouped(ok)));
}

std::vector<Judgment> judgments_of(const Verdict& verdict, const RunFacts& facts) {
  constexpr Subject kOthers = {"all others", "Locks, series, the tree and the nodes work."};
  RunResult result;
  result.judgments = facts.judgments;
  rate_sequences(verdict, result);
  if (facts.judgments.empty()) {
    result.rate(kOthers, Rating::kNotChecked, "their verdicts were not recorded");
    result.add_failures(kOthers, facts.failures);
  }
  return result.judgments;
}

std::string outage_length(const std::optional<Outage>& outage) {
  if (!outage) return "not measured";
  return (outage->is_over ? "" : "at least ") + duration_text(outage->length_ms());
}

std::string outage_circumstances(const std::optional<Outage>& outage,
                                 const std::vector<FaultWindow>& windows) {
  if (!outage) return "because no client took numbers from a sequence";
  const double begin_s = static_cast<double>(outage->begin_ns) / 1e9;
  const std::string time = outage->is_over ? formatted("at {:.1f} s", begin_s)
                                           : formatted("from {:.1f} s to the end", begin_s);
  const FaultWindow* const window = fault_during(*outage, windows);
  if (window == nullptr) return time + ", while no fault was active";
  return formatted("{}, during {} ({})", time, window->fault, without_details(window->what));
}

}  // namespace ticketd::jepsen
