#include "cli/series/insertion_plan.h"

#include <algorithm>
#include <set>
#include <utility>

#include "cli/series/line_sender.h"
#include "services/series/text/words.h"

namespace ticketd::cli {
namespace {

/// Each lost number takes a line of the register, so more are refused.
constexpr std::uint64_t kLostMax = 1'000'000;

}  // namespace

InsertionPlan::InsertionPlan(const series::Summary& summary, const SeriesList& list,
                             bool has_states, series::Source source, SeriesClient& client)
    : summary_(summary),
      list_(list),
      has_states_(has_states),
      source_(source),
      client_(client),
      numbering_(summary.definition, summary.earlier) {}

Status InsertionPlan::make() {
  Result<series::Outcome> shown = client_.show(name());
  if (!shown) return shown.error();
  shown_ = *std::move(shown);
  bad_details_ = list_.bad_details;
  if (is_import() || uses_details(shown_)) {
    if (bad_details_) return *bad_details_;
  } else {
    ignore_future_dates();
  }
  Status read = compare();
  if (read) read = check_additions();
  if (read) read = find_unnumbered_voids();
  if (!read || contradictions_ == 0) return read;
  return Error{"the list has contradictions (" + std::to_string(contradictions_) +
               "):" + named_contradictions_};
}

/// A column with such a date has another meaning, such as the day on which a payment is due.
void InsertionPlan::ignore_future_dates() {
  for (const Listed& listed : list_.documents.all()) {
    if (bad_details_ || !listed.date) continue;
    const Status is_due = check_not_future(summary_.definition, *listed.date, shown_.now_s);
    if (!is_due) bad_details_ = Error{on_line(listed) + " has a date in the future"};
  }
}

Status InsertionPlan::compare() {
  for (const series::Period& period : shown_.periods) next_[period.label] = period.last + 1;
  find_continuations();
  RegisterComparison comparison(list_.documents, numbering_,
                                [this](const Difference& difference) { note(difference); });
  Status read = client_.for_register(shown_, "", [&](const series::Outcome& page) {
    for (const series::Document& document : page.documents) {
      if (document.state == series::State::kIssued) unlisted_last_.erase(document.period);
      if (is_import() && document.state == series::State::kBefore) {
        before_.emplace(document.period, *document.number);
      } else {
        comparison.add(document);
      }
      std::uint64_t& next = next_[document.period];
      next = std::max(next, *document.number + 1);
    }
    return Status();
  });
  if (!read) return read;
  comparison.finish();
  if (is_import() && comparison.from_before() > 0) {
    contradict(
        std::to_string(comparison.from_before()) + " numbers are below the start of the series, " +
        std::to_string(summary_.definition.start) + ": leave them out, or declare a lower start");
  }
  count_gaps_below_before();
  // An export without states often leaves out canceled documents, although they were sent.
  if (!has_states_) unlisted_ += comparison.unlisted_voids();
  for (const Listed* added : additions_) unlisted_last_.erase(added->place.period);
  return {};
}

/// An import into a period without documents first continues it after the highest number. So no
/// take can get one of the old numbers, even if the import is interrupted.
void InsertionPlan::find_continuations() {
  for (const Listed& listed : list_.documents.all()) {
    const auto& [label, number] = listed.place;
    const series::Period* period = period_named(label);
    const bool has_lines =
        period != nullptr && (!period->counts.is_empty() || period->contents.gaps > 0);
    const bool continues = is_import() ? !has_lines : listed.state == series::State::kBefore;
    if (!continues || number < first_free(label)) continue;
    if (has_lines) {
      contradict(on_line(listed) +
                 " cannot be from before ticketd, which has issued lower numbers");
    }
    continuations_[label] = number;
  }
  if (is_import()) before_ = continuations_;
}

void InsertionPlan::note(const Difference& difference) {
  using enum Difference::Kind;
  const Listed* listed = difference.listed;
  switch (difference.kind) {
    case kUnknown:
      return add(*listed);
    case kOtherReference:
      return contradict(difference.text(numbering_));
    case kVoidOnlyInList:
      return plan_void(*difference.document);
    case kChanged:
      if (++changed_ == 1) first_changed_ = difference.text(numbering_);
      return;
    case kListedTwice:
      if (const Listed* other = difference.twin;
          listed->reference == other->reference && listed->state != other->state) {
        return contradict(difference.text(numbering_) + ", and only one of them is void");
      }
      if (++listed_twice_ == 1) first_listed_twice_ = on_line(*listed);
      return;
    case kVoidButUsed:
      ++other_differences_;
      return;
    case kUnused:
      if (list_.unnumbered_voids.contains(difference.document->reference)) return;
      ++other_differences_;
      if (++unlisted_ == 1) first_unlisted_ = difference.document->text;
      unlisted_last_[difference.document->period] = difference.document->text;
  }
}

void InsertionPlan::add(const Listed& listed) {
  const auto& [period, number] = listed.place;
  const auto continued = continuations_.find(period);
  if (is_import() ? listed.state == series::State::kBefore
                  : continued != continuations_.end() && number <= continued->second) {
    return;
  }
  const Listed* previous = additions_.empty() ? nullptr : additions_.back();
  if (previous != nullptr && previous->place == listed.place) {
    if (!previous->reference.empty()) {
      return contradict(on_line(listed) + " has another reference on line " +
                        std::to_string(previous->line));
    }
    // A line without a reference sorts first, and has counted the number as lost.
    additions_.pop_back();
    --lost_;
  } else {
    const bool follows = previous != nullptr && previous->place.period == period;
    const std::uint64_t next =
        is_below_before(listed)
            ? number
            : std::max(first_free(period), follows ? previous->place.number + 1 : 0);
    const std::uint64_t skipped = number - std::min(number, next);
    if (!is_import() && skipped > 0 && lost_ + skipped > kLostMax) {
      return contradict(
          on_line(listed) + " would leave more than " + std::to_string(kLostMax) +
          " numbers lost. If another system issued them, first run " +
          series::command_for("continue", name(), " LAST", series::period_option(period)));
    }
    lost_ += skipped;
  }
  const Listed& added = added_lines_.emplace_back(listed);
  additions_.push_back(&added);
  if (listed.state == series::State::kVoid && is_import()) {
    ++imported_voids_;
  } else if (listed.state == series::State::kVoid) {
    voids_.push_back(listed.reference);
  }
  if (listed.reference.empty()) {
    ++lost_;
  } else if (const auto [other, is_new] = references_.emplace(added.reference, &added); !is_new) {
    contradict(series::in_single_quotes(listed.reference) + " has both " + on_line(*other->second) +
               " and " + on_line(listed));
  }
}

/// Each number from the lowest imported one up to the last one from before ticketd gets a line.
void InsertionPlan::count_gaps_below_before() {
  const Listed* previous = nullptr;
  for (const Listed* listed : additions_) {
    if (!is_below_before(*listed)) continue;
    const auto& [period, number] = listed->place;
    const bool is_first = previous == nullptr || previous->place.period != period;
    lost_ =
        is_first ? std::min(lost_, series::kNumberMax) + before_.at(period) - number : lost_ - 1;
    previous = listed;
  }
  if (lost_ > kLostMax && is_import()) {
    contradict("more than " + std::to_string(kLostMax) + " numbers would be recorded as gaps");
  }
}

void InsertionPlan::check_addition(const Listed& listed) {
  const series::Document line = line_for(listed, listed.place.number);
  const series::Period* period = period_named(line.period);
  if (summary_.closed || (period != nullptr && period->closed)) {
    return contradict(on_line(listed) + " cannot be added, because its period is closed");
  }
  if (listed.is_bare && (!summary_.earlier.empty() || line.text.find("??") != std::string::npos)) {
    return contradict(on_line(listed) + " could have had several texts: write its whole text");
  }
  const std::string misfit = misfit_of(line, numbering_, shown_.now_s);
  if (!misfit.empty()) contradict(on_line(listed) + misfit);
}

/// Also finds new references that already have a different number, or are void.
Status InsertionPlan::check_additions() {
  std::vector<std::string_view> references;
  for (const Listed* listed : additions_) {
    check_addition(*listed);
    if (!listed->reference.empty()) references.push_back(listed->reference);
  }
  return client_.find_all(name(), references, [this](const series::Document& known) {
    contradict(series::in_single_quotes(known.reference) + " has " +
               on_line(*references_.at(known.reference)) + ", but in the register it " +
               (known.number ? "has " + known.text : "is void"));
  });
}

/// The register may have a number for such a reference, which the application never saw.
Status InsertionPlan::find_unnumbered_voids() {
  std::set<std::string_view> unknown(list_.unnumbered_voids.begin(), list_.unnumbered_voids.end());
  for (const Listed& listed : list_.documents.all()) {
    if (unknown.erase(listed.reference) == 0 || listed.state == series::State::kVoid) continue;
    contradict(series::in_single_quotes(listed.reference) + " has " + on_line(listed) +
               ", but another line says that it is void");
  }
  Status read = client_.find_all(name(), {unknown.begin(), unknown.end()},
                                 [&](const series::Document& known) {
                                   unknown.erase(known.reference);
                                   if (known.state != series::State::kVoid) plan_void(known);
                                 });
  unnumbered_voids_ = std::vector<std::string>(unknown.begin(), unknown.end());
  return read;
}

void InsertionPlan::plan_void(const series::Document& known) {
  const series::Period* period = period_named(known.period);
  if (period != nullptr && period->closed) {
    contradict(known.text + " is void only in the list, but its period is closed");
  }
  voids_.push_back(known.reference);
}

void InsertionPlan::contradict(const std::string& text) {
  if (++contradictions_ <= kNamedMax) named_contradictions_ += "\n  " + text;
}

/// Returns the document's line. A different `number` is one that the list has skipped.
series::Document InsertionPlan::line_for(const Listed& listed, std::uint64_t number) const {
  using series::State;
  const bool is_listed = number == listed.place.number;
  series::Document line{.period = listed.place.period, .number = number};
  line.text = is_listed ? listed.text(numbering_)
                        : numbering_.text(line.period, number, {.format = listed.imprint.format});
  if (!is_listed && listed.imprint.format != numbering_.current_format()) {
    // The neighbor's format may give a text that a newer format prints for another number.
    const std::optional<series::PrintedNumber> printed = numbering_.read(line.text);
    if (!printed || printed->place != series::Place{line.period, number}) {
      line.text = numbering_.text(line.period, number, {.format = numbering_.current_format()});
    }
  }
  if (!is_listed || listed.reference.empty()) {
    line.state =
        is_import() || (is_listed && listed.state == State::kGap) ? State::kGap : State::kLost;
    return line;
  }
  line.reference = listed.reference;
  if (is_import() && listed.state == State::kVoid) {
    line.state = State::kVoid;
    line.reason = list_.reasons.at(listed.reference);
  }
  if (bad_details_) return line;
  line.date = listed.date.value_or(line.date);
  line.fingerprint = listed.fingerprint.value_or("");
  return line;
}

const series::Period* InsertionPlan::period_named(const std::string& label) const {
  const auto found = std::ranges::lower_bound(shown_.periods, label, {}, &series::Period::label);
  return found != shown_.periods.end() && found->label == label ? &*found : nullptr;
}

bool InsertionPlan::is_below_before(const Listed& listed) const {
  const auto before = before_.find(listed.place.period);
  return before != before_.end() && listed.place.number <= before->second;
}

std::uint64_t InsertionPlan::first_free(const std::string& period) const {
  const auto continued = continuations_.find(period);
  if (continued != continuations_.end()) return continued->second + 1;
  const auto known = next_.find(period);
  return known == next_.end() ? summary_.definition.start : known->second;
}

std::string InsertionPlan::on_line(const Listed& listed) const {
  return listed.text(numbering_) + " (line " + std::to_string(listed.line) + ")";
}

}  // namespace ticketd::cli
