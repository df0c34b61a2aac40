#include "services/series/changes/shut_periods.h"

#include <algorithm>

#include "base/text/format.h"
#include "services/series/changes/refusals.h"
#include "services/series/text/words.h"

namespace ticketd::series {
namespace {

/// Returns the oldest period that a continuation of `label` on this day leaves open.
std::string first_left_open(const std::string& label, Restart restart, Date day,
                            const std::string& oldest_own) {
  const std::string current = period_of(day, restart);
  const std::string first = label <= current ? label : period_after(current, restart);
  return oldest_own.empty() ? first : std::min(first, oldest_own);
}

std::string find_newest_continued(const Past& past, const LabeledPeriods& periods) {
  std::string newest(kNoneContinued);
  if (!past.continued_empty.empty()) newest = past.continued_empty.back().label;
  for (const auto& [label, period] : periods) {
    if (period.has_foreign_numbers()) newest = std::max(newest, label);
  }
  return newest;
}

std::string find_shut_before(const Past& past, const LabeledPeriods& periods) {
  std::string highest(kNoneContinued);
  for (const EmptyPeriod& each : past.continued_empty)
    highest = std::max(highest, each.shuts_before);
  for (const auto& [label, period] : periods) highest = std::max(highest, period.shuts_before);
  return highest;
}

/// Older records have no time for an import or for a continuation with 0, so this uses `today`.
/// They do not say whether a take came first, either. With log format 8, a take that began an older
/// period must have. With log format 7, it may be a late invoice, so it limits only future periods.
void derive_shut_periods(Past& past, LabeledPeriods& periods, Restart restart, Date today) {
  std::string begun_by_take;
  for (const auto& [label, period] : periods) {
    if (past.oldest_own.empty() && period.has_own_numbers()) past.oldest_own = label;
    if (begun_by_take.empty() && !period.has_foreign_numbers() && !past.is_continued_empty(label))
      begun_by_take = label;
  }
  // Log format 7 has not recorded these.
  for (EmptyPeriod& each : past.continued_empty)
    each.shuts_before = first_left_open(each.label, restart, today, begun_by_take);
  for (auto& [label, period] : periods) {
    if (!period.has_foreign_numbers()) continue;
    const bool has_time = period.contents.imported + period.contents.gaps == 0;
    const Date day = has_time ? std::min(Date::at(period.continued.time_s), today) : today;
    const bool was_future = label > period_of(day, restart);
    period.shuts_before = was_future ? first_left_open(label, restart, day, begun_by_take) : label;
  }
  past.shut_before = find_shut_before(past, periods);
}

const Past& past_for_takes(Edits& edits, const OpenSeries& series) {
  const LogEntry& entry = edits.entry();
  if (series.stored.past.is_complete_for(entry.version)) return series.stored.past;
  std::optional<Past>& past = edits.completed_past(series);
  if (!past) {
    LabeledPeriods periods = edits.periods_of(series);
    past = completed_past(series.stored, periods, entry.version, Date::at(entry.wall_clock_s));
  }
  return *past;
}

}  // namespace

std::optional<Outcome> refuse_if_shut(Edits& edits, const OpenSeries& series,
                                      const std::string& label) {
  if (!shuts_periods(edits, series)) return std::nullopt;
  const Past& past = past_for_takes(edits, series);
  if (label >= past.first_open() || past.is_continued_empty(label)) return std::nullopt;
  return Outcome{
      Verdict::kPeriodBeforeMigration,
      formatted("{} is older than period {}, which comes from another system, so that system may "
                "have used it too. Continue it first, with 0 if it had no numbers: {}",
                name_of(series, label), past.newest_continued,
                command_for("continue", series.name, " N", period_option(label))),
      {{"period", label}}};
}

Past completed_past(const StoredSeries& series, LabeledPeriods& periods, std::uint8_t version,
                    Date today) {
  Past past = series.past;
  if (past.newest_continued.empty()) past.newest_continued = find_newest_continued(past, periods);
  if (!past.is_complete_for(version))
    derive_shut_periods(past, periods, series.definition.restart, today);
  return past;
}

void complete_past(Edits& edits, OpenSeries& series) {
  const LogEntry& entry = edits.entry();
  if (!shuts_periods(edits, series) || series.stored.past.is_complete_for(entry.version)) return;
  const LabeledPeriods listed = edits.periods_of(series);
  LabeledPeriods completed = listed;
  series.stored.past =
      completed_past(series.stored, completed, entry.version, Date::at(entry.wall_clock_s));
  for (std::size_t i = 0; i < listed.size(); ++i) {
    const auto& [label, period] = completed[i];
    if (!period.shuts_before.empty()) edits.replace_period(series, label, listed[i].second, period);
  }
}

void note_own_number(OpenSeries& series, const std::string& label) {
  Past& past = series.stored.past;
  if (past.shut_before.empty()) return;
  if (past.oldest_own.empty() || label < past.oldest_own) past.oldest_own = label;
}

void shut_older_periods(Edits& edits, OpenSeries& series, const std::string& label) {
  if (!shuts_periods(edits, series) || edits.entry().version < 4) return;
  Past& past = series.stored.past;
  std::optional<StoredPeriod>& period = edits.period_of(series, label);
  const auto empty = std::ranges::find(past.continued_empty, label, &EmptyPeriod::label);
  ENSURE(period || empty != past.continued_empty.end());
  std::string& shuts_before = period ? period->shuts_before : empty->shuts_before;
  shuts_before = std::max(shuts_before,
                          first_left_open(label, series.stored.definition.restart,
                                          Date::at(edits.entry().wall_clock_s), past.oldest_own));
  past.shut_before = std::max(past.shut_before, shuts_before);
}

void reopen_periods(Edits& edits, OpenSeries& series) {
  if (!shuts_periods(edits, series) || edits.entry().version < 4) return;
  series.stored.past.shut_before = find_shut_before(series.stored.past, edits.periods_of(series));
}

void update_newest_continued(Edits& edits, OpenSeries& series, const std::string& label) {
  if (!shuts_periods(edits, series)) return;
  Past& past = series.stored.past;
  const std::optional<StoredPeriod>& period = edits.period_of(series, label);
  if ((period && period->has_foreign_numbers()) || past.is_continued_empty(label)) {
    past.newest_continued = std::max(past.newest_continued, label);
  } else if (label == past.newest_continued) {
    past.newest_continued = find_newest_continued(past, edits.periods_of(series));
  }
}

}  // namespace ticketd::series
