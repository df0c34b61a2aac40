#include "jepsen/run_result.h"

#include <algorithm>

#include "base/text/format.h"

namespace ticketd::jepsen {

const char* name_of(Rating rating) {
  constexpr const char* kNames[] = {"not checked", "valid", "UNDECIDED", "FAILED", "VIOLATED"};
  return kNames[static_cast<std::size_t>(rating)];
}

Rating rating_of(Decision decision) {
  if (decision == Decision::kValid) return Rating::kValid;
  return decision == Decision::kViolated ? Rating::kViolated : Rating::kUndecided;
}

Rating rating_of(const std::vector<Finding>& findings) {
  if (findings.empty()) return Rating::kValid;
  return std::ranges::any_of(findings, &Finding::is_violation) ? Rating::kViolated
                                                               : Rating::kUndecided;
}

Rating worst_rating(const std::vector<Judgment>& judgments) {
  Rating worst = Rating::kNotChecked;
  for (const Judgment& each : judgments) worst = std::max(worst, each.rating);
  return worst;
}

std::string describe(const std::vector<Judgment>& judgments) {
  std::string table;
  for (const Judgment& each : judgments) {
    table += formatted("  {:<13} {:<12} {}\n", each.name, name_of(each.rating), each.basis);
  }
  return table;
}

Judgment& RunResult::judgment(const Subject& subject) {
  const auto found = std::ranges::find(judgments, subject.name, &Judgment::name);
  if (found != judgments.end()) return *found;
  judgments.push_back({std::string(subject.name), std::string(subject.promise)});
  return judgments.back();
}

void RunResult::rate(const Subject& subject, Rating rating, std::string basis) {
  Judgment& judged = judgment(subject);
  judged.rating = std::max(judged.rating, rating);
  judged.basis = std::move(basis);
}

void RunResult::rate(const Subject& subject, const StepHistory& history,
                     const std::vector<Finding>& found, std::string basis) {
  rate(subject, rating_of(found), std::move(basis));
  judgment(subject).problems += describe(history, found);
  for (const Finding& finding : found) {
    findings.push_back(formatted("the {}: {}", subject.name, finding.what));
  }
}

void RunResult::add_failures(const Subject& subject, const std::vector<std::string>& messages) {
  Judgment& judged = judgment(subject);
  for (const std::string& message : messages) {
    judged.rating = std::max(judged.rating, Rating::kFailed);
    judged.problems += "- " + message + "\n";
    failures.push_back(message);
  }
}

}  // namespace ticketd::jepsen
