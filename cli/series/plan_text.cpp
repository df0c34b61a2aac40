// What the user reads about a Plan.
#include <algorithm>
#include <iterator>
#include <utility>

#include "base/text/format.h"
#include "cli/series/plan.h"

namespace ticketd::cli {
namespace {

/// Returns a line for each period of the list: what the plan adds to it, and its next number.
std::vector<std::string> period_lines(const Survey& survey, const Plan& plan) {
  struct Sums {
    std::uint64_t next = 0, documents = 0, voids = 0, new_lines = 0, filled = 0;
  };
  const PackedList& list = survey.list.documents;
  std::map<std::string, Sums> periods;
  for (std::size_t i = 0; i < list.size(); ++i) periods.try_emplace(list.place(i).period);
  for (auto& [period, sums] : periods) sums.next = first_free(survey, plan, period);
  for (const Listed& added : list.at(plan.additions)) {
    const auto& [period, number] = added.place;
    Sums& sums = periods.at(period);
    if (plan.is_from_before(added.place)) {
      sums.new_lines = std::max(sums.new_lines, plan.before.at(period) + 1 - number);
    } else if (number >= sums.next) {
      sums.new_lines += number + 1 - std::exchange(sums.next, number + 1);
    } else {
      ++sums.filled;
    }
    if (survey.reference_for(added).empty()) continue;
    ++sums.documents;
    if (added.state == series::State::kVoid) ++sums.voids;
  }
  std::vector<std::string> lines;
  lines.reserve(periods.size());
  for (const auto& [period, sums] : periods) {
    lines.push_back(formatted(
        "{}new documents {} (void {}), {} {}, next number {}",
        period.empty() ? "" : formatted("period {}: ", period), sums.documents, sums.voids,
        plan.source == series::Source::kImport ? "gaps" : "lost",
        sums.new_lines + sums.filled - sums.documents,
        survey.numbering.text(period, sums.next, {.format = survey.numbering.current_format()})));
  }
  return lines;
}

NumberRanges lost_numbers(const Survey& survey, const Plan& plan) {
  NumberRanges lost;
  NumberByPeriod next_numbers;
  for (const Listed& added : survey.list.documents.at(plan.additions)) {
    const auto& [period, number] = added.place;
    auto& next = next_numbers.try_emplace(period, first_free(survey, plan, period)).first->second;
    if (next < number)
      lost.add(new_line(survey, plan, added, next), new_line(survey, plan, added, number - 1));
    if (added.reference.empty()) lost.add(new_line(survey, plan, added, number));
    next = std::max(next, number + 1);
  }
  return lost;
}

}  // namespace

std::map<std::string, std::string> last_numbers(const Survey& survey, const Plan& plan) {
  const series::Numbering& numbering = survey.numbering;
  std::map<std::string, std::string> last;
  for (const auto& [period, number] : plan.continuations) {
    last[period] = numbering.text(period, number, {.format = numbering.current_format()});
  }
  // An import continues a period after its highest number.
  const std::uint64_t continued = plan.source == series::Source::kImport ? 1 : 0;
  for (const Listed& added : survey.list.documents.at(plan.additions)) {
    const auto& [period, number] = added.place;
    if (number + continued >= first_free(survey, plan, period))
      last[period] = added.text(numbering);
  }
  return last;
}

std::vector<std::string> notes_about(const Survey& survey, const Plan& plan) {
  std::vector<std::string> notes;
  if (const auto& bad = plan.bad_details)
    notes.push_back("ignored the columns date and fingerprint: " + bad->message);
  if (!plan.late_cancellations.empty())
    notes.push_back(late_cancellations_text(plan.late_cancellations));
  if (plan.postponed_voids > 0) {
    notes.push_back(formatted(
        "Warning: the series is paused, so these voids must be in the list for `resume`: {}",
        plan.postponed_voids));
  }
  if (survey.not_compared > 0)
    notes.push_back(
        formatted("left out, because they are from before ticketd: {}", survey.not_compared));
  if (!survey.completions.empty())
    notes.push_back(formatted("known documents that get a date or a fingerprint: {}",
                              survey.completions.size()));
  if (const auto& [count, first] = survey.not_added; count > 0) {
    notes.push_back(
        formatted("Warning: the list's reference, date or fingerprint cannot be added to known "
                  "documents ({}), such as {}.",
                  count, first));
  }
  std::ranges::move(period_lines(survey, plan), std::back_inserter(notes));
  if (plan.source == series::Source::kImport) return notes;
  if (plan.skipped > 0)
    notes.push_back("to be recorded as lost: " + lost_numbers(survey, plan).text());
  if (!plan.void_numbers.empty()) notes.push_back("to be voided: " + plan.void_numbers.text());
  return notes;
}

}  // namespace ticketd::cli
