#include "cli/series/resume_plan.h"

#include <algorithm>
#include <set>
#include <utility>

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

ResumePlan::ResumePlan(const series::Summary& summary, const SeriesList& list, bool has_states,
                       SeriesClient& client)
    : summary_(summary),
      list_(list),
      has_states_(has_states),
      client_(client),
      format_(series::Format::parse(summary.definition.format).value()) {}

// --- Making the plan -----------------------------------------------------------------------------

Status ResumePlan::make() {
  const Result<series::Outcome> shown = client_.show(name());
  if (!shown) return shown.error();
  for (const series::Period& period : shown->periods) next_[period.label] = period.last + 1;
  find_continuations(*shown);
  RegisterComparison comparison(list_.documents, summary_.definition.start,
                                [this](const Difference& difference) { note(difference); });
  Status read = client_.for_register(*shown, "", [&](const series::Outcome& page) {
    for (const series::Document& document : page.documents) {
      if (document.state == series::State::kIssued) unlisted_last_.erase(document.period);
      comparison.add(document);
      std::uint64_t& next = next_[document.period];
      next = std::max(next, *document.number + 1);
    }
    return Status();
  });
  if (!read) return read;
  comparison.finish();
  // An export without states often leaves out canceled documents, although they were sent.
  if (!has_states_) unlisted_ += comparison.unlisted_voids();
  for (const Listed* added : additions_) unlisted_last_.erase(added->place.period);
  read = check_additions();
  if (read) read = find_unnumbered_voids();
  if (!read || contradictions_ == 0) return read;
  return Error{"the list has contradictions (" + std::to_string(contradictions_) +
               "):" + named_contradictions_};
}

void ResumePlan::find_continuations(const series::Outcome& shown) {
  for (const Listed& listed : list_.documents) {
    const auto& [label, number] = listed.place;
    if (listed.state != series::State::kBefore || number < first_free(label)) continue;
    const auto period = std::ranges::lower_bound(shown.periods, label, {}, &series::Period::label);
    if (period != shown.periods.end() && period->label == label && !period->counts.is_empty()) {
      contradict(on_line(listed) +
                 " cannot be from before ticketd, which has issued lower numbers");
    }
    continuations_[label] = number;
  }
}

void ResumePlan::note(const Difference& difference) {
  using enum Difference::Kind;
  const Listed* listed = difference.listed;
  switch (difference.kind) {
    case kUnknown:
      return add(*listed);
    case kOtherReference:
      return contradict(difference.text(format_));
    case kVoidOnlyInList:
      return voids_.push_back(listed->reference);
    case kListedTwice:
      if (const Listed* other = std::prev(listed);
          listed->reference == other->reference && listed->state != other->state) {
        return contradict(difference.text(format_) + ", and only one of them is void");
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

void ResumePlan::add(const Listed& listed) {
  const auto& [period, number] = listed.place;
  const auto continued = continuations_.find(period);
  if (continued != continuations_.end() && number <= continued->second) return;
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
        std::max(first_free(period), follows ? previous->place.number + 1 : 0);
    const std::uint64_t skipped = number - std::min(number, next);
    if (skipped > 0 && lost_ + skipped > kLostMax) {
      return contradict(
          on_line(listed) + " would leave more than " + std::to_string(kLostMax) +
          " numbers lost. If another system issued them, first run " +
          series::command_for("continue", name(), " LAST", series::period_option(period)));
    }
    lost_ += skipped;
  }
  additions_.push_back(&listed);
  if (listed.state == series::State::kVoid) voids_.push_back(listed.reference);
  if (listed.reference.empty()) {
    ++lost_;
  } else if (const auto [other, is_new] = references_.emplace(listed.reference, &listed); !is_new) {
    contradict(series::in_single_quotes(listed.reference) + " has both " + on_line(*other->second) +
               " and " + on_line(listed));
  }
}

/// Finds new references that already have a different number, or are void.
Status ResumePlan::check_additions() {
  std::vector<std::string_view> references;
  for (const Listed* listed : additions_) {
    if (!listed->reference.empty()) references.push_back(listed->reference);
  }
  return find_all(client_, name(), references, [this](const series::Document& known) {
    contradict(series::in_single_quotes(known.reference) + " has " +
               on_line(*references_.at(known.reference)) + ", but in the register it " +
               (known.number ? "has " + known.text : "is void"));
  });
}

/// The register may have a number for such a reference, which the application never saw.
Status ResumePlan::find_unnumbered_voids() {
  std::set<std::string_view> unknown(list_.unnumbered_voids.begin(), list_.unnumbered_voids.end());
  for (const Listed& listed : list_.documents) {
    if (unknown.erase(listed.reference) == 0 || listed.state == series::State::kVoid) continue;
    contradict(series::in_single_quotes(listed.reference) + " has " + on_line(listed) +
               ", but another line says that it is void");
  }
  Status read = find_all(client_, name(), {unknown.begin(), unknown.end()},
                         [&](const series::Document& known) {
                           unknown.erase(known.reference);
                           if (known.state != series::State::kVoid)
                             voids_.push_back(known.reference);
                         });
  unnumbered_voids_.assign(unknown.begin(), unknown.end());
  return read;
}

void ResumePlan::contradict(const std::string& text) {
  if (++contradictions_ <= kNamedMax) named_contradictions_ += "\n  " + text;
}

// --- Showing the plan ----------------------------------------------------------------------------

std::vector<std::string> ResumePlan::doubts() const {
  std::vector<std::string> all;
  if (lost_ > std::min<std::uint64_t>(kLostUnaskedMax, references_.size() + kLostMargin)) {
    all.push_back(std::to_string(lost_) +
                  " numbers would be recorded as lost, which cannot be undone. Check that the list "
                  "is complete, and that its highest numbers are right.");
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
    all.push_back("The series would continue after " + format_.text(period, last) +
                  ", because the list says that the numbers up to it are from before ticketd.");
  }
  if (listed_twice_ > 0) {
    all.push_back("Numbers are listed twice (" + std::to_string(listed_twice_) + "), such as " +
                  first_listed_twice_ + ". Two documents may have the same number.");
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
  return all;
}

/// Returns the sign that the list may lack numbers of the lost time, or an empty string.
std::string ResumePlan::incomplete_list() const {
  if (!unlisted_last_.empty()) {
    return "The list does not even have " + unlisted_last_.rbegin()->second;
  }
  const std::uint64_t known = summary_.counts.issued + summary_.counts.voids;
  if (unlisted_ <= std::min(kUnlistedUnaskedMax, known / 3)) return "";
  return "The list lacks " + std::to_string(unlisted_) + " of the " + std::to_string(known) +
         " numbers that the register knows" +
         (first_unlisted_.empty() ? ", which are void" : ", such as " + first_unlisted_);
}

ResumeCounts ResumePlan::counts() const {
  return {references_.size(), lost_, voids_.size() + unnumbered_voids_.size(), other_differences_};
}

std::vector<std::string> ResumePlan::last_numbers(bool adds_current) const {
  std::map<std::string, std::uint64_t> last = continuations_;
  for (const Listed* added : additions_) {
    const auto& [period, number] = added->place;
    if (number >= first_free(period)) last[period] = number;
  }
  const auto current = next_.find(summary_.last_period);
  if (adds_current && current != next_.end()) last.emplace(current->first, current->second - 1);
  std::vector<std::string> texts;
  texts.reserve(last.size());
  for (const auto& [period, number] : last) texts.push_back(format_.text(period, number));
  return texts;
}

// --- Carrying it out -----------------------------------------------------------------------------

Status ResumePlan::carry_out(Progress& progress) {
  for (const auto& [period, last] : continuations_) {
    const auto continued = client_.ask(series::Continue{name(), period, last});
    if (!continued) return continued.error();
  }
  if (Status added = add_numbers(progress); !added) return added;
  return void_all(voids_);
}

Status ResumePlan::add_numbers(Progress& progress) {
  std::uint64_t done = 0;
  series::Add add{name(), "", {}};
  const auto send = [&]() -> Status {
    if (add.numbers.empty()) return {};
    if (const auto added = client_.ask(add); !added) return added.error();
    done += std::exchange(add.numbers, {}).size();
    progress.show("added", done, references_.size() + lost_, "numbers");
    return {};
  };
  std::uint64_t next = 0;
  for (const Listed* listed : additions_) {
    const auto& [period, number] = listed->place;
    if (listed == additions_.front() || period != add.period) {
      if (Status sent = send(); !sent) return sent;
      add.period = period;
      next = first_free(period);
    }
    // A number below `next` replaces one that an earlier run has recorded as lost.
    for (std::uint64_t each = std::min(next, number); each <= number; ++each) {
      add.numbers.push_back({each, each == number ? listed->reference : ""});
      if (add.numbers.size() < kBatchMax) continue;
      if (Status sent = send(); !sent) return sent;
    }
    next = std::max(next, number + 1);
  }
  return send();
}

Status ResumePlan::void_unnumbered() { return void_all(unnumbered_voids_); }

Status ResumePlan::void_all(const std::vector<std::string>& references) {
  for (const std::string& reference : references) {
    const auto voided = client_.ask(series::Void{name(), reference, list_.reasons.at(reference)});
    if (!voided) return voided.error();
  }
  return {};
}

std::uint64_t ResumePlan::first_free(const std::string& period) const {
  const auto continued = continuations_.find(period);
  if (continued != continuations_.end()) return continued->second + 1;
  const auto known = next_.find(period);
  return known == next_.end() ? summary_.definition.start : known->second;
}

std::string ResumePlan::on_line(const Listed& listed) const {
  return format_.text(listed.place.period, listed.place.number) + " (line " +
         std::to_string(listed.line) + ")";
}

}  // namespace ticketd::cli
