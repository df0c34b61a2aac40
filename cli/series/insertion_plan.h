// Decides what `series resume` or `series import` does to one series, and does it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "cli/progress.h"
#include "cli/series/comparison.h"
#include "cli/series/series_client.h"

namespace ticketd::cli {

/// Maximum number of contradictions, doubts, periods or series in a message.
inline constexpr std::size_t kNamedMax = 20;

/// Completes a reason to distrust a list.
inline constexpr char kMayBeOutdated[] =
    ", so it may be outdated or incomplete. If later numbers were issued, they would be issued "
    "again.";

/// How many changes a plan has. The plans of several series add up.
struct InsertionCounts {
  std::uint64_t added = 0;
  /// For an import, these are gaps.
  std::uint64_t lost = 0;
  std::uint64_t voids = 0;
  /// Differences that do not keep the series from continuing.
  std::uint64_t other_differences = 0;
};

/// Call make() first, which changes nothing. If it succeeds and the user accepts the doubts(), call
/// carry_out(), end the pause if there is one, and call void_unnumbered(). After an interruption, a
/// new plan has what is left.
class InsertionPlan {
 public:
  /// The arguments must outlive this object. `has_states` is DocumentList::has_states.
  InsertionPlan(const series::Summary& summary, const SeriesList& list, bool has_states,
                series::Source source, SeriesClient& client);

  /// Fails if the list contradicts the register or itself.
  Status make();
  /// Returns the reasons to ask for confirmation, as sentences.
  std::vector<std::string> doubts() const;
  InsertionCounts counts() const;
  /// Returns the last numbers of the periods that change. `adds_current` adds the series'
  /// current period.
  std::vector<std::string> last_numbers(bool adds_current) const;
  const std::string& name() const { return summary_.name; }
  /// Returns why the plan ignores the columns date and fingerprint, if it does.
  const std::optional<Error>& bad_details() const { return bad_details_; }

  /// Adds the numbers in batches, each of which leaves the register without a hole. Then voids.
  Status carry_out(Progress& progress);
  /// A paused series refuses to void a reference that has no number.
  Status void_unnumbered();

 private:
  bool is_import() const { return source_ == series::Source::kImport; }
  void ignore_future_dates();
  Status compare();
  void find_continuations();
  void note(const Difference& difference);
  void add(const Listed& listed);
  void count_gaps_below_before();
  void check_addition(const Listed& listed);
  Status check_additions();
  void plan_void(const series::Document& known);
  Status find_unnumbered_voids();
  void contradict(const std::string& text);

  // insertion_report.cpp
  void add_doubts_about_dates(std::vector<std::string>& all) const;
  void add_doubts_of_import(std::vector<std::string>& all) const;
  void add_doubts_of_resume(std::vector<std::string>& all) const;
  std::string incomplete_list() const;

  // insertion_steps.cpp
  Status add_numbers(Progress& progress);
  Status make_void(const std::string& reference, const std::string& fingerprint);

  series::Document line_for(const Listed& listed, std::uint64_t number) const;
  const series::Period* period_named(const std::string& label) const;
  /// Returns true if an import adds the line among the numbers from before ticketd.
  bool is_below_before(const Listed& listed) const;
  std::uint64_t first_free(const std::string& period) const;
  std::string on_line(const Listed& listed) const;

  const series::Summary& summary_;
  const SeriesList& list_;
  const bool has_states_;
  const series::Source source_;
  SeriesClient& client_;
  const series::Numbering numbering_;
  series::Outcome shown_;
  std::optional<Error> bad_details_;
  /// The first number that the register lacks, for each period that it has.
  std::map<std::string, std::uint64_t> next_;

  /// The last number from before ticketd, for each period that will have one.
  std::map<std::string, std::uint64_t> before_;
  /// The number to continue after, for each period that needs a Continue.
  std::map<std::string, std::uint64_t> continuations_;
  /// The lines of the list that additions_ and references_ point to.
  std::deque<Listed> added_lines_;
  /// In the order of the register.
  std::vector<const Listed*> additions_;
  std::unordered_map<std::string_view, const Listed*> references_;
  std::uint64_t lost_ = 0;
  /// The references to void. `voids_` have a number once the additions are made.
  std::vector<std::string> voids_;
  std::vector<std::string> unnumbered_voids_;
  std::uint64_t imported_voids_ = 0;

  /// Numbers that the register has and the list should have, and the text of the first one.
  std::uint64_t unlisted_ = 0;
  std::string first_unlisted_;
  /// For each period whose list ends before its register: the text of its last issued number.
  std::map<std::string, std::string> unlisted_last_;
  std::uint64_t listed_twice_ = 0;
  std::string first_listed_twice_;
  std::uint64_t changed_ = 0;
  std::string first_changed_;
  std::uint64_t other_differences_ = 0;
  std::uint64_t contradictions_ = 0;
  std::string named_contradictions_;
};

}  // namespace ticketd::cli
