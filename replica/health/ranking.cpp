#include "replica/health/ranking.h"

#include <algorithm>
#include <utility>

namespace ticketd::replica {
namespace {

using MaybeMicros = std::optional<raft::Micros>;

/// A change of leader must save a third of the time, and more than a few milliseconds.
bool is_much_shorter(MaybeMicros one, MaybeMicros other) {
  constexpr raft::Micros kGainMin = 10'000;
  return one && other && *one + std::max(*one / 2, kGainMin) < *other;
}

MaybeMicros measured_by(const Voter& from, const Voter& to) {
  const net::LinkReport* link = from.status != nullptr ? from.status->link_with(to.id) : nullptr;
  return link != nullptr ? link->round_trip_us : std::nullopt;
}

bool hears(const Voter& one, const Voter& other) {
  if (!one.is_present || one.status == nullptr || other.status == nullptr) return false;
  const net::LinkReport* link = one.status->link_with(other.id);
  return link != nullptr && !link->is_down;
}

bool are_linked(const Voter& one, const Voter& other) {
  return one.id == other.id || (hears(one, other) && hears(other, one));
}

MaybeMicros time_to_majority(const Voter& leader, const std::vector<Voter>& voters, bool with_all) {
  std::vector<raft::Micros> round_trips{0};
  for (const Voter& other : voters) {
    if (other.id == leader.id || !(other.is_present || with_all)) continue;
    const MaybeMicros there = measured_by(leader, other);
    const MaybeMicros back = measured_by(other, leader);
    if (there && back && (!other.is_present || are_linked(leader, other))) {
      round_trips.push_back(std::min(*there, *back));  // only one may know that it was busy
    } else if (!with_all) {
      // The other voter would be cut off, or it measures nothing and may be very near.
      return std::nullopt;
    }
  }
  if (round_trips.size() <= voters.size() / 2) return std::nullopt;
  std::ranges::sort(round_trips);
  return round_trips[voters.size() / 2];
}

std::uint8_t flaws_of_machine(const Voter& voter) {
  const net::MemberStatus* status = voter.status;
  if (status == nullptr || !voter.is_present || status->is_starved || status->space_low ||
      status->disk_hangs) {
    return Ranking::kTroubled;
  }
  return status->rests_after != net::Trouble::kNone ? Ranking::kRests : 0;
}

}  // namespace

Ranking::Ranking(const std::vector<Voter>& voters) {
  for (const Voter& voter : voters) {
    ranked_.push_back({voter.id, time_to_majority(voter, voters, false),
                       time_to_majority(voter, voters, true), flaws_of_machine(voter)});
    const auto reached = std::ranges::count_if(
        voters, [&voter](const Voter& other) { return are_linked(voter, other); });
    if (std::cmp_less_equal(reached, voters.size() / 2)) ranked_.back().flaws |= kNoMajority;
  }
  for (Ranked& each : ranked_) {
    for (const Ranked& rival : ranked_) {
      if ((rival.flaws & (kRests | kTroubled)) != 0) continue;
      if (is_much_shorter(rival.round_trip, each.round_trip)) each.flaws |= kFar;
      if (is_much_shorter(rival.round_trip_once_all_run, each.round_trip_once_all_run)) {
        each.flaws |= kFarOnceAllRun;
      }
    }
  }
}

Ranking::Ranked Ranking::find(raft::MemberId member) const {
  const auto found = std::ranges::find(ranked_, member, &Ranked::id);
  return found == ranked_.end() ? Ranked{member} : *found;
}

std::uint8_t Ranking::rank(raft::MemberId member) const { return find(member).flaws; }

bool Ranking::is_much_nearer(raft::MemberId one, raft::MemberId other) const {
  return is_much_shorter(find(one).round_trip, find(other).round_trip);
}

}  // namespace ticketd::replica
