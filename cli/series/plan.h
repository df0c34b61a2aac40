// What `series import` or `series resume` does to one series:
//
//   list, register -> Survey -> Plan -> doubts -> the user agrees -> carry_out()
//
// Only the first and the last step talk to the cluster. After an interruption, a new plan has what
// is left.
#pragma once

#include <deque>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/series/number_ranges.h"
#include "cli/series/survey.h"

namespace ticketd::cli {

class SeriesClient;

/// Maximum number of contradictions, doubts, periods or series in a message.
inline constexpr std::size_t kNamedMax = 20;

struct Plan {
  series::Source source = series::Source::kList;
  /// The number to continue after, for each period that needs a Continue.
  NumberByPeriod continuations{};
  /// The last number from before ticketd. Additions up to it are sent downward.
  NumberByPeriod before{};
  /// The positions of the list's documents to add, in the order of the register.
  std::vector<std::size_t> additions{};
  /// The references to void, with their reasons. `voids` have a number once the additions are made.
  std::map<std::string, std::string> voids{};
  std::vector<std::string> unnumbered_voids{};
  /// The numbers of `voids`.
  NumberRanges void_numbers{};
  /// The numbers that are void only in the list, and stay issued because their books are closed.
  std::set<std::string> late_cancellations{};
  /// Number of voids that an import leaves to `resume`, because a recovery has paused the series.
  std::uint64_t postponed_voids = 0;
  /// Counts of the new lines. Skipped numbers become gaps in an import, and are lost otherwise.
  std::uint64_t documents = 0, void_documents = 0, skipped = 0;
  /// Why the plan ignores the columns date and fingerprint, if it does.
  std::optional<Error> bad_details{};
  /// The first few contradictions, and the count of all.
  std::vector<Objection> contradictions{};
  std::uint64_t contradiction_count = 0;

  std::uint64_t void_count() const {
    return void_documents + voids.size() + unnumbered_voids.size();
  }
  bool is_from_before(const series::Place& place) const {
    return before.contains(place.period) && place.number <= before.at(place.period);
  }
};

using Plans = std::deque<std::pair<Survey, Plan>>;

// Pure functions, defined in plan.cpp. A plan names up to `named_max` contradictions.
Plan plan_import(const Survey& survey, std::size_t named_max);
Plan plan_resume(const Survey& survey, std::size_t named_max);
/// Returns the period's next number once the plan has continued it.
std::uint64_t first_free(const Survey& survey, const Plan& plan, const std::string& period);
/// Returns the register's new line. A `number` other than the listed one was skipped by the list.
series::Document new_line(const Survey& survey, const Plan& plan, const Listed& listed,
                          std::uint64_t number);

// Pure functions, defined in plan_text.cpp.
/// Returns the text of the last number of each period that the plan extends.
std::map<std::string, std::string> last_numbers(const Survey& survey, const Plan& plan);
/// Returns the lines that say what the plan does, and what it leaves out.
std::vector<std::string> notes_about(const Survey& survey, const Plan& plan);

// Pure functions, defined in doubts.cpp. `has_states` is DocumentList::has_states.
std::vector<Objection> doubts_about(const Survey& survey, const Plan& plan, bool has_states);
/// Returns a contradiction for each number of Summary::awaited that the series could still issue
/// after the plan.
std::vector<Objection> unreached_numbers(const Survey& survey, const Plan& plan);
/// Returns the doubt for a `sign` that the list lacks numbers of the lost time.
Objection distrust(std::string_view kind, const std::string& sign);

// Defined in execution.cpp.
/// Adds the numbers in batches, each of which leaves the register without a hole.
Status carry_out(const Plans& plans, SeriesClient& client);
/// Call this last, because a paused series refuses new voids.
Status send_voids(const Plans& plans, SeriesClient& client);

}  // namespace ticketd::cli
