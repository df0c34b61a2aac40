// Leadership transfer (thesis 3.10).
#include <algorithm>
#include <tuple>
#include <vector>

#include "base/check.h"
#include "raft/state.h"

namespace ticketd::raft {

using TransferStep = decision::Transferred::Step;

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
  const bool to_anyone = !target;
  if (const auto best = successors(); to_anyone && !best.empty()) {
    target = best.front()->id;
  }
  if (!target || !is_live(*target)) {
    return Refusal::kNoLiveQuorum;
  }
  const Micros limit = options.election_timeout_max + margin(*target) + time_for_slow_votes();
  leading->transfer = Transfer{*target, now + limit, by_operator, to_anyone};
  record_transfer(TransferStep::kBegun, *target);
  push_transfer();
  return *target;
}

bool Node::State::is_fit(const Progress& follower) const {
  return !follower.lost_contact && distances.to(follower.id).rank < Distances::kUnfit;
}

/// Returns the live voters in the order in which every handover considers them. Unfit ones come
/// last: ranks may be outdated, and a leader that must leave has nothing to lose by trying.
std::vector<const Progress*> Node::State::successors() const {
  ENSURE(leading);
  std::vector<const Progress*> voters;
  for (const Progress& follower : leading->followers) {
    if (follower.voter && is_live(follower.id)) voters.push_back(&follower);
  }
  std::ranges::sort(voters, {}, [this](const Progress* each) {
    return std::tuple(!is_fit(*each), !has_committed_entries(*each), distances.to(each->id).rank,
                      log.last_index() - each->match_index, each->id);
  });
  return voters;
}

void Node::State::replace_unfit_target() {
  Transfer& transfer = *leading->transfer;
  const Progress* target = find_follower(transfer.target);
  if (!transfer.to_anyone || target == nullptr || is_fit(*target)) return;
  const auto best = successors();
  if (best.empty() || !is_fit(*best.front())) return;
  transfer.target = best.front()->id;
  record_transfer(TransferStep::kNewTarget, transfer.target);
  push_transfer();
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
    record_transfer(TransferStep::kTargetGone, leading->transfer->target);
    leading->transfer.reset();
  } else if (target->match_index == log.last_index()) {
    record_transfer(TransferStep::kAskedToCampaign, target->id);
    send(target->id, TimeoutNowRequest{current_term(), leading->transfer->by_operator});
  }
}

void Node::State::record_transfer(TransferStep step, MemberId target) {
  if (records) record(decision::Transferred{step, target});
}

void Node::State::handle(MemberId from, const TimeoutNowRequest& request) {
  if (role == Role::kLeader) return;
  const std::optional<Obstacle> obstacle = obstacle_to_campaign();
  if (records) record(decision::AskedToLead{from, obstacle});
  if (obstacle) return;
  become_candidate(true);
  if (request.by_operator) appointed_in = current_term();
}

}  // namespace ticketd::raft
