#include "services/series/changes/insertion.h"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/text/format.h"
#include "services/series/changes/migration.h"
#include "services/series/changes/refusals.h"
#include "services/series/changes/shut_periods.h"
#include "services/series/text/words.h"

namespace ticketd::series {

namespace {

Outcome conflict(std::string message) { return {Verdict::kConflict, std::move(message)}; }

struct NewLine {
  std::uint64_t number = 0;
  Line line;
};

/// Inserts lines into one period: all of them, or none.
class Insertion {
 public:
  Insertion(Edits& edits, OpenSeries& series, const std::string& label, Source source)
      : edits_(edits),
        series_(series),
        label_(label),
        source_(source),
        period_(edits.period_of(series, label)) {}

  Outcome run(const std::vector<NewLine>& lines) {
    if (lines.empty()) return {};
    const std::uint64_t first = lines.front().number;
    const bool goes_down = source_ != Source::kList && first < first_line() &&
                           (has_third_version() || first >= start());
    if (auto refusal = refuse(lines, goes_down)) return *std::move(refusal);
    complete_past(edits_, series_);
    bool has_foreign_line = false;
    for (const auto& [number, line] : lines) {
      const std::optional<Line> known = line_at(number);
      const std::optional<Line> changed = merged(number, known, line);
      if (!changed) continue;
      const Place place{label_, number};
      if (!period_ || number > period_->last) edits_.set_last(series_, place, line.imprint, false);
      edits_.put_line(series_, place, *changed, known);
      if (changed->is_imported || changed->state == State::kGap) {
        has_foreign_line = true;
      } else {
        note_own_number(series_, label_);
      }
    }
    if (goes_down) period_->before = first > start() ? std::optional(first - 1) : std::nullopt;
    ensure_no_hole(series_, period_.value());
    if (has_foreign_line) shut_older_periods(edits_, series_, label_);
    update_newest_continued(edits_, series_, label_);
    return {};
  }

  /// Restores the line that stands for the numbers from before ticketd.
  Outcome restore_before(const NewLine& before) {
    if (edits_.is_closed(series_, label_)) return closed(series_, label_);
    if (!period_ || period_->before != before.number) {
      return conflict(
          formatted("{} does not continue after {}", name_of(series_, label_), text_of(before)));
    }
    // An incomplete Past depends on the time of the continuation.
    edits_.completed_past(series_).reset();
    series_.note_use_of(before.line.imprint);
    period_->continued = before.line.recorded;
    period_->before_format = before.line.imprint.format;
    if (period_->last != before.number) return {};
    period_->last_imprint = period_->line_before().imprint;
    if (label_ == series_.stored.last_period) series_.stored.last_imprint = period_->last_imprint;
    return {};
  }

 private:
  bool has_third_version() const { return edits_.entry().version > 2; }
  std::uint64_t start() const { return series_.stored.definition.start; }
  std::uint64_t first_line() const { return period_ ? period_->first_line() : start(); }
  std::optional<Line> line_at(std::uint64_t number) const {
    return find_record<Line>(edits_.state(), line_key(series_.stored.id, label_, number));
  }
  std::string text_of(const NewLine& added) const {
    return series_.numbering.text(label_, added.number, added.line.imprint);
  }

  /// Returns what the register must store, or nullopt if `line` adds nothing to the known one.
  std::optional<Line> merged(std::uint64_t number, const std::optional<Line>& known,
                             const Line& line) const {
    if (!known || (known->state > State::kVoid && line.state <= State::kVoid)) return line;
    Line result = source_ == Source::kRegister ? line : *known;
    if (source_ == Source::kImport && has_third_version() && known->is_imported &&
        line.is_imported) {
      if (line.date().is_set() && known->imprint.date.agrees_with(line.date()))
        result.imprint.date = line.date();
      // A text with question marks for its date must stay as it is.
      if (text_of({number, result}) != text_of({number, *known})) result.imprint = known->imprint;
      if (known->fingerprint.bytes.empty()) result.fingerprint = line.fingerprint;
    }
    // The records may differ although the lines do not, because two formats can print one text.
    if (series_.document(label_, number, *known) == series_.document(label_, number, result))
      return std::nullopt;
    return result;
  }

  /// If `goes_down` is true, the first lines must lead up to the register's first one.
  std::optional<Outcome> refuse(const std::vector<NewLine>& lines, bool goes_down) {
    const Definition& definition = series_.stored.definition;
    const bool is_import = source_ == Source::kImport;
    if (auto refusal = refuse_new_label(edits_, series_, label_); refusal && is_import)
      return refusal;
    const std::uint64_t after_last = edits_.next_number(series_, label_);
    std::uint64_t next = goes_down ? lines.front().number : after_last;
    for (const NewLine& added : lines) {
      const std::optional<Line> known = line_at(added.number);
      if (const std::optional<Line> changed = merged(added.number, known, added.line)) {
        if (edits_.is_closed(series_, label_)) return closed(series_, label_);
        if (auto refusal = refuse_closed_date(series_, changed->date()); refusal && is_import)
          return refusal;
      }
      if (!known && (added.number != next++ || added.number > definition.max)) {
        return conflict(
            formatted("{} is not the next number of {}", text_of(added), name_of(series_, label_)));
      }
      if (goes_down && added.number + 1 == first_line()) next = after_last;
      if (const Status fits = check_place(added, known); !fits)
        return conflict(fits.error().message);
    }
    if (next >= after_last) return std::nullopt;
    return conflict(
        formatted("{} would leave a hole in {}", text_of(lines.back()), name_of(series_, label_)));
  }

  /// Fails if the line contradicts the register.
  Status check_place(const NewLine& added, const std::optional<Line>& known) const {
    const std::string reference = unpacked(added.line.packed_reference);
    const bool replaces = source_ == Source::kRegister;
    if (reference.empty() && !replaces) return {};
    if (known && !known->packed_reference.empty()) {
      if (known->packed_reference != added.line.packed_reference) {
        return Error{formatted("{} belongs to {}, not to {}", text_of(added),
                               in_single_quotes(unpacked(known->packed_reference)),
                               in_single_quotes(reference))};
      }
      if (!replaces) return {};
      if (known->state > added.line.state) return Error{text_of(added) + " is void"};
      const std::string text = text_of({added.number, *known});
      const bool is_same =
          text == text_of(added) &&
          (!known->date().is_set() || known->date() == added.line.date()) &&
          (known->fingerprint.bytes.empty() || known->fingerprint == added.line.fingerprint);
      return is_same ? Status()
                     : Error{text + " has another text, date or fingerprint in the register"};
    }
    const auto other = reference.empty() ? std::nullopt : series_.find(edits_.state(), reference);
    if (!other) return {};
    return Error{formatted("{} cannot have {}, because it {}", in_single_quotes(reference),
                           text_of(added), other->number ? "has " + other->text : "is void")};
  }

  Edits& edits_;
  OpenSeries& series_;
  const std::string& label_;
  const Source source_;
  std::optional<StoredPeriod>& period_;
};

}  // namespace

Outcome apply_insertion(Edits& edits, OpenSeries& series, const LegacyInsert& add) {
  std::vector<NewLine> lines;
  lines.reserve(add.numbers.size());
  for (const auto& [number, reference] : add.numbers) {
    lines.push_back({number,
                     {.state = reference.empty() ? State::kLost : State::kIssued,
                      .packed_reference = packed(reference),
                      .recorded = edits.stamp(add.user),
                      .is_recovered = true,
                      .imprint = {.format = series.numbering.current_format()}}});
  }
  return Insertion(edits, series, add.period, Source::kList).run(lines);
}

Outcome apply_insertion(Edits& edits, OpenSeries& series, const Insert& insert) {
  const bool is_exact = insert.source == Source::kRegister;
  if (is_exact && !series.stored.is_paused(edits.totals())) {
    return conflict(name_of(series) + " is not paused by a recovery, so nothing can be restored");
  }
  Insertion insertion(edits, series, insert.period, insert.source);
  const Stamp now = edits.stamp(insert.user);
  std::vector<NewLine> lines;
  for (const Document& document : insert.documents) {
    const std::optional<PrintedNumber> printed = series.numbering.read(document.text);
    if (!printed || printed->place != Place{insert.period, *document.number} ||
        !printed->imprint.date.agrees_with(document.date)) {
      return conflict(formatted("{} does not fit its number or its date in {}",
                                in_single_quotes(document.text), name_of(series, insert.period)));
    }
    const Status is_due = check_not_future(series.stored.definition, document.date, now.time_s);
    if (!is_due) return {Verdict::kDateInFuture, is_due.error().message};
    const bool has_reference = !document.reference.empty();
    lines.push_back(
        {*document.number,
         {.state = document.state,
          .packed_reference = packed(document.reference),
          .recorded = is_exact ? document.recorded : now,
          .is_recovered = is_exact ? document.is_recovered : insert.source == Source::kList,
          .reason = document.reason,
          .voided = is_exact ? document.voided : now,
          .imprint = {document.date.completed_by(printed->imprint.date), printed->imprint.format},
          .fingerprint = PackedFingerprint::of(document.fingerprint),
          .is_imported = has_reference &&
                         (is_exact ? document.is_imported : insert.source == Source::kImport)}});
  }
  const bool is_before = !lines.empty() && lines.front().line.state == State::kBefore;
  return is_before ? insertion.restore_before(lines.front()) : insertion.run(lines);
}

}  // namespace ticketd::series
