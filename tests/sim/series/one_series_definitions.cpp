// The part of OneSeriesModel that declares a series, and gives it new formats.
#include <algorithm>

#include "tests/sim/series/one_series_model.h"

namespace ticketd::sim {

using series::Document;
using series::Restart;

namespace {

/// Returns true if the format tells apart the periods that the restart makes.
bool shows_restart(const series::Definition& definition) {
  const Restart restart = definition.restart;
  return (restart < Restart::kYearly || (has_year(definition) && !has_period(definition))) &&
         (restart < Restart::kMonthly || prints(definition, "{month}")) &&
         (restart < Restart::kDaily || prints(definition, "{day}"));
}

bool prints_only_year(const series::Definition& definition) {
  return has_year(definition) && !has_month_or_day(definition) && !has_period(definition);
}

series::Definition wanted_by(const series::Declare& request, const series::Definition& old) {
  series::Definition wanted = request.definition;
  if (request.omitted.format) wanted.format = old.format;
  if (request.omitted.start) wanted.start = old.start;
  if (request.omitted.max) wanted.max = old.max;
  if (!request.names_dates) wanted.has_ordered_dates = old.has_ordered_dates;
  if (request.names_restart) return wanted;
  wanted.restart = prints_only_year(wanted) ? Restart::kYearly : Restart::kNever;
  if (wanted.format == old.format) wanted.restart = old.restart;
  return wanted;
}

}  // namespace

series::Outcome OneSeriesModel::create(const series::Declare& request) {
  definition = wanted_by(request, {});
  if (!shows_restart(definition)) return {series::Verdict::kInvalidRequest};
  if (!request.may_take) return {series::Verdict::kForbidden};
  return {.series = {summary()}};
}

std::optional<series::Outcome> OneSeriesModel::decided(const series::Declare& request) const {
  const auto is_declared = [&request](const auto& old) { return wanted_by(request, old) == old; };
  const bool only_raises_max =
      request.omitted.format && wanted_by(request, definition).max > definition.max;
  const bool was_declared = !only_raises_max && std::ranges::any_of(earlier, is_declared);
  if (!is_declared(definition) && !was_declared) return std::nullopt;
  return series::Outcome{.verdict = series::Verdict::kRepeated, .series = {summary()}};
}

/// Returns kDone if the request may replace the definition.
series::Verdict OneSeriesModel::judge(const series::Declare& request) const {
  using enum series::Verdict;
  const series::Definition wanted = wanted_by(request, definition);
  if (!shows_restart(wanted)) return kInvalidRequest;
  series::Definition raised = definition;
  raised.max = wanted.max;
  const bool only_raises_max =
      wanted == raised && wanted.max > definition.max && wanted.max != series::kNumberMax;
  const bool is_fixed = has_issued() || has_closed() || !earlier.empty();
  if (only_raises_max && (is_fixed || !request.may_take)) {
    return request.may_advance ? kDone : kForbidden;
  }
  if (is_fixed || !request.is_explicit) return kOtherDefinition;
  if (highest_) {
    if (wanted.start != definition.start || wanted.max < *highest_) return kOtherDefinition;
    if (has_period(wanted) != has_period(definition)) return kOtherDefinition;
    if (wanted.restart != definition.restart) return kOtherDefinition;
  }
  return request.may_take ? kDone : kForbidden;
}

series::Outcome OneSeriesModel::change(const series::Declare& request,
                                       const series::LogEntry& entry) {
  if (const auto verdict = judge(request); verdict != series::Verdict::kDone) return {verdict};
  const series::Definition wanted = wanted_by(request, definition);
  if (wanted.format == definition.format) return define(wanted, entry);
  // The series has issued nothing, so its lines are gaps.
  for (auto& [label, period] : periods) {
    if (period.before) set_before(label, period.first, wanted.format, period.before->recorded);
    for (Document& gap : period.lines) gap.text = print({wanted.format, label, gap.number.value()});
  }
  return define(wanted, entry);
}

series::Outcome OneSeriesModel::define(const series::Definition& wanted,
                                       const series::LogEntry& entry) {
  if (wanted.restart != definition.restart) {
    empty_periods_.clear();
    migrations_.reset();
  }
  definition = wanted;
  if (entry.version >= 2 && is_nearly_full(last_period_)) watched_periods_.insert(last_period_);
  std::erase_if(watched_periods_, [this](const auto& each) { return !is_nearly_full(each); });
  return {.series = {summary()}};
}

std::optional<series::Outcome> OneSeriesModel::decided(const series::Reformat& request) const {
  const bool is_same = request.format == definition.format &&
                       request.max.value_or(definition.max) == definition.max &&
                       request.restart.value_or(definition.restart) == definition.restart;
  if (!is_same) return std::nullopt;
  return series::Outcome{.verdict = series::Verdict::kRepeated, .series = {summary()}};
}

bool OneSeriesModel::may_refuse(const series::Reformat& request) const {
  const auto is_harmless = [&request](const series::Definition& old) {
    return is_harmless_change(old.format, request.format);
  };
  return highest_ && !((is_format_unused_ || is_harmless(definition)) &&
                       std::ranges::all_of(earlier, is_harmless));
}

bool OneSeriesModel::may_drop_format(const series::Reformat& request) const {
  return highest_ && is_format_unused_ && !is_harmless_change(definition.format, request.format);
}

series::Outcome OneSeriesModel::change(const series::Reformat& request,
                                       const series::LogEntry& entry, bool drops_format) {
  series::Definition wanted = definition;
  wanted.format = request.format;
  wanted.max = request.max.value_or(wanted.max);
  const bool keeps_periods = has_period(wanted) == has_period(definition) &&
                             shows_restart(wanted) &&
                             (request.restart ? request.restart == definition.restart
                                              : has_date(definition) || !prints_only_year(wanted));
  if (closed_) return {why_closed()};
  if (!keeps_periods || wanted.max < wanted.start || wanted.max < highest_ ||
      earlier.size() == series::kReformatsMax || would_print_again(wanted.format)) {
    return {series::Verdict::kUnfitFormat};
  }
  if (!drops_format) earlier.push_back(definition);
  is_format_unused_ = entry.version >= 3;
  return define(wanted, entry);
}

/// Returns true if the format can print the text of an existing number for another one.
bool OneSeriesModel::would_print_again(const std::string& format) const {
  for (const auto& [label, period] : periods) {
    for (std::uint64_t number = std::min(definition.start, period.first); number < period.next();
         ++number) {
      const std::optional<NumberText> other =
          read_as(format, number < period.first ? print({period.before_format, label, number})
                                                : period.lines[number - period.first].text);
      if (other && (other->period != label || other->number != number)) return true;
    }
  }
  return false;
}

}  // namespace ticketd::sim
