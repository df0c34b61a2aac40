#include "tests/sim/series/one_series_model.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace ticketd::sim {

using series::Document;

namespace {

void count_lines(const OneSeriesModel::Period& period, series::Counts& counts) {
  for (const Document& line : period.lines) {
    counts.issued += line.state == series::State::kIssued ? 1 : 0;
    counts.voids += line.state == series::State::kVoid ? 1 : 0;
    counts.lost += line.state == series::State::kLost ? 1 : 0;
  }
}

std::chrono::sys_days day_of(series::Date date) {
  return std::chrono::year(static_cast<int>(date.year())) / std::chrono::month(date.month()) /
         std::chrono::day(date.day());
}

/// Returns the number of days from the time to the date, or to the first day of its month or year.
std::int64_t days_ahead(series::Date date, std::uint64_t time_s) {
  const auto first =
      series::Date::of(date.year(), std::max(date.month(), 1U), std::max(date.day(), 1U));
  return day_of(first).time_since_epoch().count() - static_cast<std::int64_t>(time_s / 86'400);
}

series::Date day_after(series::Date date) {
  const std::chrono::year_month_day next{day_of(date) + std::chrono::days(1)};
  return series::Date::of(static_cast<unsigned>(static_cast<int>(next.year())),
                          static_cast<unsigned>(next.month()), static_cast<unsigned>(next.day()));
}

}  // namespace

bool OneSeriesModel::fits_period(const std::string& period) const {
  if (!restarts()) return period.empty() != has_period(definition);
  return !period.contains('?') && label_of(date_of_label(period), definition.restart) == period;
}

std::uint64_t OneSeriesModel::next(const std::string& period) const {
  return periods.contains(period) ? periods.at(period).next() : definition.start;
}

const Document* OneSeriesModel::document_of(const std::string& reference) const {
  for (const Document& document : early_voids) {
    if (document.reference == reference) return &document;
  }
  for (const auto& [label, period] : periods) {
    for (const Document& document : period.lines) {
      if (document.reference == reference) return &document;
    }
  }
  return nullptr;
}

bool OneSeriesModel::is_in_future(series::Date date, const series::LogEntry& entry) const {
  return date.is_set() &&
         days_ahead(date, entry.wall_clock_s) > (definition.has_ordered_dates ? 2 : 366);
}

bool OneSeriesModel::is_closed(const std::string& period) const {
  if (closed_ || (periods.contains(period) && periods.at(period).closed)) return true;
  return closed_until.is_set() && !period.empty() &&
         period < label_of(day_after(closed_until), definition.restart);
}

bool OneSeriesModel::has_closed() const {
  return closed_ || closed_until.is_set() || waiting_closing ||
         std::ranges::any_of(periods, [this](const auto& each) { return is_closed(each.first); });
}

bool OneSeriesModel::is_nearly_full() const {
  return std::ranges::any_of(watched_periods_,
                             [this](const auto& each) { return is_nearly_full(each); });
}

bool OneSeriesModel::is_nearly_full(const std::string& period) const {
  if (!periods.contains(period) || is_closed(period)) return false;
  const std::uint64_t range = definition.max - definition.start + 1;
  return definition.max + 1 - next(period) <= range / 10;
}

series::Summary OneSeriesModel::summary_with_last_of(const std::string& period) const {
  series::Summary result{.name = name,
                         .definition = definition,
                         .last_period = period,
                         .is_paused = is_paused,
                         .is_paused_by_operator = is_paused_by_operator_,
                         .earlier = earlier,
                         .closed = closed_,
                         .closed_until = waiting_closing ? waiting_closing->until : closed_until};
  for (const auto& [label, each] : periods) count_lines(each, result.counts);
  for (const auto& [label, last] : awaited) result.awaited.push_back(last);
  if (periods.contains(period)) result.last_text = periods.at(period).last().text;
  return result;
}

series::Period OneSeriesModel::shown(const std::string& label) const {
  const Period& period = periods.at(label);
  series::Period result{label, period.next() - 1, period.last().text};
  result.closed = period.closed ? period.closed : closed_;
  count_lines(period, result.counts);
  for (const Document& line : period.lines) {
    result.contents.latest_date = std::max(result.contents.latest_date, line.date);
    if (!line.fingerprint.empty()) result.contents.has_fingerprints = true;
    result.contents.imported += line.is_imported ? 1 : 0;
    result.contents.gaps += line.state == series::State::kGap ? 1 : 0;
  }
  return result;
}

// --- Texts ---------------------------------------------------------------------------------------

std::string OneSeriesModel::text_for(const std::string& period, std::uint64_t number,
                                     series::Date date) const {
  return print({definition.format, period, number, date});
}

std::string OneSeriesModel::print(NumberText values) const {
  if (restarts() && !values.date.is_set()) values.date = date_of_label(values.period);
  return values.print();
}

std::optional<NumberText> OneSeriesModel::read_as(const std::string& format,
                                                  const std::string& text) const {
  std::optional<NumberText> values = NumberText::read(format, text);
  if (values && restarts()) values->period = label_of(values->date, definition.restart);
  return values && fits_period(values->period) ? values : std::nullopt;
}

/// Reads the text in the newest format that can print it.
std::optional<NumberText> OneSeriesModel::meaning_of(const std::string& text) const {
  std::optional<NumberText> values = read_as(definition.format, text);
  for (auto each = earlier.rbegin(); !values && each != earlier.rend(); ++each) {
    values = read_as(each->format, text);
  }
  return values;
}

/// A document has exactly one text. Any other number has a text in each format.
std::optional<Document> OneSeriesModel::document_with(const std::string& text) const {
  for (const auto& [label, period] : periods) {
    const auto line = std::ranges::find(period.lines, text, &Document::text);
    if (line != period.lines.end() && !line->reference.empty()) return *line;
  }
  const std::optional<NumberText> meant = meaning_of(text);
  if (!meant || !periods.contains(meant->period) || meant->number >= next(meant->period)) return {};
  const Period& period = periods.at(meant->period);
  if (meant->number >= period.first) {
    const Document& line = period.lines.at(meant->number - period.first);
    return line.reference.empty() ? std::optional(line) : std::nullopt;
  }
  if (meant->number < definition.start) return {};
  Document before = period.before.value();
  before.number = meant->number;
  before.text = print({period.before_format, meant->period, meant->number});
  return before;
}

// --- Takes and voids -----------------------------------------------------------------------------

std::optional<series::Outcome> OneSeriesModel::decided(const series::Take& take) const {
  using enum series::Verdict;
  if (restarts() ? !take.period.empty() : !fits_period(take.period))
    return series::Outcome{kInvalidPeriod};
  const Document* known = document_of(take.reference);
  if (known == nullptr) return std::nullopt;
  const bool is_dated = take.date.is_set();
  const bool is_same_period =
      restarts() ? !is_dated || known->period == label_of(take.date, definition.restart)
                 : known->period == take.period;
  series::Outcome outcome{.verdict = kRepeated, .documents = {*known}};
  if (!is_same_period) outcome.verdict = kOtherDocument;
  if (known->state == series::State::kVoid) outcome.verdict = kVoid;
  if (differs_from(known->fingerprint, take.fingerprint)) outcome.verdict = kOtherDocument;
  if (is_dated && differs_from(known->date, take.date)) outcome.verdict = kOtherDocument;
  return outcome;
}

series::Outcome OneSeriesModel::change(const series::Take& take, const series::LogEntry& entry) {
  using enum series::Verdict;
  const bool is_ordered = definition.has_ordered_dates;
  if (!take.date.is_set() && (is_ordered || has_date(definition))) return {kDateMissing};
  if (prints(definition, "{yy}") && take.date.year() / 100 != 20) return {kInvalidRequest};
  if (is_in_future(take.date, entry)) return {kDateInFuture};
  const std::string label = restarts() ? label_of(take.date, definition.restart) : take.period;
  if (is_closed(take.date) && !closed_) return {kDateClosed};
  if (is_closed(label)) return {why_closed()};
  if (!issues_numbers()) return {kPaused};
  if (!take.highest.empty() && !has_reached(take.highest)) return {kRegisterBehind};
  if (const auto verdict = judge_label(label, entry); verdict != kDone) return {verdict};
  if (entry.version >= 3 && is_before_migration(label, entry)) return {kPeriodBeforeMigration};
  if (is_ordered && periods.contains(label) && take.date < shown(label).contents.latest_date) {
    return {kDateOutOfOrder};
  }
  const std::uint64_t number = next(label);
  if (number > definition.max) return {kMaxReached};
  const Document line{.reference = take.reference,
                      .period = label,
                      .number = number,
                      .text = text_for(label, number, take.date),
                      .recorded = {entry.wall_clock_s, take.user},
                      .date = take.date,
                      .fingerprint = take.fingerprint};
  recall_migrations(entry);
  append(line, entry, true);
  return {.documents = {line}};
}

bool OneSeriesModel::has_reached(const std::string& text) const {
  const std::optional<NumberText> meant = meaning_of(text);
  return meant && meant->number < next(meant->period);
}

/// Returns kDone unless the label would begin a period by mistake. The only combining character
/// that the model knows is the acute accent.
series::Verdict OneSeriesModel::judge_label(const std::string& label,
                                            const series::LogEntry& entry) const {
  using enum series::Verdict;
  if (entry.version < 3 || is_paused || periods.contains(label)) return kDone;
  if (label.contains("e\u0301")) return kInvalidPeriod;
  return restarts() && days_ahead(date_of_label(label), entry.wall_clock_s) > 366 ? kDateInFuture
                                                                                  : kDone;
}

void OneSeriesModel::note_printed(const std::string& text) {
  if (is_format_unused_ && read_as(definition.format, text)) is_format_unused_ = false;
}

/// Requires that the line has the next number of its period.
void OneSeriesModel::append(const Document& line, const series::LogEntry& entry, bool is_take) {
  note_restart(line.period);
  periods.try_emplace(line.period, Period{*line.number}).first->second.lines.push_back(line);
  note_last(line.period, entry, is_take);
  note_line(line, entry);
  note_printed(line.text);
}

/// Call this before a period gets a number. Once the counter has restarted, it no longer matters
/// how full the earlier periods are.
void OneSeriesModel::note_restart(const std::string& label) {
  if (!restarts() || periods.contains(label)) return;
  watched_periods_.erase(watched_periods_.begin(), watched_periods_.lower_bound(label));
}

/// Call this after the last number of a period has changed.
void OneSeriesModel::note_last(const std::string& label, const series::LogEntry& entry,
                               bool is_take) {
  if (is_take || label >= last_period_) last_period_ = label;
  highest_ = std::max(highest_.value_or(0), next(label) - 1);
  watched_periods_.erase(label);
  if (entry.version >= 2 && is_nearly_full(label)) watched_periods_.insert(label);
}

std::optional<series::Outcome> OneSeriesModel::decided(const series::Void& request) const {
  const Document* known = document_of(request.reference);
  if (known == nullptr) return std::nullopt;
  if (differs_from(known->fingerprint, request.fingerprint)) {
    return series::Outcome{.verdict = series::Verdict::kOtherDocument, .documents = {*known}};
  }
  if (known->state != series::State::kVoid) return std::nullopt;
  return series::Outcome{.verdict = series::Verdict::kRepeated, .documents = {*known}};
}

series::Outcome OneSeriesModel::change(const series::Void& request, const series::LogEntry& entry) {
  using enum series::Verdict;
  const series::Stamp stamp{entry.wall_clock_s, request.user};
  const Document* known = document_of(request.reference);
  if (known != nullptr) {
    if (is_closed(known->period)) return {why_closed()};
    if (is_closed(known->date)) return {kDateClosed};
    if (entry.version >= 3 && is_paused) return {kPaused};
  } else {
    if (entry.version >= 2 && is_text_of_number(request.reference)) return {kNumberAsReference};
    if (is_paused) return {kPaused};
    early_voids.push_back({.reference = request.reference, .recorded = stamp});
  }
  Document& voided =
      known != nullptr ? periods.at(known->period).at(known->number.value()) : early_voids.back();
  voided.state = series::State::kVoid;
  voided.reason = request.reason;
  voided.voided = stamp;
  if (request.generation == 0) is_import_final = true;
  return {.documents = {voided}};
}

/// Returns true if a period has reached a number with this text. Mere digits do not count, because
/// a reference may look like that.
bool OneSeriesModel::is_text_of_number(const std::string& text) const {
  if (text.find_first_not_of("0123456789") == std::string::npos) return false;
  const std::optional<NumberText> meant = meaning_of(text);
  return meant && periods.contains(meant->period) && meant->number < next(meant->period);
}

std::optional<series::Outcome> OneSeriesModel::decided(const series::VoidNumber& request) const {
  const std::optional<Document> known = document_with(request.text);
  if (!known || known->state != series::State::kVoid) return std::nullopt;
  return series::Outcome{.verdict = series::Verdict::kRepeated, .documents = {*known}};
}

series::Outcome OneSeriesModel::change(const series::VoidNumber& request,
                                       const series::LogEntry& entry) {
  using enum series::Verdict;
  const std::optional<Document> known = document_with(request.text);
  if (!known) return {is_paused ? kPaused : kNoNumber};
  if (known->reference.empty()) return {kNoDocument};
  return change(series::Void{name, known->reference, request.reason, request.user}, entry);
}

// --- Reads ---------------------------------------------------------------------------------------

series::Outcome OneSeriesModel::read(const series::Find& find) const {
  series::Outcome outcome{.series = {summary()}};
  for (const std::string& reference : find.references) {
    if (const Document* known = document_of(reference)) outcome.documents.push_back(*known);
  }
  return outcome;
}

series::Outcome OneSeriesModel::read(const series::FindNumber& find) const {
  series::Outcome outcome{.series = {summary()}};
  if (const auto known = document_with(find.text)) outcome.documents = {*known};
  return outcome;
}

series::Outcome OneSeriesModel::read(const series::Numbers& request) const {
  series::Outcome outcome{.series = {summary()}};
  if (!fits_period(request.period)) outcome.verdict = series::Verdict::kInvalidPeriod;
  if (!periods.contains(request.period)) return outcome;
  const series::Period about = shown(request.period);
  if (about.contents != series::Contents{}) outcome.periods = {about};
  const auto add = [&](const Document& line) {
    if (line.number < request.from) return;
    add_to_page(line, request.limit, outcome.documents, outcome.more);
  };
  const Period& period = periods.at(request.period);
  if (period.before) add(*period.before);
  for (const Document& line : period.lines) add(line);
  return outcome;
}

series::Outcome OneSeriesModel::read(const series::Show& show) const {
  series::Outcome outcome{.series = {summary()}};
  for (const auto& [label, period] : periods) {
    if (!show.after.empty() && label <= show.after) continue;
    add_to_page(shown(label), show.limit, outcome.periods, outcome.more);
  }
  return outcome;
}

series::Outcome OneSeriesModel::read(const series::ShowPause& /*show*/) const {
  return {.series = {summary()}, .paused_s = paused_s};
}

}  // namespace ticketd::sim
