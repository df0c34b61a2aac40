#include "services/series/numbering/numbering.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/text/ascii.h"
#include "base/text/format.h"
#include "services/series/text/words.h"

namespace ticketd::series {

namespace {

/// With ordered dates, a typing error would block the period until that date. Two days allow for
/// every time zone.
constexpr std::uint64_t kDaysAheadMax = 366;
constexpr std::uint64_t kOrderedDaysAheadMax = 2;

/// Reads a label such as 2026-03. Returns an unset date for any other label.
Date date_of(std::string_view period) {
  constexpr std::string_view kNewYear = "0000-01-01";
  const std::size_t known = std::min(period.size(), kNewYear.size());
  const Result<Date> first_day = Date::parse(std::string(period).append(kNewYear.substr(known)));
  if (!first_day) return {};
  return Date::of(first_day->year(), known > 4 ? first_day->month() : 0,
                  known > 7 ? first_day->day() : 0);
}

}  // namespace

Numbering::Numbering(Definition definition, std::span<const Definition> earlier)
    : definition_(std::move(definition)) {
  formats_.reserve(earlier.size() + 1);
  for (const Definition& each : earlier) formats_.push_back(Format::parse(each.format).value());
  formats_.push_back(Format::parse(definition_.format).value());
}

bool Numbering::is_period(std::string_view label) const {
  if (!restarts()) return label.empty() != format().has_period();
  return !label.contains('?') && period_of(date_of(label), definition_.restart) == label;
}

bool Numbering::ends_by(std::string_view period, Date day) const {
  return day.is_set() && restarts() && !period.empty() &&
         period < period_of(day.next_day(), definition_.restart);
}

std::string Numbering::text(std::string_view period, std::uint64_t number, Imprint imprint) const {
  const bool needs_period = restarts() && !imprint.date.is_complete();
  return formats_.at(imprint.format)
      .text(period, number,
            needs_period ? imprint.date.completed_by(date_of(period)) : imprint.date);
}

std::optional<PrintedNumber> Numbering::read(std::string_view text) const {
  for (std::size_t index = formats_.size(); index-- > 0;) {
    std::optional<Format::Values> values = formats_[index].read(text);
    if (!values) continue;
    if (restarts()) values->period = period_of(values->date, definition_.restart);
    if (restarts() && values->period.contains('?')) continue;
    return PrintedNumber{{std::move(values->period), values->number}, {values->date, index}};
  }
  return std::nullopt;
}

[[gnu::flatten]] const Place* Numbering::place_of(std::string_view text) const {
  auto& [beginning, further_digits, lowest, place] = recent_;
  if (text.size() == beginning.size() + further_digits && text.starts_with(beginning)) {
    const auto rest = whole_number(text.substr(beginning.size()));
    place.number = lowest + rest.value_or(0);
    if (rest && place.number <= kNumberMax) return &place;
  }
  std::optional<PrintedNumber> printed = read(text);
  if (!printed) return nullptr;
  place = std::move(printed->place);
  // A newer format could give the next text another meaning.
  const bool ends_with_number = printed->imprint.format == current_format() &&
                                format().pieces().back().part == Format::Part::kNumber;
  further_digits =
      ends_with_number ? std::max(format().width(), std::to_string(place.number).size()) - 1 : 0;
  beginning = text.substr(0, text.size() - further_digits);
  lowest = place.number - whole_number(text.substr(beginning.size())).value_or(0);
  return &place;
}

std::vector<std::string> texts_of(const Outcome& outcome) {
  const Numbering numbering(outcome.series.at(0).definition, outcome.series[0].earlier);
  std::vector<std::string> texts;
  if (!outcome.runs.empty()) texts.reserve(outcome.runs.front().count);
  for (const NumberRun& run : outcome.runs) {
    const CounterPosition counter(numbering.formats().at(run.format));
    const std::size_t after =
        counter.bytes_after + (counter.precedes_period ? run.period.size() : 0);
    for (std::uint64_t number = run.first; number < run.first + run.count; ++number) {
      if (number == run.first || number % 10 == 0) {
        texts.push_back(numbering.text(run.period, number, {run.date, run.format}));
      } else {  // only the last digit changes
        std::string& text = texts.emplace_back(texts.back());
        ++text[text.size() - after - 1];
      }
    }
  }
  return texts;
}

bool has_valid_formats(const Definition& definition, std::span<const Definition> earlier) {
  const auto is_valid = [](const Definition& each) { return Format::parse(each.format).ok(); };
  return is_valid(definition) && std::ranges::all_of(earlier, is_valid);
}

[[gnu::flatten]] std::string period_of(Date date, Restart restart) {
  constexpr std::array<std::size_t, 4> kLengths{0, 4, 7, 10};
  return date.text().substr(0, kLengths.at(static_cast<std::size_t>(restart)));
}

Date first_day_of(std::string_view period) {
  return date_of(period).completed_by(Date::of(0, 1, 1));
}

std::string period_after(std::string_view period, Restart restart) {
  return period_of(date_of(period).completed_by(Date::of(0, 12, 31)).next_day(), restart);
}

Restart default_restart(const Format& format) {
  const bool has_only_year = format.has_year() && !format.has_month_or_day();
  return has_only_year && !format.has_period() ? Restart::kYearly : Restart::kNever;
}

Status check_restart(const Format& format, Restart restart) {
  if (restart == Restart::kNever) return {};
  if (format.has_period()) return Error{std::string(kPeriodExcludesRestart)};
  const char* missing = !format.has_year() ? "{year} or {yy}"
                        : restart >= Restart::kMonthly && !format.has(Format::Part::kMonth)
                            ? "{month}"
                        : restart == Restart::kDaily && !format.has(Format::Part::kDay) ? "{day}"
                                                                                        : nullptr;
  if (missing == nullptr) return {};
  return Error{
      formatted("two numbers could print alike in this format: with restart {}, it needs {}",
                word_for(restart), missing)};
}

Status check_not_future(const Definition& definition, Date date, std::uint64_t now_s) {
  const bool is_ordered = definition.has_ordered_dates;
  if (date <= Date::at(now_s + 86'400 * (is_ordered ? kOrderedDaysAheadMax : kDaysAheadMax)))
    return {};
  return Error{
      formatted("the date {} is more than {} after the leader's date, {}: correct the date, or the "
                "leader's clock",
                date.text(), is_ordered ? "two days" : "a year", Date::at(now_s).text())};
}

Status check_not_future(const Definition& definition, const std::string& period,
                        std::uint64_t now_s) {
  const Restart restart = definition.restart;
  const Date latest = Date::at(now_s + 86'400 * kDaysAheadMax);
  if (restart == Restart::kNever || period <= period_of(latest, restart)) return {};
  return Error{
      formatted("the period {} begins more than a year after the leader's date, {}: correct the "
                "period, or the leader's clock",
                period, Date::at(now_s).text())};
}

Definition applied_to(const Definition& current, const Declare& declare) {
  Definition wanted = declare.definition;
  if (declare.omitted.format) wanted.format = current.format;
  if (declare.omitted.start) wanted.start = current.start;
  if (declare.omitted.max) wanted.max = current.max;
  if (!declare.names_dates) wanted.has_ordered_dates = current.has_ordered_dates;
  if (!declare.names_restart) {
    wanted.restart = wanted.format == current.format
                         ? current.restart
                         : default_restart(Format::parse(wanted.format).value());
  }
  return wanted;
}

bool is_nearly_full(const Definition& definition, std::uint64_t last) {
  return definition.max != kNumberMax &&
         last + (definition.max - definition.start + 1) / 10 >= definition.max;
}

}  // namespace ticketd::series
