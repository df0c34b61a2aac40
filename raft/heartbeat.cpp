// Heartbeats (Raft 5.2). They also carry read rounds (thesis 6.4), resume replication after
// messages were lost, and show the leader whether a majority still follows it (CheckQuorum, thesis
// 6.2).
#include <algorithm>

#include "base/check.h"
#include "raft/state.h"

namespace ticketd::raft {

void Node::State::send_heartbeat(Progress& follower) {
  // Cap the index, because the follower's entries after match_index may differ from ours.
  const Index committed = std::min(follower.match_index, commit_index());
  follower.told_commit = std::max(follower.told_commit, committed);
  send(follower.id, HeartbeatRequest{.term = current_term(),
                                     .commit_index = committed,
                                     .round = leading->reads.round});
}

/// Sends the commit index to the follower right away if an entry marked by Node::announce() has
/// been committed. Otherwise the index goes out with the next append or regular heartbeat.
void Node::State::announce_commit(Progress& follower) {
  const Index committed = std::min(follower.match_index, commit_index());
  if (follower.told_commit < std::min(committed, leading->announced)) {
    send_heartbeat(follower);
  }
}

void Node::State::broadcast_heartbeat() {
  for (Progress& follower : leading->followers) {
    send_heartbeat(follower);
    if (due_index(follower) == log.last_index()) {
      follower.goal = log.last_index();
      follower.goal_set_at = now;
    }
  }
}

/// Heartbeats and their responses wait behind long messages, so any arriving bytes count as
/// contact.
void Node::State::receiving(MemberId from) {
  if (Progress* follower = leading ? find_follower(from) : nullptr) {
    if (follower->heard_at) follower->heard_at = now;
  } else if (last_leader == std::pair(current_term(), from)) {
    note_leader(from);
    if (elapsed(told_receiving_at) < options.heartbeat_interval) return;
    told_receiving_at = now;
    send(from, AppendResponse::still_receiving(current_term()));
  }
}

void Node::State::handle(MemberId from, const HeartbeatRequest& request) {
  note_leader(from);
  answer_heartbeat(from, request);
}

void Node::State::answer_heartbeat(MemberId from, const HeartbeatRequest& request) {
  if (reception.install == SnapshotReception::Install::kNone) {
    // The leader's heartbeat only commits entries that we have acknowledged as durable, so they
    // must be in our log.
    ENSURE_MSG(request.commit_index <= log.last_index(),
               "the log has lost entries that this node acknowledged");
    commit_as_follower(request.commit_index);
  }
  send(from, HeartbeatResponse{.term = current_term(), .round = request.round});
}

void Node::State::handle(MemberId from, const HeartbeatResponse& response) {
  Progress* follower = note_follower(from);
  if (follower == nullptr) {
    return;
  }
  if (follower->state == ReplicationState::kProbe && follower->paused &&
      elapsed(follower->changed_at) >= options.heartbeat_interval) {
    follower->paused = false;  // the probe or its answer was lost
  }
  if (follower->state == ReplicationState::kReplicate && !follower->window.empty() &&
      elapsed(follower->changed_at) >= options.election_timeout_min + margin(from)) {
    // The follower is alive but does not answer the appends in flight.
    if (records) record(decision::Resent{decision::Resent::What::kEntries, from});
    follower->become_probe(follower->match_index, now);
    follower->probe_empty = true;
  }
  if (response.round <= leading->reads.round) {
    follower->round = std::max(follower->round, response.round);
    confirm_read_round();
  }
}

Time Node::State::majority_heard_at() const {
  return reached_by_majority(now, [this](const Progress& follower) {
    return std::max(follower.heard_at.value_or(leading->since), leading->since);
  });
}

}  // namespace ticketd::raft
