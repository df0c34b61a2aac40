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
  if (is_closed(label) || !old.lines.empty()) return {kConflict};
  const bool has_short_year = definition.format.find("{yy}") != std::string::npos;
  if (restarts() && has_short_year && (label < "2000" || label >= "2100")) return {kUnfit};
  if (request.last > definition.max) return {kConflict};
  if (instead_of && (!old.before || old.before->number != instead_of)) return {kConflict};
  if (first < (instead_of ? definition.start : old.first)) return {kConflict};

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
    if (is_in_future(line.date, entry)) return {kUnfit};
    if (line.state == series::State::kBefore) {
      const bool is_known = periods.contains(label) && periods.at(label).before &&
                            periods.at(label).first == meant->number + 1;
      if (!is_known || is_closed(label)) return {kConflict};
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
    if (!changed.add_line(line, source, entry)) return {series::Verdict::kConflict};
  }
  if (std::ranges::count(changed.periods.at(label).lines, series::State::kBefore,
                         &Document::state) > 0) {
    return {series::Verdict::kConflict};
  }
  *this = std::move(changed);
  return {};
}

/// Returns false if the line contradicts the register, or would leave a hole.
bool OneSeriesModel::add_line(const Document& line, series::Source source,
                              const series::Batch& entry) {
  const std::string& label = line.period;
  const std::uint64_t number = line.number.value();
  const bool is_document = !line.reference.empty();
  const Document* known = is_document ? document_of(line.reference) : nullptr;
  if (number == next(label)) {
    if (known != nullptr || number > definition.max || is_closed(label)) return false;
    append(line, entry, false);
    return true;
  }
  if (!periods.contains(label) || number < periods.at(label).first || number > next(label)) {
    return false;
  }
  Document& old = periods.at(label).at(number);
  const bool was_document = !old.reference.empty();
  if (is_document && known != (was_document ? &old : nullptr)) return false;
  if (source != series::Source::kRegister) {
    if (old.state != series::State::kBefore && (was_document || !is_document)) return true;
  } else if (was_document && contradicts(line, old)) {
    return false;
  }
  if (old != line && is_closed(label)) return false;
  old = line;
  return true;
}

}  // namespace ticketd::sim
