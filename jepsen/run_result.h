// The verdicts of a run: one for each service, and two for the cluster.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "jepsen/history/step_history.h"
#include "jepsen/history/verdict.h"

namespace ticketd::jepsen {

/// A later rating overrides an earlier one. Those after kValid fail the run.
enum class Rating : std::uint8_t {
  kNotChecked,
  kValid,
  kUndecided,  ///< the checker gave up, or the history proves nothing
  kFailed,     ///< something went wrong outside the history, such as a malformed answer
  kViolated,   ///< the history contradicts a promise
};

const char* name_of(Rating rating);
Rating rating_of(Decision decision);
Rating rating_of(const std::vector<Finding>& findings);

/// Something that gets a verdict.
struct Subject {
  std::string_view name, promise;
};

inline constexpr Subject kSequencesSubject = {
    "sequences", "No number is issued twice, and all requests are linearizable."};
inline constexpr Subject kAvailabilitySubject = {
    "availability", "A healthy majority serves, and service returns soon after each fault."};
inline constexpr Subject kNodesSubject = {
    "nodes", "No node exits without cause, and all end with the same, intact data."};

/// The verdict on one subject.
struct Judgment {
  std::string name{}, promise{};
  Rating rating = Rating::kNotChecked;
  /// The evidence for the verdict, or the reason why there is none.
  std::string basis = "not part of this run";
  /// Lines that say what went wrong.
  std::string problems{};

  bool operator==(const Judgment&) const = default;
};

Rating worst_rating(const std::vector<Judgment>& judgments);
/// Returns a table for the terminal.
std::string describe(const std::vector<Judgment>& judgments);

/// The result of a run, or of checking a saved history.
struct RunResult {
  std::vector<Judgment> judgments;
  /// Totals, decision and findings of each history, as lines to print.
  std::string summary;
  /// The longest time without an answer, as text.
  std::string outage;
  /// Names and values that the report lists after the parameters of the run.
  std::vector<std::pair<std::string, std::string>> totals;
  /// One line for each finding in a StepHistory.
  std::vector<std::string> findings;
  /// Failures that no history shows, such as a node that crashed.
  std::vector<std::string> failures;

  /// Returns the subject's judgment. The first call adds it as not checked.
  Judgment& judgment(const Subject& subject);
  /// Keeps the subject's rating if that is worse.
  void rate(const Subject& subject, Rating rating, std::string basis);
  /// Rates the subject by the findings in its history.
  void rate(const Subject& subject, const StepHistory& history, const std::vector<Finding>& found,
            std::string basis);
  void add_failures(const Subject& subject, const std::vector<std::string>& messages);

  bool good() const { return worst_rating(judgments) <= Rating::kValid; }
};

}  // namespace ticketd::jepsen
