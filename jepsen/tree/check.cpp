#include "jepsen/tree/check.h"

#include <algorithm>
#include <cstddef>
#include <set>

namespace ticketd::jepsen::tree {

Verdict check(const History& history) {
  Verdict verdict;
  std::set<std::int64_t> sessions;
  for (const Step& step : history.steps) {
    if (step.function == Function::kConnected) sessions.insert(step.session);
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

std::string describe(const History& history, const Verdict& verdict) {
  return (verdict.good() ? "the tree: valid\n" : "the tree: VIOLATED\n") +
         describe(history, verdict.findings);
}

std::string describe(const History& history, const std::vector<Finding>& findings) {
  constexpr std::size_t kShownMax = 50;
  std::string text;
  for (std::size_t at = 0; at < std::min(kShownMax, findings.size()); ++at) {
    text += "- " + findings[at].what + "\n";
    for (const std::uint32_t step : findings[at].operations) {
      text += "    " + describe(history.steps[step]) + "\n";
    }
  }
  if (findings.size() > kShownMax) {
    text += "- ... and " + std::to_string(findings.size() - kShownMax) + " more findings\n";
  }
  return text;
}

}  // namespace ticketd::jepsen::tree
