// The rules of docs/series.md that concern a single series.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "services/series/encoding.h"
#include "services/series/request.h"

namespace ticketd::sim {

/// One series of a SeriesModel. A register is a vector whose positions are the numbers, so it
/// cannot have a hole or two lines for one number, and all counts are computed from it.
///
/// For a new kind of request, add an overload of change() or read(). SeriesModel finds it by type.
class OneSeriesModel {
 public:
  struct Period {
    /// The number of the first line.
    std::uint64_t first = 0;
    /// Set if the period continues the numbers of another system.
    std::optional<series::Document> before{};
    std::vector<series::Document> lines{};

    std::uint64_t next() const { return first + lines.size(); }
    const series::Document& last() const { return lines.empty() ? before.value() : lines.back(); }
  };

  /// Returns the outcome if earlier requests have decided it.
  std::optional<series::Outcome> decided(const series::Declare& request) const;
  std::optional<series::Outcome> decided(const series::Take& take) const;
  std::optional<series::Outcome> decided(const series::Void& request) const;

  /// Applies a request of the entry. Requires that it is not decided(), and that its period fits.
  series::Outcome change(const series::Declare& request, const series::Batch& entry);
  series::Outcome change(const series::Take& take, const series::Batch& entry);
  series::Outcome change(const series::Void& request, const series::Batch& entry);
  series::Outcome change(const series::Continue& request, const series::Batch& entry,
                         std::optional<std::uint64_t> instead_of = {});
  series::Outcome change(const series::Correct& request, const series::Batch& entry);
  series::Outcome change(const series::Add& request, const series::Batch& entry);
  series::Outcome change(const series::Resume& request, const series::Batch& entry);

  series::Outcome read(const series::Find& find) const;
  series::Outcome read(const series::Numbers& request) const;
  series::Outcome read(const series::Show& show) const;
  series::Outcome read(const series::ShowPause& show) const;

  series::Summary summary() const { return summary_with_last_of(last_period_); }
  bool has_issued() const { return !summary().counts.is_empty(); }
  bool fits_period(const std::string& period) const;
  std::uint64_t next(const std::string& period) const;

  std::string name;
  series::Definition definition;
  bool is_paused = false;
  /// The time of the last Pause.
  std::uint64_t paused_s = 0;
  /// Has only periods with a number.
  std::map<std::string, Period> periods;
  /// References that were voided before they had a number.
  std::vector<series::Document> early_voids;

 private:
  series::Summary summary_with_last_of(const std::string& period) const;
  std::string text_for(const std::string& period, std::uint64_t number) const;
  bool is_text_of_number(const std::string& text) const;
  series::Definition wanted_by(const series::Declare& request) const;
  series::Verdict judge(const series::Declare& request) const;
  void append(const series::Document& line);
  bool add_recovered(const series::Document& line);

  /// The period of the last take, or a later one that was continued or recovered.
  std::string last_period_;
  /// The highest number that a period has continued after, even if it was corrected.
  std::optional<std::uint64_t> highest_before_;
};

/// Adds the element to a list of an outcome, unless the page is full.
template <class T>
void add_to_page(const T& element, std::uint64_t limit, std::vector<T>& page, bool& more) {
  more = page.size() == limit;
  if (!more) page.push_back(element);
}

}  // namespace ticketd::sim
