// What `series import` and `series resume` fetch of a register before they plan.
#pragma once

#include <deque>
#include <map>
#include <string>

#include "cli/series/comparison.h"

namespace ticketd::cli {

using NumberByPeriod = std::map<std::string, std::uint64_t>;

/// A register, reduced to where it differs from a list. Its size depends only on the list.
struct Survey {
  /// A Difference that a plan must settle or refuse.
  struct Mismatch {
    Difference::Kind kind;
    std::size_t position;
    /// The register's reference for kOtherReference and kVoidOnlyInList.
    std::string registered{};
    series::Date date{};
  };
  /// Differences that are only counted, and a description of the first one.
  struct Tally {
    std::uint64_t count = 0;
    std::string first{};
  };
  /// The register's document for a reference. The text is empty if it has no number.
  struct Known {
    std::string period, text;
    series::State state;
    series::Date date{};
    std::optional<std::uint64_t> number{};
  };

  /// Call this for each difference, in the order of the register.
  void note(const Difference& difference);
  /// Call this for each line of an import that the register has already.
  void note_match(const Difference& match);
  /// Returns the reference that the register would get for the line. It may be empty.
  std::string reference_for(const Listed& listed) const;
  /// Returns the references that must be looked up for `known`.
  std::vector<std::string> new_references() const;

  const series::Summary& summary() const { return shown.series.front(); }
  /// Returns an empty period if the register lacks it.
  const series::Period& period(const std::string& label) const { return period_in(shown, label); }
  std::string on_line(const Listed& listed) const;

  const SeriesList& list;
  series::Outcome shown;
  series::Numbering numbering{summary().definition, summary().earlier};
  series::Source source = series::Source::kList;
  /// The register's last numbers, and the lowest ones that are not from before ticketd.
  NumberByPeriod last{}, first_line{};
  std::deque<Mismatch> mismatches{};
  /// Imported documents that lack a date or a fingerprint of the list.
  std::deque<Mismatch> completions{};
  std::map<std::string, Known> known{};
  Tally changed{}, listed_twice{}, unused{};
  /// Documents for which the list has a value that the register cannot add.
  Tally not_added{};
  /// The first line whose new date is out of order, among new and registered documents.
  std::optional<Listed> out_of_order{};
  std::uint64_t void_but_used = 0, unlisted_voids = 0, unlisted_imports = 0, not_compared = 0;
  /// For each period whose list ends before its register: the text of its last issued number.
  std::map<std::string, std::string> unused_last{};
};

/// Calls its argument with each line of a register, in order.
using RegisterScan = std::function<Status(const std::function<void(const series::Document&)>&)>;

/// Fills in all but `known`, in one pass. `observe` sees each difference, unless it is null.
Status compare(Survey& survey, series::Source source, const RegisterScan& scan,
               const RegisterComparison::Report& observe = nullptr);

}  // namespace ticketd::cli
