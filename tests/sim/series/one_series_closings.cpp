// The part of OneSeriesModel that closes and pauses a series.
#include <utility>

#include "tests/sim/series/one_series_model.h"

namespace ticketd::sim {

series::Outcome OneSeriesModel::change(const series::Close& request,
                                       const series::LogEntry& entry) {
  using enum series::Verdict;
  const std::string& label = request.period;
  const bool is_repeated = is_closed(label);
  if (is_paused && !is_repeated && !request.is_restored) return {kPaused};
  const bool closes_all_periods = label.empty() && !fits_period(label);
  if (closes_all_periods ? request.last.has_value() : !fits_period(label)) return {kInvalidPeriod};
  if (!closes_all_periods && !request.last) return {kInvalidRequest};
  if (request.last && (!periods.contains(label) || *request.last + 1 != next(label))) {
    return {kWrongLastNumber};
  }
  if (!is_repeated) {
    (label.empty() ? closed_ : periods.at(label).closed) =
        series::Stamp{entry.wall_clock_s, request.user};
  }
  series::Outcome outcome{.verdict = is_repeated ? kRepeated : kDone, .series = {summary()}};
  if (request.last) outcome.periods = {shown(label)};
  return outcome;
}

series::Outcome OneSeriesModel::change(const series::CloseUntil& request,
                                       const series::LogEntry& entry) {
  using enum series::Verdict;
  if (request.date <= summary().closed_until) return {.verdict = kRepeated, .series = {summary()}};
  if (closed_) return {kSeriesClosed};
  if (is_paused && !request.may_wait) return {kPaused};
  // A day begins first at UTC+14.
  if (request.date > series::Date::at(entry.wall_clock_s + 14UL * 3'600)) return {kDateInFuture};
  waiting_closing = series::Closing{request.date, {entry.wall_clock_s, request.user}};
  if (!is_paused) seal();
  return {.series = {summary()}};
}

void OneSeriesModel::seal() {
  if (!waiting_closing) return;
  closed_until = waiting_closing->until;
  for (auto& [label, period] : periods) {
    if (!closed_ && is_closed(label) && !period.closed) period.closed = waiting_closing->stamp;
  }
  waiting_closing.reset();
}

series::Outcome OneSeriesModel::change(const series::SetOperatorPause& request,
                                       const series::LogEntry& /*entry*/) {
  using enum series::Verdict;
  if (is_paused && !request.is_paused) return {kListRequired};
  const bool was_paused = std::exchange(is_paused_by_operator_, request.is_paused);
  return {.verdict = was_paused == request.is_paused ? kRepeated : kDone, .series = {summary()}};
}

series::Outcome OneSeriesModel::change(const series::AwaitNumbers& request,
                                       const series::LogEntry& /*entry*/) {
  if (!is_paused) return {series::Verdict::kConflict};
  for (const series::LastNumber& last : request.awaited) {
    series::LastNumber& known = awaited.try_emplace(last.period, last).first->second;
    if (known.number < last.number) known = last;
  }
  return {};
}

series::Outcome OneSeriesModel::change(const series::EndRecoveryPause& request,
                                       const series::LogEntry& /*entry*/) {
  if (is_paused && request.awaited != summary().awaited) return {series::Verdict::kListRequired};
  awaited.clear();
  seal();
  return {std::exchange(is_paused, false) ? series::Verdict::kDone : series::Verdict::kRepeated};
}

}  // namespace ticketd::sim
