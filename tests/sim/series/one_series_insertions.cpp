// The part of OneSeriesModel that adds numbers without a take.
#include <algorithm>
#include <utility>

#include "tests/sim/series/one_series_model.h"

namespace ticketd::sim {

using series::Document;

namespace {

bool is_part_of(series::Date shown, series::Date date) {
  return !differs_from(shown.year(), date.year()) && !differs_from(shown.month(), date.month()) &&
         !differs_from(shown.day(), date.day());
}

/// A restored line may have other times, users and reasons than the document in the register.
bool contradicts(const Document& restored, const Document& known) {
  return restored.reference != known.reference || restored.text != known.text ||
         differs_from(known.date, restored.date) ||
         differs_from(known.fingerprint, restored.fingerprint) ||
         (known.state == series::State::kVoid && restored.state != series::State::kVoid);
}

}  // namespace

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
  if (is_closed(label)) return {why_closed()};
  if (!old.lines.empty()) return {kPeriodInUse};
  const bool has_short_year = definition.format.find("{yy}") != std::string::npos;
  if (restarts() && has_short_year && (label < "2000" || label >= "2100")) return {kInvalidPeriod};
  if (request.last > definition.max) return {kWrongLastNumber};
  if (instead_of && (!old.before || old.before->number != instead_of)) return {kWrongLastNumber};
  if (first < (instead_of ? definition.start : old.first)) return {kWrongLastNumber};

  if (label.empty()) highest_.reset();
  if (first == definition.start) {
    periods.erase(label);
    if (last_period_ == label) last_period_.clear();
    return confirm(kDone);
  }
  note_restart(label);
  set_before(label, first, definition.format, {entry.wall_clock_s, request.user});
  note_last(label, entry, false);
  return confirm(kDone);
}

series::Outcome OneSeriesModel::change(const series::Correct& request, const series::Batch& entry) {
  const series::Continue continuation{request.series, request.period, request.last, request.user};
  return change(continuation, entry, request.instead_of);
}

/// Lets the lines of the period begin with `first`.
void OneSeriesModel::set_before(const std::string& label, std::uint64_t first,
                                const std::string& format, const series::Stamp& stamp) {
  Period& period = periods[label];
  period.first = first;
  period.before_format = format;
  period.before = Document{.state = series::State::kBefore,
                           .period = label,
                           .number = first - 1,
                           .text = print({format, label, first - 1}),
                           .recorded = stamp};
  if (first == definition.start) period.before.reset();
}

// --- Lists, imports and restored registers -------------------------------------------------------

series::Outcome OneSeriesModel::change(const series::LegacyInsert& request,
                                       const series::Batch& entry) {
  std::vector<Document> lines;
  lines.reserve(request.numbers.size());
  for (const auto& [number, reference] : request.numbers) {
    lines.push_back({.state = reference.empty() ? series::State::kLost : series::State::kIssued,
                     .reference = reference,
                     .period = request.period,
                     .number = number,
                     .text = text_for(request.period, number),
                     .recorded = {entry.wall_clock_s, request.user},
                     .is_recovered = true});
  }
  return add_lines(lines, series::Source::kList, entry);
}

series::Outcome OneSeriesModel::change(const series::Insert& request, const series::Batch& entry) {
  using enum series::Verdict;
  const std::string& label = request.period;
  if (request.source == series::Source::kRegister && !is_paused) return {kConflict};
  std::vector<Document> lines = request.documents;
  for (Document& line : lines) {
    const std::optional<NumberText> meant = meaning_of(line.text);
    if (!meant || meant->period != label || meant->number != line.number) return {kConflict};
    if (line.date.is_set() && !is_part_of(meant->date, line.date)) return {kConflict};
    if (is_in_future(line.date, entry)) return {kDateInFuture};
    if (line.state == series::State::kBefore) {
      const bool is_known = periods.contains(label) && periods.at(label).before &&
                            periods.at(label).first == meant->number + 1;
      if (is_closed(label)) return {why_closed()};
      if (!is_known) return {kConflict};
      set_before(label, meant->number + 1, meant->format, line.recorded);
      return {};
    }
    line.period = label;
    if (meant->date.is_complete()) line.date = meant->date;
    if (request.source != series::Source::kRegister) {
      line.recorded = {entry.wall_clock_s, request.user};
      if (line.state == series::State::kVoid) line.voided = line.recorded;
      line.is_recovered = request.source == series::Source::kList;
      line.is_imported = request.source == series::Source::kImport;
    }
    if (line.reference.empty()) line.is_imported = false;
  }
  return add_lines(lines, request.source, entry);
}

/// Adds all lines or none. Requires that there is one, and that they have the same period.
series::Outcome OneSeriesModel::add_lines(const std::vector<Document>& lines, series::Source source,
                                          const series::Batch& entry) {
  const std::string& label = lines.front().period;
  const std::uint64_t first = lines.front().number.value();
  OneSeriesModel changed = *this;
  if (source != series::Source::kList && periods.contains(label) && first >= definition.start &&
      first < periods.at(label).first) {
    // The other system's numbers from `first` on get lines, all of which must be replaced.
    const Period& old = periods.at(label);
    std::vector<Document>& longer = changed.periods.at(label).lines;
    longer.insert(longer.begin(), old.first - first, Document{series::State::kBefore});
    changed.set_before(label, first, old.before_format, old.before.value().recorded);
  }
  for (const Document& line : lines) {
    const series::Verdict verdict = changed.add_line(line, source, entry);
    if (verdict != series::Verdict::kDone) return {verdict};
  }
  if (std::ranges::count(changed.periods.at(label).lines, series::State::kBefore,
                         &Document::state) > 0) {
    return {series::Verdict::kConflict};
  }
  *this = std::move(changed);
  return {};
}

series::Verdict OneSeriesModel::add_line(const Document& line, series::Source source,
                                         const series::Batch& entry) {
  using enum series::Verdict;
  const std::string& label = line.period;
  const std::uint64_t number = line.number.value();
  const bool is_document = !line.reference.empty();
  const Document* known = is_document ? document_of(line.reference) : nullptr;
  if (!periods.contains(label) || number < periods.at(label).first || number >= next(label)) {
    if (is_closed(label)) return why_closed();
    if (known != nullptr || number != next(label) || number > definition.max) return kConflict;
    append(line, entry, false);
    return kDone;
  }
  Document& old = periods.at(label).at(number);
  const bool was_document = !old.reference.empty();
  const bool is_restored = source == series::Source::kRegister;
  const bool replaces = is_restored
                            ? old != line
                            : old.state == series::State::kBefore || (is_document && !was_document);
  if (replaces && is_closed(label)) return why_closed();
  if (is_document && known != (was_document ? &old : nullptr)) return kConflict;
  if (is_restored && was_document && contradicts(line, old)) return kConflict;
  if (replaces) old = line;
  return kDone;
}

}  // namespace ticketd::sim
