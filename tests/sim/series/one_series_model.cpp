#include "tests/sim/series/one_series_model.h"

#include <algorithm>
#include <string_view>
#include <utility>

namespace ticketd::sim {

using series::Document;

namespace {

bool has_period(const series::Definition& definition) {
  return definition.format.find("{period}") != std::string::npos;
}

/// `Owner` is OneSeriesModel, with or without const.
template <class Owner>
auto document_of(Owner& one, const std::string& reference) -> decltype(one.early_voids.data()) {
  for (auto& document : one.early_voids) {
    if (document.reference == reference) return &document;
  }
  for (auto& [label, period] : one.periods) {
    for (auto& document : period.lines) {
      if (document.reference == reference) return &document;
    }
  }
  return nullptr;
}

void count_lines(const OneSeriesModel::Period& period, series::Counts& counts) {
  for (const Document& line : period.lines) {
    counts.issued += line.state == series::State::kIssued ? 1 : 0;
    counts.voids += line.state == series::State::kVoid ? 1 : 0;
    counts.lost += line.state == series::State::kLost ? 1 : 0;
  }
}

}  // namespace

bool OneSeriesModel::fits_period(const std::string& period) const {
  return period.empty() != has_period(definition);
}

std::uint64_t OneSeriesModel::next(const std::string& period) const {
  return periods.contains(period) ? periods.at(period).next() : definition.start;
}

std::string OneSeriesModel::text_for(const std::string& period, std::uint64_t number) const {
  std::string text = definition.format;
  const auto fill = [&text](std::string_view field, const std::string& value) {
    const std::size_t at = text.find(field);
    if (at != std::string::npos) text.replace(at, field.size(), value);
  };
  fill("{period}", period);
  fill("{number}", std::to_string(number));
  return text;
}

series::Summary OneSeriesModel::summary_with_last_of(const std::string& period) const {
  series::Summary result{
      .name = name, .definition = definition, .last_period = period, .is_paused = is_paused};
  for (const auto& [label, each] : periods) count_lines(each, result.counts);
  if (periods.contains(period)) result.last_text = periods.at(period).last().text;
  return result;
}

// --- Declarations --------------------------------------------------------------------------------

series::Definition OneSeriesModel::wanted_by(const series::Declare& request) const {
  series::Definition wanted = request.definition;
  if (request.omitted.format) wanted.format = definition.format;
  if (request.omitted.start) wanted.start = definition.start;
  if (request.omitted.max) wanted.max = definition.max;
  return wanted;
}

std::optional<series::Outcome> OneSeriesModel::decided(const series::Declare& request) const {
  if (definition != wanted_by(request)) return std::nullopt;
  return series::Outcome{.verdict = series::Verdict::kRepeated, .series = {summary()}};
}

/// Returns kDone if the request may replace the definition.
series::Verdict OneSeriesModel::judge(const series::Declare& request) const {
  using enum series::Verdict;
  const series::Definition wanted = wanted_by(request);
  const bool only_raises_max =
      wanted.max > definition.max && wanted.max != series::kNumberMax &&
      wanted == series::Definition{definition.format, definition.start, wanted.max};
  if (only_raises_max && (has_issued() || !request.may_take)) {
    return request.may_advance ? kDone : kForbidden;
  }
  if (has_issued() || !request.is_explicit) return kConflict;
  if (highest_before_) {
    if (wanted.start != definition.start || wanted.max < *highest_before_) return kConflict;
    if (has_period(wanted) != has_period(definition)) return kConflict;
  }
  return request.may_take ? kDone : kForbidden;
}

series::Outcome OneSeriesModel::change(const series::Declare& request,
                                       const series::Batch& /*entry*/) {
  if (const auto verdict = judge(request); verdict != series::Verdict::kDone) return {verdict};
  definition = wanted_by(request);
  for (auto& [label, period] : periods) {
    if (period.before) period.before->text = text_for(label, period.first - 1);
  }
  return {.series = {summary()}};
}

// --- Takes and voids -----------------------------------------------------------------------------

std::optional<series::Outcome> OneSeriesModel::decided(const series::Take& take) const {
  using enum series::Verdict;
  if (!fits_period(take.period)) return series::Outcome{kUnfit};
  const Document* known = document_of(*this, take.reference);
  if (known == nullptr) return std::nullopt;
  series::Outcome outcome{.verdict = kRepeated, .documents = {*known}};
  if (known->period != take.period) outcome.verdict = kOtherDocument;
  if (known->state == series::State::kVoid) outcome.verdict = kVoid;
  return outcome;
}

series::Outcome OneSeriesModel::change(const series::Take& take, const series::Batch& entry) {
  if (is_paused) return {series::Verdict::kPaused};
  const std::uint64_t number = next(take.period);
  if (number > definition.max) return {series::Verdict::kConflict};
  const Document line{.reference = take.reference,
                      .period = take.period,
                      .number = number,
                      .text = text_for(take.period, number),
                      .recorded = {entry.wall_clock_s, take.user}};
  append(line);
  return {.documents = {line}};
}

/// Requires that the line has the next number of its period.
void OneSeriesModel::append(const Document& line) {
  periods.try_emplace(line.period, Period{*line.number}).first->second.lines.push_back(line);
  if (!line.is_recovered || line.period > last_period_) last_period_ = line.period;
}

std::optional<series::Outcome> OneSeriesModel::decided(const series::Void& request) const {
  const Document* known = document_of(*this, request.reference);
  if (known == nullptr || known->state != series::State::kVoid) return std::nullopt;
  return series::Outcome{.verdict = series::Verdict::kRepeated, .documents = {*known}};
}

series::Outcome OneSeriesModel::change(const series::Void& request, const series::Batch& entry) {
  using enum series::Verdict;
  const series::Stamp stamp{entry.wall_clock_s, request.user};
  Document* known = document_of(*this, request.reference);
  if (known == nullptr) {
    if (entry.version >= 2 && is_text_of_number(request.reference)) return {kConflict};
    if (is_paused) return {kPaused};
    known = &early_voids.emplace_back(Document{.reference = request.reference, .recorded = stamp});
  }
  known->state = series::State::kVoid;
  known->reason = request.reason;
  known->voided = stamp;
  return {.documents = {*known}};
}

/// Returns true if a period has reached a number with this text. Mere digits do not count, because
/// a reference may look like that.
bool OneSeriesModel::is_text_of_number(const std::string& text) const {
  if (text.find_first_not_of("0123456789") == std::string::npos) return false;
  for (const auto& [label, period] : periods) {
    for (std::uint64_t number = 0; number < period.next(); ++number) {
      if (text_for(label, number) == text) return true;
    }
  }
  return false;
}

// --- Another system's numbers --------------------------------------------------------------------

/// `instead_of` is set for a Correct, which may also go back.
series::Outcome OneSeriesModel::change(const series::Continue& request, const series::Batch& entry,
                                       std::optional<std::uint64_t> instead_of) {
  using enum series::Verdict;
  const std::string& label = request.period;
  const Period old = periods.contains(label) ? periods.at(label) : Period{definition.start};
  const auto confirm = [&](series::Verdict verdict) {
    return series::Outcome{.verdict = verdict, .series = {summary_with_last_of(label)}};
  };
  const std::uint64_t first = request.last + 1;
  if (first == old.first) return confirm(kRepeated);
  if (!old.lines.empty() || request.last > definition.max) return {kConflict};
  if (instead_of && (!old.before || old.before->number != instead_of)) return {kConflict};
  if (first < (instead_of ? definition.start : old.first)) return {kConflict};

  if (!has_period(definition)) highest_before_.reset();
  if (first == definition.start) {
    periods.erase(label);
    if (last_period_ == label) last_period_.clear();
    return confirm(kDone);
  }
  periods[label] = {first, Document{.state = series::State::kBefore,
                                    .period = label,
                                    .number = request.last,
                                    .text = text_for(label, request.last),
                                    .recorded = {entry.wall_clock_s, request.user}}};
  last_period_ = std::max(last_period_, label);
  highest_before_ = std::max(highest_before_.value_or(0), request.last);
  return confirm(kDone);
}

series::Outcome OneSeriesModel::change(const series::Correct& request, const series::Batch& entry) {
  const series::Continue continuation{request.series, request.period, request.last, request.user};
  return change(continuation, entry, request.instead_of);
}

// --- After a recovery ----------------------------------------------------------------------------

series::Outcome OneSeriesModel::change(const series::Add& request, const series::Batch& entry) {
  OneSeriesModel changed = *this;
  for (const auto& [number, reference] : request.numbers) {
    const Document line{.state = reference.empty() ? series::State::kLost : series::State::kIssued,
                        .reference = reference,
                        .period = request.period,
                        .number = number,
                        .text = text_for(request.period, number),
                        .recorded = {entry.wall_clock_s, request.user},
                        .is_recovered = true};
    if (!changed.add_recovered(line)) return {series::Verdict::kConflict};
  }
  *this = std::move(changed);
  return {};
}

/// Returns false if the line contradicts the register, or would leave a hole.
bool OneSeriesModel::add_recovered(const Document& line) {
  const bool is_lost = line.state == series::State::kLost;
  if (const Document* known = is_lost ? nullptr : document_of(*this, line.reference)) {
    return known->number == line.number && known->period == line.period;
  }
  if (line.number == next(line.period) && line.number <= definition.max) {
    append(line);
    return true;
  }
  if (!periods.contains(line.period)) return false;
  std::vector<Document>& lines = periods.at(line.period).lines;
  const auto old = std::ranges::find(lines, line.number, &Document::number);
  if (old == lines.end()) return false;
  if (is_lost) return true;
  if (old->state != series::State::kLost) return false;
  *old = line;
  return true;
}

series::Outcome OneSeriesModel::change(const series::Resume& /*request*/,
                                       const series::Batch& /*entry*/) {
  return {std::exchange(is_paused, false) ? series::Verdict::kDone : series::Verdict::kRepeated};
}

// --- Reads ---------------------------------------------------------------------------------------

series::Outcome OneSeriesModel::read(const series::Find& find) const {
  series::Outcome outcome{.series = {summary()}};
  for (const std::string& reference : find.references) {
    if (const Document* known = document_of(*this, reference)) outcome.documents.push_back(*known);
  }
  return outcome;
}

series::Outcome OneSeriesModel::read(const series::Numbers& request) const {
  series::Outcome outcome{.series = {summary()}};
  if (!fits_period(request.period)) outcome.verdict = series::Verdict::kUnfit;
  if (!periods.contains(request.period)) return outcome;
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
    series::Period shown{label, period.next() - 1, period.last().text};
    count_lines(period, shown.counts);
    add_to_page(shown, show.limit, outcome.periods, outcome.more);
  }
  return outcome;
}

series::Outcome OneSeriesModel::read(const series::ShowPause& /*show*/) const {
  return {.series = {summary()}, .paused_s = paused_s};
}

}  // namespace ticketd::sim
