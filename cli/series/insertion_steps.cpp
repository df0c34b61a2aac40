// The requests that carry out an InsertionPlan.
#include <algorithm>
#include <ranges>

#include "cli/series/insertion_plan.h"
#include "cli/series/line_sender.h"

namespace ticketd::cli {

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
  // A void must repeat the register's fingerprint. An older log format has dropped the list's.
  Status voided;
  const Status found =
      client_.find_all(name(), {voids_.begin(), voids_.end()}, [&](const series::Document& known) {
        if (voided) voided = make_void(known.reference, known.fingerprint);
      });
  return found ? voided : found;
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

Status InsertionPlan::void_unnumbered() {
  for (const std::string& reference : unnumbered_voids_) {
    if (Status voided = make_void(reference, ""); !voided) return voided;
  }
  return {};
}

Status InsertionPlan::make_void(const std::string& reference, const std::string& fingerprint) {
  const auto voided =
      client_.ask(series::Void{name(), reference, list_.reasons.at(reference), "", fingerprint});
  return voided ? Status() : voided.error();
}

}  // namespace ticketd::cli
