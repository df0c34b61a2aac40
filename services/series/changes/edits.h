// The changes that one log entry makes to the records of series.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "services/new_records.h"
#include "services/series/changes/changes.h"
#include "services/series/open_series.h"
#include "services/state_store.h"

namespace ticketd::series {

/// Keeps the lines, the links and all counts consistent. Links and lines are written at once. Many
/// requests share the totals, a series and a period, so these are decoded once, and written by
/// finish(). Lives while one entry is applied.
///
/// Asserts the register's invariants, so callers must refuse any request that would break one.
class Edits {
 public:
  Edits(services::StateStore& state, const LogEntry& entry);
  /// Writes the shared records, and returns the series that the entry has named.
  SeriesByName finish();

  const services::StateStore& state() const { return state_; }
  const LogEntry& entry() const { return entry_; }
  Totals& totals() { return totals_; }
  Stamp stamp(const std::string& user) const { return {entry_.wall_clock_s, user}; }

  /// `name` must be part of the entry.
  std::optional<OpenSeries>& series_named(const std::string& name);
  std::optional<StoredPeriod>& period_of(const OpenSeries& series, std::string_view label);
  std::uint64_t next_number(const OpenSeries& series, std::string_view label);
  bool is_closed(const OpenSeries& series, std::string_view label);
  /// Returns the labels and records of all periods, or of one more than kPeriodsReadMax.
  LabeledPeriods periods_of(const OpenSeries& series);
  /// Stands in for an incomplete Past, which a refused request must not change.
  std::optional<Past>& completed_past(const OpenSeries& series) {
    return completed_pasts_[series.stored.id];
  }

  /// `is_current` is false for numbers that were issued earlier, perhaps in a past period.
  StoredPeriod& set_last(OpenSeries& series, const Place& place, Imprint imprint, bool is_current);
  /// Call this when the last number of an open period, or the max, has changed.
  void watch_range(OpenSeries& series, const Place& last);
  /// Ends the warning about the nearly full periods that `is_ended` selects.
  void end_warnings(OpenSeries& series, const std::function<bool(const Place&)>& is_ended);
  /// Replaces a record from periods_of() with one that has the same numbers.
  void replace_period(const OpenSeries& series, std::string_view label, const StoredPeriod& listed,
                      const StoredPeriod& changed);
  void remove_series(const std::string& name);
  /// Discards the register of `series`. `next` must be empty and paused, and have the next id.
  void replace_series(OpenSeries& series, OpenSeries next);
  /// Returns false if nothing has changed.
  bool set_operator_pause(OpenSeries& series, bool is_paused);
  void remove_period(const OpenSeries& series, std::string_view label);
  /// Writes a line in an existing period, and the link for a new reference. `known` is the line
  /// that it replaces.
  void put_line(OpenSeries& series, const Place& place, const Line& line,
                const std::optional<Line>& known = std::nullopt);
  /// Gives the takes the numbers from `first` on, which must be the period's next one. Requires
  /// new references, and one date for all.
  void append_lines(OpenSeries& series, const Place& first, std::span<const PackedTake> takes,
                    const std::string& user);
  /// Number of takes that append_lines() has got.
  std::uint64_t taken() const { return taken_; }
  void insert_link(std::string_view key, const Link& link);

 private:
  void write(std::string_view key, const std::optional<std::string>& value);
  /// Writes the periods whose keys begin with `prefix`.
  void write_periods(const std::string& prefix);
  /// Writes a record that is known not to exist.
  void insert(std::string_view key, std::string_view value, std::uint64_t page_percent = 100);
  /// Writes new_records_, and empties it.
  template <std::uint64_t kPagePercent>
  void insert_new_records();
  /// Counts `lines` like this one as added, or as removed.
  void count(OpenSeries& series, StoredPeriod& period, const Line& line, bool is_added,
             std::uint64_t lines = 1);
  void take_sample();

  services::StateStore& state_;
  const LogEntry& entry_;
  Totals totals_;
  const std::uint64_t bytes_before_;
  std::uint64_t taken_ = 0;
  /// Kept to reuse its memory.
  services::NewRecords new_records_;
  SeriesByName series_;
  std::map<std::string, std::optional<StoredPeriod>> periods_;
  std::map<std::uint64_t, std::optional<Past>> completed_pasts_;
  /// The last result of period_of(), which a take calls several times.
  struct {
    std::uint64_t id = 0;
    std::string label;
    std::optional<StoredPeriod>* period = nullptr;
  } recent_;
};

/// Asserts that the period counts a line for each number. Call this after the last put_line().
void ensure_no_hole(const OpenSeries& series, const StoredPeriod& period);

}  // namespace ticketd::series
