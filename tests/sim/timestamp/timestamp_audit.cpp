#include "tests/sim/timestamp/timestamp_audit.h"

#include <algorithm>
#include <iterator>
#include <variant>

#include "services/timestamp/issuer.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

void TimestampAudit::leads(raft::Term term, std::uint64_t clock_us, std::uint64_t now_us) {
  elected_at_us_.try_emplace(term, now_us);
  if (clock_us != now_us) misled_.insert(term);
}

void TimestampAudit::committed(raft::Index index, raft::Term term, std::uint64_t bound) {
  if (bound > this->bound()) raises_.push_back({index, term, bound});
}

std::uint64_t TimestampAudit::bound_at(raft::Index index) const {
  const auto later = std::ranges::upper_bound(raises_, index, {}, &Raised::index);
  return later == raises_.begin() ? 0 : std::prev(later)->bound;
}

TimestampAudit::Sent TimestampAudit::send(const timestamp::Request& request, std::uint32_t process,
                                          std::uint64_t now_us) {
  return {request, now_us, largest(), process, ++requests_};
}

void TimestampAudit::answered(const Sent& sent, const timestamp::Answer& answer,
                              std::uint64_t now_us) {
  const auto* taken = std::get_if<timestamp::Taken>(&answer);
  const std::uint64_t highest = sent.request.highest.value_or(0);
  if (taken == nullptr) {
    const bool is_behind =
        std::get<services::Refusal>(answer).why == services::Reason::kSequenceBehind;
    require(!is_behind || highest > sent.largest, "timestamps are said to be behind ", highest,
            ", although a client had received ", sent.largest);
    return;
  }
  require(taken->count == sent.request.count, "a request for ", sent.request.count,
          " timestamps gets ", taken->count);
  require(taken->first > highest, "timestamp ", taken->first,
          " is not above the client's highest, ", highest);
  require(taken->last() <= bound(), "timestamp ", taken->last(), " is above the committed bound, ",
          bound());
  check_order(sent, *taken);
  if (has_good_clocks_) check_time(sent, *taken, now_us);
}

void TimestampAudit::check_order(const Sent& sent, const timestamp::Taken& taken) {
  const auto above = received_.upper_bound(taken.last());
  require(above == received_.begin() || std::prev(above)->second < taken.first,
          "a timestamp between ", taken.first, " and ", taken.last(), " is issued twice");
  require(taken.first > sent.largest, "timestamp ", taken.first, " is issued after a client had ",
          sent.largest);
  Served& previous = served_[sent.process];
  require(sent.number > previous.number && taken.first > previous.last, "process ", sent.process,
          " answers request ", sent.number, " with timestamp ", taken.first, ", after request ",
          previous.number, " with ", previous.last);
  previous = {sent.number, taken.last()};
  received_.emplace_hint(above, taken.first, taken.last());
}

/// The limits for the first and the last timestamp are what keeps a new cluster, on empty disks,
/// from repeating any. They hold in each term, because a leader cannot know of a disaster.
void TimestampAudit::check_time(const Sent& sent, const timestamp::Taken& taken,
                                std::uint64_t now_us) const {
  require(taken.last() <= now_us + timestamp::kLeadUs, "timestamp ", taken.last(), " is ",
          taken.last() - now_us, " us ahead of the time");
  // A leader begins above the bound, so only the one that raised it may issue this timestamp.
  const raft::Term term = std::ranges::lower_bound(raises_, taken.first, {}, &Raised::bound)->term;
  if (misled_.contains(term)) return;
  require(taken.first >= sent.at_us, "timestamp ", taken.first, " is before its request, at ",
          sent.at_us);
  const std::uint64_t earliest = elected_at_us_.at(term) + timestamp::kLeadUs + 1;
  require(taken.first >= earliest, "timestamp ", taken.first, " is below the bound of term ", term,
          ", whose leader must begin at ", earliest);
}

}  // namespace ticketd::sim
