// The four roles (Raft 5.1, thesis 9.6). State::role is only set in this file.
#include <utility>

#include "base/check.h"
#include "raft/state.h"

namespace ticketd::raft {

void Node::State::become_follower(Term term, std::optional<MemberId> of_leader) {
  ENSURE_GE(term, current_term());
  if (role == Role::kLeader) {
    leader_heard_at = majority_heard_at();
    if (!leading->transfer) deposed_in = current_term();
    fail_reads();
    leading.reset();
    arm_election_timer();
  }
  if (term > current_term()) {
    hard.current_term = term;
    hard.has_voted = false;
    hard.voted_for = {};
    suspected.reset();
  }
  role = Role::kFollower;
  leader = of_leader;
  granted.clear();
}

void Node::State::become_pre_candidate() {
  ENSURE(role != Role::kLeader);
  role = Role::kPreCandidate;
  leader.reset();
  granted.clear();
  arm_next_attempt();
  request_votes({.term = current_term() + 1,
                 .last_log_index = log.last_index(),
                 .last_log_term = log.last_term(),
                 .pre_vote = true,
                 .leadership_transfer = false});
  count_votes();
}

void Node::State::become_candidate(bool transfer) {
  ENSURE(role != Role::kLeader);
  role = Role::kCandidate;
  leader.reset();
  granted.clear();
  suspected.reset();
  refusals = 0;
  ++hard.current_term;
  hard.has_voted = true;
  hard.voted_for = self();
  arm_election_timer();
  // The requests are held back until our own vote is durable. Otherwise this node could forget the
  // vote in a crash, and vote for another candidate in the same term.
  request_votes({.term = current_term(),
                 .last_log_index = log.last_index(),
                 .last_log_term = log.last_term(),
                 .pre_vote = false,
                 .leadership_transfer = transfer});
}

void Node::State::become_leader() {
  ENSURE(role == Role::kCandidate);
  ENSURE(hard.has_voted && hard.voted_for == self());
  ENSURE(gate.is_durable(hard));
  ENSURE(reception.install == SnapshotReception::Install::kNone);
  if (records) record(decision::Won{false, current_term(), granted, configuration().voter_count()});
  drop_reception();
  role = Role::kLeader;
  leader = self();
  granted.clear();
  fast_retry.reset();
  late_vote_time = 0;
  leading.emplace();
  leading->since = now;
  leading->heartbeat_due = now + options.heartbeat_interval;
  leading->uncommitted_bytes = log.bytes_between(commit_index(), log.last_index());
  refresh_followers();
  // Entries of earlier terms cannot be committed by counting replicas (Raft 5.4.2). Without this
  // no-op, those entries, reads and membership changes might have to wait for the next proposal of
  // a client.
  leading->first_index = append_entry(EntryType::kNoop, {});
}

void Node::State::record_stepping_down(decision::SteppedDown::Why why) {
  if (records) record(decision::SteppedDown{why, elapsed(majority_heard_at())});
}

}  // namespace ticketd::raft
