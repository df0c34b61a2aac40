#include "jepsen/tree/check.h"

#include <set>

#include "base/text/format.h"
#include "jepsen/run_result.h"

namespace ticketd::jepsen::tree {

Verdict check(const StepHistory& history) {
  Verdict verdict;
  std::set<std::int64_t> sessions;
  for (const Step& step : history.steps) {
    if (step.function == StepFunction::kConnected) sessions.insert(step.session);
    if (!is_request(step.function)) continue;
    ++verdict.requests;
    verdict.failed += step.type == EventType::kFail ? 1 : 0;
    verdict.unknown += step.type == EventType::kInfo ? 1 : 0;
  }
  verdict.sessions = sessions.size();
  for (const auto part :
       {check_order, check_data, check_presence, check_sessions, check_watches, check_locks}) {
    part(history, verdict.findings);
  }
  return verdict;
}

std::string describe(const StepHistory& history, const Verdict& verdict) {
  return formatted("the tree: {}\n{}", name_of(rating_of(verdict.findings)),
                   describe(history, verdict.findings));
}

}  // namespace ticketd::jepsen::tree
