#include "cli/series/insertion_plan.h"

#include <algorithm>
#include <ranges>
#include <set>
#include <utility>

#include "cli/series/line_sender.h"
#include "net/wire/wire.h"
#include "services/series/words.h"

namespace ticketd::cli {
namespace {

/// Maximum number of references in one request.
constexpr std::size_t kBatchMax = 400;
static_assert((kBatchMax + 2) * (series::kTextBytesMax + 16) < net::kClientBytesMax);
/// Many lost numbers suggest a typing error or a partial list, so the user must confirm them: if
/// there are more than kLostUnaskedMax, or more than the added ones plus kLostMargin.
constexpr std::uint64_t kLostUnaskedMax = 1'000;
constexpr std::uint64_t kLostMargin = 20;
/// Each lost number takes a line of the register, so more are refused.
constexpr std::uint64_t kLostMax = 1'000'000;
/// A complete list may lack the numbers of a few interrupted drafts.
constexpr std::uint64_t kUnlistedUnaskedMax = 2;

/// Calls `on_document` for each of the references that the register knows.
Status find_all(SeriesClient& client, const std::string& name,
                const std::vector<std::string_view>& references,
                const std::function<void(const series::Document&)>& on_document) {
  for (std::size_t first = 0; first < references.size(); first += kBatchMax) {
    const auto batch =
        std::span(references).subspan(first, std::min(kBatchMax, references.size() - first));
    const auto found = client.ask(series::Find{name, {batch.begin(), batch.end()}});
    if (!found) return found.error();
    std::ranges::for_each(found->documents, on_document);
  }
  return {};
}

}  // namespace

InsertionPlan::InsertionPlan(const series::Summary& summary, const SeriesList& list,
                             bool has_states, series::Source source, SeriesClient& client)
    : summary_(summary),
      list_(list),
      has_states_(has_states),
      source_(source),
      client_(client),
      numbering_(summary.definition, summary.earlier) {}

// --- Making the plan -----------------------------------------------------------------------------

Status InsertionPlan::make() {
  Result<series::Outcome> shown = client_.show(name());
  if (!shown) return shown.error();
  shown_ = *std::move(shown);
  if (is_import() && list_.bad_details) return *list_.bad_details;
  Status read = list_.check_details(shown_);
  if (read) read = compare();
  if (read) read = check_additions();
  if (read) read = find_unnumbered_voids();
  if (!read || contradictions_ == 0) return read;
  return Error{"the list has contradictions (" + std::to_string(contradictions_) +
               "):" + named_contradictions_};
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
  for (const Listed& listed : list_.documents) {
    const auto& [label, number] = listed.place;
    const series::Period* period = period_named(label);
    const bool has_lines = period != nullptr && !period->counts.is_empty();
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
      if (const Listed* other = std::prev(listed);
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
  additions_.push_back(&listed);
  if (listed.state == series::State::kVoid && is_import()) {
    ++imported_voids_;
  } else if (listed.state == series::State::kVoid) {
    voids_.emplace_back(listed.reference, line_for(listed, number).fingerprint);
  }
  if (listed.reference.empty()) {
    ++lost_;
  } else if (const auto [other, is_new] = references_.emplace(listed.reference, &listed); !is_new) {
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
  const std::optional<series::PrintedNumber> printed = numbering_.read(line.text);
  if (!printed || printed->place != listed.place || !printed->imprint.date.agrees_with(line.date)) {
    return contradict(on_line(listed) + " cannot have the date " + line.date.text());
  }
  const Status is_due = check_not_future(summary_.definition, line.date, shown_.now_s);
  if (!is_due) contradict(on_line(listed) + ": " + is_due.error().message);
}

/// Also finds new references that already have a different number, or are void.
Status InsertionPlan::check_additions() {
  std::vector<std::string_view> references;
  for (const Listed* listed : additions_) {
    check_addition(*listed);
    if (!listed->reference.empty()) references.push_back(listed->reference);
  }
  return find_all(client_, name(), references, [this](const series::Document& known) {
    contradict(series::in_single_quotes(known.reference) + " has " +
               on_line(*references_.at(known.reference)) + ", but in the register it " +
               (known.number ? "has " + known.text : "is void"));
  });
}

/// The register may have a number for such a reference, which the application never saw.
Status InsertionPlan::find_unnumbered_voids() {
  std::set<std::string_view> unknown(list_.unnumbered_voids.begin(), list_.unnumbered_voids.end());
  for (const Listed& listed : list_.documents) {
    if (unknown.erase(listed.reference) == 0 || listed.state == series::State::kVoid) continue;
    contradict(series::in_single_quotes(listed.reference) + " has " + on_line(listed) +
               ", but another line says that it is void");
  }
  Status read = find_all(client_, name(), {unknown.begin(), unknown.end()},
                         [&](const series::Document& known) {
                           unknown.erase(known.reference);
                           if (known.state != series::State::kVoid) plan_void(known);
                         });
  for (const std::string_view reference : unknown) unnumbered_voids_.emplace_back(reference, "");
  return read;
}

void InsertionPlan::plan_void(const series::Document& known) {
  const series::Period* period = period_named(known.period);
  if (period != nullptr && period->closed) {
    contradict(known.text + " is void only in the list, but its period is closed");
  }
  voids_.emplace_back(known.reference, known.fingerprint);
}

void InsertionPlan::contradict(const std::string& text) {
  if (++contradictions_ <= kNamedMax) named_contradictions_ += "\n  " + text;
}

// --- Showing the plan ----------------------------------------------------------------------------

std::vector<std::string> InsertionPlan::doubts() const {
  std::vector<std::string> all;
  if (lost_ > std::min<std::uint64_t>(kLostUnaskedMax, references_.size() + kLostMargin)) {
    all.push_back(std::to_string(lost_) + " numbers would be recorded as " +
                  (is_import() ? "gaps" : "lost") +
                  ", which cannot be undone. Check that the list "
                  "is complete, and that its highest numbers are right.");
  }
  if (changed_ > 0) {
    all.push_back("Documents differ from the register (" + std::to_string(changed_) +
                  "), which keeps what it has. The first one is " + first_changed_ + ".");
  }
  if (listed_twice_ > 0) {
    all.push_back("Numbers are listed twice (" + std::to_string(listed_twice_) + "), such as " +
                  first_listed_twice_ + ". Two documents may have the same number.");
  }
  if (!is_import()) {
    add_doubts_of_resume(all);
    return all;
  }
  const auto follows_own_numbers = [this](const Listed* added) {
    const series::Period* period = period_named(added->place.period);
    return period != nullptr && added->place.number > period->last &&
           period->counts.issued + period->counts.voids > period->contents.imported;
  };
  if (const auto first = std::ranges::find_if(additions_, follows_own_numbers);
      first != additions_.end()) {
    all.push_back(on_line(**first) + " comes after numbers that ticketd has issued.");
  }
  if (!voids_.empty()) all.emplace_back("The list voids numbers of the register, which is final.");
  return all;
}

void InsertionPlan::add_doubts_of_resume(std::vector<std::string>& all) const {
  const auto lacks_date = [this](const Listed* added) {
    return !added->reference.empty() && !line_for(*added, added->place.number).date.is_set() &&
           !added->imprint.date.is_complete();
  };
  if (summary_.definition.has_ordered_dates && std::ranges::any_of(additions_, lacks_date)) {
    all.emplace_back(
        "The series has ordered dates, but the list lacks dates, so a later number could "
        "get an earlier date. Add the column date.");
  }
  std::map<std::string, const Listed*> new_periods;
  bool extends = false;
  for (const Listed* added : additions_) {
    const auto& [period, number] = added->place;
    extends = extends || number >= first_free(period);
    if (!period.empty() && !next_.contains(period)) new_periods.emplace(period, added);
  }
  for (const auto& [period, first] : new_periods) {
    all.push_back(on_line(*first) + " would begin the period " + period +
                  ", which cannot be undone. Leave out drafts, and the numbers of other series.");
  }
  for (const auto& [period, last] : continuations_) {
    all.push_back("The series would continue after " +
                  numbering_.text(period, last, {.format = numbering_.current_format()}) +
                  ", because the list says that the numbers up to it are from before ticketd.");
  }
  if (summary_.is_paused) {
    if (std::string why = incomplete_list(); !why.empty()) {
      all.push_back(why +
                    ", so it may be outdated or incomplete. If later numbers were issued, "
                    "they would be issued again.");
    }
  } else if (extends) {
    all.emplace_back("The series is not paused, but the list has numbers that it has not issued.");
  } else if (counts().voids > 0) {
    all.emplace_back("The series is not paused, but the list has new voids, which are final.");
  }
}

/// Returns the sign that the list may lack numbers of the lost time, or an empty string.
std::string InsertionPlan::incomplete_list() const {
  if (!unlisted_last_.empty()) {
    return "The list does not even have " + unlisted_last_.rbegin()->second;
  }
  const std::uint64_t known = summary_.counts.issued + summary_.counts.voids;
  if (unlisted_ <= std::min(kUnlistedUnaskedMax, known / 3)) return "";
  return "The list lacks " + std::to_string(unlisted_) + " of the " + std::to_string(known) +
         " numbers that the register knows" +
         (first_unlisted_.empty() ? ", which are void" : ", such as " + first_unlisted_);
}

InsertionCounts InsertionPlan::counts() const {
  return {references_.size(), lost_, voids_.size() + unnumbered_voids_.size() + imported_voids_,
          other_differences_};
}

std::vector<std::string> InsertionPlan::last_numbers(bool adds_current) const {
  std::map<std::string, std::string> last;
  for (const auto& [period, number] : continuations_) {
    last[period] = numbering_.text(period, number, {.format = numbering_.current_format()});
  }
  for (const Listed* added : additions_) {
    const auto& [period, number] = added->place;
    if (number + (is_import() ? 1 : 0) >= first_free(period))
      last[period] = added->text(numbering_);
  }
  const series::Period* current = period_named(summary_.last_period);
  if (adds_current && current != nullptr) last.emplace(current->label, current->last_text);
  std::vector<std::string> texts;
  texts.reserve(last.size());
  for (const auto& [period, text] : last) texts.push_back(text);
  return texts;
}

// --- Carrying it out -----------------------------------------------------------------------------

Status InsertionPlan::carry_out(Progress& progress) {
  // An older log format has no imports, but would allow the continuations.
  if (is_import() && !continuations_.empty()) {
    const auto allowed =
        client_.ask(series::Insert{name(), continuations_.begin()->first, source_, {}});
    if (!allowed) return allowed.error();
  }
  for (const auto& [period, last] : continuations_) {
    const auto continued = client_.ask(series::Continue{name(), period, last});
    if (!continued) return continued.error();
  }
  if (Status added = add_numbers(progress); !added) return added;
  return void_all(voids_);
}

Status InsertionPlan::add_numbers(Progress& progress) {
  LineSender sender(client_, name(), source_, progress, references_.size() + lost_);
  std::map<std::string, std::uint64_t> next_down = before_;
  for (const Listed* listed : additions_ | std::views::reverse) {
    if (!is_below_before(*listed)) continue;
    std::uint64_t& next = next_down.at(listed->place.period);
    for (std::uint64_t left = next + 1 - listed->place.number; left > 0; --left) {
      if (Status sent = sender.add(line_for(*listed, next--)); !sent) return sent;
    }
  }
  if (Status sent = sender.flush(); !sent) return sent;
  std::map<std::string, std::uint64_t> next_up;
  for (const Listed* listed : additions_) {
    if (is_below_before(*listed)) continue;
    const auto& [period, number] = listed->place;
    std::uint64_t& next = next_up.try_emplace(period, first_free(period)).first->second;
    // A number below `next` replaces one that an earlier run has recorded as lost.
    for (std::uint64_t each = std::min(next, number); each <= number; ++each) {
      if (Status sent = sender.add(line_for(*listed, each)); !sent) return sent;
    }
    next = std::max(next, number + 1);
  }
  return sender.flush();
}

/// Returns the line of the document, or that of a number next to it that the list lacks.
series::Document InsertionPlan::line_for(const Listed& listed, std::uint64_t number) const {
  using series::State;
  const bool is_listed = number == listed.place.number;
  series::Document line{.period = listed.place.period, .number = number};
  line.text = is_listed ? listed.text(numbering_)
                        : numbering_.text(line.period, number, {.format = listed.imprint.format});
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
  if (list_.bad_details) return line;
  line.date = listed.date.value_or(line.date);
  line.fingerprint = listed.fingerprint.value_or("");
  return line;
}

Status InsertionPlan::void_unnumbered() { return void_all(unnumbered_voids_); }

Status InsertionPlan::void_all(const std::vector<Voided>& voids) {
  for (const auto& [reference, fingerprint] : voids) {
    const auto voided =
        client_.ask(series::Void{name(), reference, list_.reasons.at(reference), "", fingerprint});
    if (!voided) return voided.error();
  }
  return {};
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
