// Leadership transfer (thesis 3.10).
#include <tuple>

#include "base/check.h"
#include "raft/state.h"

namespace ticketd::raft {

Answer<MemberId> Node::State::transfer_leadership(std::optional<MemberId> target,
                                                  bool by_operator) {
  if (!leading) {
    return Refusal::kNotLeader;
  }
  if (leading->transfer) {
    if (target && leading->transfer->target != *target) return Refusal::kTransferring;
    leading->transfer->by_operator |= by_operator;
    return leading->transfer->target;
  }
  if (target && (*target == self() || !configuration().is_voter(*target))) {
    return Refusal::kNoSuchMember;
  }
  if (!target) {
    target = best_successor();
  }
  if (!target || !is_live(*target)) {
    return Refusal::kNoLiveQuorum;
  }
  const Micros limit = options.election_timeout_max + margin(*target) + time_for_slow_votes();
  leading->transfer = Transfer{*target, now + limit, by_operator};
  push_transfer();
  return *target;
}

/// Returns the best of the live voters that have the log up to `required`.
std::optional<MemberId> Node::State::best_successor(Index required) const {
  const auto flaws = [this](const Progress& follower) {
    return std::tuple(!has_committed_entries(follower), distances.to(follower.id).rank,
                      log.last_index() - follower.match_index);
  };
  const Progress* best = nullptr;
  for (const Progress& follower : leading->followers) {
    if (follower.voter && is_live(follower.id) && follower.match_index >= required &&
        (best == nullptr || flaws(follower) < flaws(*best))) {
      best = &follower;
    }
  }
  return best != nullptr ? std::optional<MemberId>(best->id) : std::nullopt;
}

/// Sends TimeoutNow once the target holds every entry. The target can catch up because proposals
/// are refused during a transfer. Sending TimeoutNow twice is harmless: the target's campaign has
/// raised its term, so it ignores the second request.
void Node::State::push_transfer() {
  if (!leading || !leading->transfer) {
    return;
  }
  const Progress* target = find_follower(leading->transfer->target);
  if (target == nullptr || !target->voter) {
    leading->transfer.reset();
  } else if (target->match_index == log.last_index()) {
    send(target->id, TimeoutNowRequest{current_term(), leading->transfer->by_operator});
  }
}

void Node::State::handle(MemberId, const TimeoutNowRequest& request) {
  if (role != Role::kLeader && may_campaign()) {
    become_candidate(true);
    if (request.by_operator) appointed_in = current_term();
  }
}

}  // namespace ticketd::raft
