#include "cli/series/comparison.h"

#include <algorithm>
#include <tuple>

#include "base/text/composed.h"
#include "base/text/escaped.h"
#include "base/text/format.h"
#include "base/text/times.h"
#include "services/series/text/words.h"

namespace ticketd::cli {

namespace {

/// Says how the line differs from the register's document. Returns nullopt if it does not.
std::optional<std::string> change_of(const Listed& listed, const series::Document& document,
                                     const series::Numbering& numbering) {
  if (listed.date && document.date.is_set() && listed.date != document.date) {
    return formatted(
        "{}, but the register has {}",
        listed.date->is_set() ? " has the date " + listed.date->text() : " has no date",
        document.date.text());
  }
  if (listed.fingerprint && !document.fingerprint.empty() &&
      listed.fingerprint != document.fingerprint) {
    return formatted("{} fingerprint: the register has {}",
                     listed.fingerprint->empty() ? " has no" : " has another",
                     series::in_single_quotes(document.fingerprint));
  }
  const bool has_other_texts = numbering.current_format() > 0 || numbering.format().has_date();
  if (listed.is_bare || !has_other_texts || listed.text(numbering) == document.text) return {};
  return " was issued as " + document.text;
}

/// If either side has no reference of its own, the number identifies the document.
bool has_other_reference(const Listed& listed, const series::Document& document) {
  const bool is_named_by_number = document.is_imported && document.reference == document.text;
  return !listed.reference.empty() && !is_named_by_number && listed.reference != document.reference;
}

bool has_number_of(const Listed& listed, const series::Document* document) {
  return document != nullptr && listed.place.period == document->period &&
         listed.place.number == document->number;
}

}  // namespace

std::string Difference::text(const series::Numbering& numbering) const {
  using series::in_single_quotes;
  if (kind == Kind::kUnused) {
    return formatted("issued but unused: {} went to {} at {}", document->text,
                     in_single_quotes(document->reference), utc(document->recorded.time_s));
  }
  if (kind == Kind::kMissingImport) {
    return formatted("imported but missing: {}{}", document->text,
                     document->reference == document->text
                         ? ""
                         : " of " + in_single_quotes(document->reference));
  }
  const std::string used =
      listed->text(numbering) +
      (listed->reference.empty() ? "" : " of " + in_single_quotes(listed->reference)) + " (" +
      listed->where() + ")";
  if (kind == Kind::kOtherReference) {
    return formatted("used for another reference: {} went to {}", used,
                     in_single_quotes(document->reference));
  }
  if (kind == Kind::kListedTwice) {
    return formatted("listed twice: {} is also on {}", used, twin->where());
  }
  if (kind == Kind::kVoidOnlyInList) {
    return formatted("void only in the list: {} is issued in the register", used);
  }
  if (kind == Kind::kVoidButUsed) {
    return formatted("void but used: {} is void: {}", used, escaped(document->reason));
  }
  if (kind == Kind::kChanged) {
    return "changed: " + used + change_of(*listed, *document, numbering).value_or("");
  }
  return formatted("used but unknown: {}{}", used,
                   document == nullptr                       ? " is not in the register"
                   : document->state == series::State::kLost ? " is recorded as lost"
                                                             : " was not imported");
}

Status check_fit(const series::Document& line, const series::Numbering& numbering,
                 std::uint64_t now_s) {
  const std::optional<series::PrintedNumber> printed = numbering.read(line.text);
  if (line.number > numbering.definition().max) return Error{" is above the max: raise that first"};
  if (!printed || printed->place != series::Place{line.period, *line.number}) {
    return Error{formatted(" is not the text of number {}{}", *line.number,
                           line.period.empty() ? "" : " of period " + line.period)};
  }
  const series::Date shown = printed->imprint.date;
  const series::Format& format = numbering.formats().at(printed->imprint.format);
  if (!line.reference.empty() &&
      format.text(line.period, *line.number, shown.completed_by(series::Date::of(2000, 1, 1))) !=
          line.text) {
    return Error{" has question marks in place of its date"};
  }
  if (!shown.agrees_with(line.date)) return Error{" cannot have the date " + line.date.text()};
  // With {yy}, a number of 1999 would begin the period 2099.
  const series::Date date = line.date.completed_by(shown);
  const Status is_due = check_not_future(numbering.definition(), date, now_s);
  return is_due ? Status() : Error{": " + is_due.error().message};
}

const series::Period& period_in(const series::Outcome& shown, const std::string& label) {
  static const series::Period kEmpty{};
  const auto found = std::ranges::lower_bound(shown.periods, label, {}, &series::Period::label);
  return found != shown.periods.end() && found->label == label ? *found : kEmpty;
}

static bool is_closed(const series::Outcome& shown, series::Date until, const std::string& period,
                      series::Date date) {
  const series::Summary& summary = shown.series.front();
  if (summary.closed || period_in(shown, period).closed) return true;
  return until.is_set() &&
         (date.is_up_to(until) || series::Numbering(summary.definition).ends_by(period, until));
}

bool is_final(const series::Outcome& shown, const std::string& period, series::Date date) {
  return is_closed(shown, shown.series.front().closed_until, period, date);
}

bool is_sealed(const series::Outcome& shown, const std::string& period, series::Date date) {
  const std::optional<std::string> sealed = shown.detail(series::kSealedUntilDetail);
  if (!sealed) return is_final(shown, period, date);
  const Result<series::Date> until = series::Date::parse(*sealed);
  return is_closed(shown, until ? *until : series::Date{}, period, date);
}

bool is_late_cancellation(const Difference& difference, const series::Outcome& shown) {
  using enum Difference::Kind;
  return (difference.kind == kVoidOnlyInList || difference.kind == kChanged) &&
         difference.listed->state == series::State::kVoid &&
         is_final(shown, difference.document->period, difference.document->date);
}

std::string late_cancellations_text(const std::set<std::string>& numbers) {
  return "canceled after their books were closed, so they stay issued in the register: " +
         series::some_names(numbers);
}

Status check_new_period(const series::Outcome& shown, const std::string& label) {
  const series::Summary& summary = shown.series.front();
  if (summary.is_paused || period_in(shown, label).label == label ||
      !series::Numbering(summary.definition).is_period(label))
    return {};
  if (is_composed(label)) return check_not_future(summary.definition, label, shown.now_s);
  return Error{formatted("the period {} could print like another one: normalize it to NFC",
                         series::in_single_quotes(label))};
}

void RegisterComparison::advance() {
  previous_ = std::exchange(current_, std::exchange(next_, std::nullopt));
  if (current_) position_ = unpacked_ - 1;
  if (unpacked_ < list_.size()) next_ = list_[unpacked_++];
}

bool RegisterComparison::is_from_before(const series::Document* document) const {
  if (document != nullptr && document->state == series::State::kBefore &&
      document->period == current_->place.period) {
    return true;
  }
  return !is_import() && current_->place.number < numbering_.definition().start &&
         !has_number_of(*current_, document);
}

bool RegisterComparison::repeats_previous() const {
  return previous_ && previous_->place == current_->place &&
         previous_->reference == current_->reference;
}

bool RegisterComparison::is_listed_twice() const {
  if (!previous_ || previous_->place != current_->place) return false;
  if (!previous_->is_document() || !current_->is_document()) return false;
  // A line without a reference sorts first. It may be the same document, or a second one.
  return repeats_previous() || previous_->reference.empty();
}

void RegisterComparison::report(Difference::Kind kind, const series::Document* document) const {
  const Listed* twin = kind == Difference::Kind::kListedTwice ? &*previous_ : nullptr;
  report_({kind, &*current_, document, twin, position_});
}

bool RegisterComparison::compare_next(const series::Document* document) {
  advance();
  if (is_from_before(document)) {
    ++from_before_;
    return false;
  }
  if (is_listed_twice()) report(Difference::Kind::kListedTwice, nullptr);
  if (!has_number_of(*current_, document)) {
    if (!repeats_previous()) report(Difference::Kind::kUnknown, nullptr);
    return false;
  }
  if (!current_->is_document()) return false;
  if (!repeats_previous() && !list_.has_named_twin(position_)) compare_with(*document);
  return true;
}

void RegisterComparison::compare_with(const series::Document& document) const {
  using enum Difference::Kind;
  using series::State;
  const Listed& listed = *current_;
  if (document.reference.empty()) {  // the register knows only the number
    if (!listed.reference.empty() || document.state == State::kGap) report(kUnknown, &document);
    return;
  }
  if (has_other_reference(listed, document)) return report(kOtherReference, &document);
  if (is_import()) on_match_({kChanged, &listed, &document, nullptr, position_});
  // Canceling a changed document settles that difference.
  if (listed.state == State::kVoid && document.state == State::kVoid) return;
  if (change_of(listed, document, numbering_)) report(kChanged, &document);
  if (listed.state != document.state) {
    report(listed.state == State::kVoid ? kVoidOnlyInList : kVoidButUsed, &document);
  }
}

bool RegisterComparison::add(const series::Document& document) {
  bool is_listed = false;
  while (next_ && std::tie(next_->place.period, next_->place.number) <=
                      std::tie(document.period, *document.number)) {
    is_listed = compare_next(&document) || is_listed;
  }
  if (is_listed) return true;
  if (document.is_imported) {
    if (!document.reference.empty()) ++unlisted_imports_;
  } else if (document.state == series::State::kVoid) {
    ++unlisted_voids_;
  } else if (document.state == series::State::kIssued) {
    report_({Difference::Kind::kUnused, nullptr, &document});
  }
  return false;
}

void RegisterComparison::finish() {
  while (next_) compare_next(nullptr);
}

}  // namespace ticketd::cli
