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

bool is_foreign(const Document& line) {
  return line.is_imported || line.state == series::State::kGap;
}

/// Returns true if a line below `number` is still a placeholder of add_lines().
bool has_hole_below(const OneSeriesModel::Period& period, std::uint64_t number) {
  const auto hole = std::ranges::find(period.lines, series::State::kBefore, &Document::state);
  return hole != period.lines.end() &&
         period.first + static_cast<std::uint64_t>(hole - period.lines.begin()) < number;
}

/// Returns the number with which the request wants its period to go on.
std::uint64_t next_after(const series::Continue& request, const series::LogEntry& entry,
                         std::uint64_t start) {
  return entry.version >= 3 && request.last == 0 && start > 0 ? start : request.last + 1;
}

}  // namespace

// --- Another system's numbers --------------------------------------------------------------------

bool OneSeriesModel::is_before_migration(const std::string& label,
                                         const series::LogEntry& entry) const {
  if (!restarts() || periods.contains(label) || empty_periods_.contains(label)) return false;
  const auto shuts = [&](const Migration& each) {
    return label < each.label && date_of_label(label) <= each.day &&
           each.own_periods.lower_bound(label) == each.own_periods.begin();
  };
  if (entry.version >= 4 && std::ranges::none_of(migrations(entry), shuts)) return false;
  return empty_periods_.upper_bound(label) != empty_periods_.end() ||
         std::any_of(periods.upper_bound(label), periods.end(), [](const auto& later) {
           return later.second.before || std::ranges::any_of(later.second.lines, is_foreign);
         });
}

/// For older entries, follows "Periods that older releases have shut" in
/// docs/operating/upgrading.md.
std::vector<OneSeriesModel::Migration> OneSeriesModel::migrations(
    const series::LogEntry& entry) const {
  if (migrations_) return *migrations_;
  const series::Date today = series::Date::at(entry.wall_clock_s);
  std::vector<Migration> all;
  all.reserve(empty_periods_.size() + periods.size());
  std::set<std::string> begun_by_takes;
  for (const auto& [label, period] : periods) {
    if (std::ranges::any_of(period.lines, is_foreign)) {
      all.push_back({label, today, {}});
    } else if (period.before) {
      all.push_back({label, std::min(today, series::Date::at(period.before->recorded.time_s)), {}});
    } else if (!empty_periods_.contains(label)) {
      begun_by_takes.insert(label);
    }
  }
  for (Migration& each : all) {
    if (date_of_label(each.label) > each.day) each.own_periods = begun_by_takes;
  }
  for (const std::string& label : empty_periods_) all.push_back({label, today, begun_by_takes});
  return all;
}

/// Call this before a period changes.
void OneSeriesModel::recall_migrations(const series::LogEntry& entry) {
  if (entry.version < 4 || !restarts() || migrations_) return;
  migrations_ = migrations(entry);
  for (const auto& [label, period] : periods) {
    if (!std::ranges::all_of(period.lines, is_foreign)) own_periods_.insert(label);
  }
}

void OneSeriesModel::note_migration(const std::string& label, const series::LogEntry& entry) {
  if (migrations_)
    migrations_->push_back({label, series::Date::at(entry.wall_clock_s), own_periods_});
}

void OneSeriesModel::note_line(const Document& line, const series::LogEntry& entry) {
  if (is_foreign(line)) return note_migration(line.period, entry);
  if (migrations_) own_periods_.insert(line.period);
}

/// Returns true if the request has the text of a number instead of its counter. With a narrow
/// counter, both are too likely.
bool OneSeriesModel::is_printed_number(const series::Continue& request) const {
  const bool is_narrow = prints(definition, "{number}") || prints(definition, "{number:2}");
  if (is_narrow || is_paused || request.period.empty()) return false;
  const std::optional<NumberText> meant = meaning_of(std::to_string(request.last));
  return meant && meant->period == request.period;
}

series::Verdict OneSeriesModel::judge(const series::Continue& request,
                                      const series::LogEntry& entry,
                                      std::optional<std::uint64_t> instead_of) const {
  using enum series::Verdict;
  const std::string& label = request.period;
  const Period old = periods.contains(label) ? periods.at(label) : Period{definition.start};
  const std::uint64_t first = next_after(request, entry, definition.start);
  const bool extends_import = entry.version >= 3 && !instead_of && !old.lines.empty() &&
                              std::ranges::all_of(old.lines, is_foreign);
  const bool is_empty = !periods.contains(label) && empty_periods_.contains(label);
  const bool opens_or_shuts = entry.version >= 3 && restarts() && !periods.contains(label) &&
                              is_empty == instead_of.has_value();
  if (extends_import && first <= old.next()) return kRepeated;
  if (first == std::max(old.first, definition.start) && !opens_or_shuts) return kRepeated;
  if (is_closed(label)) return why_closed();
  if (!old.lines.empty() && !extends_import) return kPeriodInUse;
  if (restarts() && prints(definition, "{yy}") && (label < "2000" || label >= "2100"))
    return kInvalidPeriod;
  if (const auto verdict = judge_label(label, entry); verdict != kDone) return verdict;
  if (entry.version >= 3 && is_printed_number(request)) return kWrongLastNumber;
  if (request.last > definition.max || first < definition.start) return kWrongLastNumber;
  if (extends_import && first > old.next() + 1'000) return kWrongLastNumber;
  if (!instead_of) return first < old.first ? kWrongLastNumber : kDone;
  const bool names_last =
      old.before ? old.before->number == instead_of : is_empty && instead_of == 0U;
  return names_last ? kDone : kWrongLastNumber;
}

/// `instead_of` is set for a Correct, which may also go back.
series::Outcome OneSeriesModel::change(const series::Continue& request,
                                       const series::LogEntry& entry,
                                       std::optional<std::uint64_t> instead_of) {
  const std::string& label = request.period;
  const series::Verdict verdict = judge(request, entry, instead_of);
  if (verdict == series::Verdict::kRepeated)
    return {.verdict = verdict, .series = {summary_with_last_of(label)}};
  if (verdict != series::Verdict::kDone) return {verdict};

  const series::Stamp stamp{entry.wall_clock_s, request.user};
  const std::uint64_t first = next_after(request, entry, definition.start);
  recall_migrations(entry);
  note_migration(label, entry);
  if (label.empty()) highest_.reset();
  if (periods.contains(label) && !periods.at(label).lines.empty()) {
    for (std::uint64_t number = next(label); number < first; ++number) {
      append({series::State::kGap, "", label, number, text_for(label, number), stamp}, entry,
             false);
    }
  } else if (first > definition.start) {
    note_restart(label);
    set_before(label, first, definition.format, stamp);
    note_last(label, entry, false);
    is_format_unused_ = false;
  } else if (instead_of) {
    periods.erase(label);
    empty_periods_.erase(label);
    if (migrations_)
      std::erase_if(*migrations_, [&](const auto& each) { return each.label == label; });
    if (last_period_ == label) last_period_.clear();
  } else {
    empty_periods_.insert(label);
  }
  return {.series = {summary_with_last_of(label)}};
}

series::Outcome OneSeriesModel::change(const series::Correct& request,
                                       const series::LogEntry& entry) {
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
  if (first <= definition.start) period.before.reset();
}

// --- Lists, imports and restored registers -------------------------------------------------------

series::Outcome OneSeriesModel::change(const series::LegacyInsert& request,
                                       const series::LogEntry& entry) {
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

series::Outcome OneSeriesModel::change(const series::Insert& request,
                                       const series::LogEntry& entry) {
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
      note_printed(line.text);
      return {};
    }
    line.period = label;
    // The date replaces any question marks.
    if (line.date.is_set()) line.text = print({meant->format, label, meant->number, line.date});
    if (meant->date.is_complete()) line.date = meant->date;
    if (request.source != series::Source::kRegister) {
      line.recorded = {entry.wall_clock_s, request.user};
      if (line.state == series::State::kVoid) line.voided = line.recorded;
      line.is_recovered = request.source == series::Source::kList;
      line.is_imported = request.source == series::Source::kImport;
    }
    if (line.reference.empty()) line.is_imported = false;
  }
  const series::Verdict verdict = judge_label(label, entry);
  if (request.source == series::Source::kImport && verdict != kDone) return {verdict};
  return add_lines(lines, request.source, entry);
}

/// Adds all lines or none. Requires that there is one, and that they have the same period.
series::Outcome OneSeriesModel::add_lines(const std::vector<Document>& lines, series::Source source,
                                          const series::LogEntry& entry) {
  const std::string& label = lines.front().period;
  const std::uint64_t first = lines.front().number.value();
  OneSeriesModel changed = *this;
  changed.recall_migrations(entry);
  const bool may_go_down =
      source != series::Source::kList && (entry.version >= 3 || first >= definition.start);
  if (may_go_down && !periods.contains(label) && first < definition.start) {
    changed.note_restart(label);
    changed.periods[label].first = first;
  } else if (may_go_down && periods.contains(label) && first < periods.at(label).first) {
    // The other system's numbers from `first` on get lines, all of which must be replaced.
    const Period& old = periods.at(label);
    std::vector<Document>& longer = changed.periods.at(label).lines;
    longer.insert(longer.begin(), old.first - first, Document{series::State::kBefore});
    changed.set_before(label, first, old.before_format, old.before.value_or(Document{}).recorded);
  }
  for (const Document& line : lines) {
    const series::Verdict verdict = changed.add_line(line, source, entry);
    if (verdict != series::Verdict::kDone) return {verdict};
  }
  const Period& period = changed.periods.at(label);
  if (period.next() < definition.start || has_hole_below(period, period.next())) {
    return {series::Verdict::kConflict};
  }
  *this = std::move(changed);
  return {};
}

/// Gives an imported document the date and the fingerprint that it lacks. Its text never changes.
Document OneSeriesModel::completed(Document known, const Document& imported) const {
  NumberText values = meaning_of(known.text).value();
  if (!known.date.is_set() && imported.date.is_set() && is_part_of(values.date, imported.date)) {
    values.date = imported.date;
    if (values.print() == known.text) known.date = imported.date;
  }
  if (known.fingerprint.empty()) known.fingerprint = imported.fingerprint;
  return known;
}

series::Verdict OneSeriesModel::add_line(const Document& line, series::Source source,
                                         const series::LogEntry& entry) {
  using enum series::Verdict;
  const std::string& label = line.period;
  const std::uint64_t number = line.number.value();
  const bool is_document = !line.reference.empty(), is_import = source == series::Source::kImport;
  const Document* known = is_document ? document_of(line.reference) : nullptr;
  const bool follows_hole = periods.contains(label) && has_hole_below(periods.at(label), number);
  if (!periods.contains(label) || number < periods.at(label).first || number >= next(label)) {
    if (is_closed(label)) return why_closed();
    if (is_import && is_closed(line.date)) return kDateClosed;
    if (known != nullptr || follows_hole || number != next(label) || number > definition.max)
      return kConflict;
    append(line, entry, false);
    return kDone;
  }
  Document& old = periods.at(label).at(number);
  const bool was_document = !old.reference.empty(),
             is_placeholder = old.state == series::State::kBefore;
  const bool is_restored = source == series::Source::kRegister;
  const bool replaces = is_restored || is_placeholder || (is_document && !was_document);
  const bool completes = entry.version >= 3 && old.is_imported && line.is_imported;
  const Document wanted = replaces ? line : completes ? completed(old, line) : old;
  if (wanted != old && is_closed(label)) return why_closed();
  if (wanted != old && is_import && is_closed(wanted.date)) return kDateClosed;
  if (is_placeholder && follows_hole) return kConflict;
  if (is_document && known != (was_document ? &old : nullptr)) return kConflict;
  if (is_restored && was_document && contradicts(line, old)) return kConflict;
  if (replaces && wanted != old) note_printed(line.text);
  if (wanted != old) note_line(wanted, entry);
  old = wanted;
  return kDone;
}

}  // namespace ticketd::sim
