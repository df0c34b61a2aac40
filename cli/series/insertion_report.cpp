// What an InsertionPlan tells the user: its doubts and its results.
#include <algorithm>

#include "cli/series/insertion_plan.h"

namespace ticketd::cli {
namespace {

/// Many lost numbers suggest a typing error or a partial list, so the user must confirm them: if
/// there are more than kLostUnaskedMax, or more than the added ones plus kLostMargin.
constexpr std::uint64_t kLostUnaskedMax = 1'000;
constexpr std::uint64_t kLostMargin = 20;
/// A complete list may lack the numbers of a few interrupted drafts.
constexpr std::uint64_t kUnlistedUnaskedMax = 2;

}  // namespace

std::vector<std::string> InsertionPlan::doubts() const {
  std::vector<std::string> all;
  if (lost_ > std::min<std::uint64_t>(kLostUnaskedMax, references_.size() + kLostMargin)) {
    all.push_back(std::to_string(lost_) + " numbers would be recorded as " +
                  (is_import() ? "gaps" : "lost") +
                  ", which cannot be undone. Check that the list is complete, and that its "
                  "highest numbers are right.");
  }
  if (changed_ > 0) {
    all.push_back("Documents differ from the register (" + std::to_string(changed_) +
                  "), which keeps what it has. The first one is " + first_changed_ + ".");
  }
  if (listed_twice_ > 0) {
    all.push_back("Numbers are listed twice (" + std::to_string(listed_twice_) + "), such as " +
                  first_listed_twice_ + ". Two documents may have the same number.");
  }
  if (summary_.definition.has_ordered_dates) add_doubts_about_dates(all);
  is_import() ? add_doubts_of_import(all) : add_doubts_of_resume(all);
  return all;
}

/// Documents that were sent cannot get other dates, so the register accepts them out of order.
void InsertionPlan::add_doubts_about_dates(std::vector<std::string>& all) const {
  std::map<std::string, series::Date> latest;
  bool lacks_dates = false;
  const Listed* out_of_order = nullptr;
  for (const Listed* added : additions_) {
    if (added->reference.empty()) continue;
    const auto& [label, number] = added->place;
    const series::Date date = line_for(*added, number).date.completed_by(added->imprint.date);
    lacks_dates = lacks_dates || !date.is_complete();
    if (!date.is_complete()) continue;
    const series::Period* period = period_named(label);
    const bool follows_register = period != nullptr && number > period->last;
    series::Date& earliest = latest[label];
    if (follows_register) earliest = std::max(earliest, period->contents.latest_date);
    if (date < earliest && out_of_order == nullptr) out_of_order = added;
    earliest = std::max(earliest, date);
  }
  if (out_of_order != nullptr) {
    all.push_back("The series has ordered dates, but a number before " + on_line(*out_of_order) +
                  " has a later date.");
  }
  if (lacks_dates) {
    all.emplace_back(
        "The series has ordered dates, but the list lacks dates, so a later number could "
        "get an earlier date. Add the column date.");
  }
}

void InsertionPlan::add_doubts_of_import(std::vector<std::string>& all) const {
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
}

void InsertionPlan::add_doubts_of_resume(std::vector<std::string>& all) const {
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
    if (std::string why = incomplete_list(); !why.empty()) all.push_back(why + kMayBeOutdated);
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
    // An import continues a period after its highest number.
    const bool is_at_end = number + (is_import() ? 1 : 0) >= first_free(period);
    if (is_at_end) last[period] = added->text(numbering_);
  }
  const series::Period* current = period_named(summary_.last_period);
  if (adds_current && current != nullptr) last.emplace(current->label, current->last_text);
  std::vector<std::string> texts;
  texts.reserve(last.size());
  for (const auto& [period, text] : last) texts.push_back(text);
  return texts;
}

}  // namespace ticketd::cli
