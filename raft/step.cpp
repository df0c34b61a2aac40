// Applies the rules for terms (Raft 5.1) to each message before it is handled.
#include <utility>
#include <variant>

#include "base/check.h"
#include "raft/state.h"

namespace ticketd::raft {

namespace {

template <class T>
bool is(const Message& message) {
  return std::holds_alternative<T>(message);
}

bool is_response(const Message& message) {
  return is<VoteResponse>(message) || is<AppendResponse>(message) ||
         is<HeartbeatResponse>(message) || is<SnapshotResponse>(message);
}

}  // namespace

void Node::State::step(const Envelope& envelope) {
  const MemberId from = envelope.from;
  const Message& message = envelope.message;
  if (envelope.to != self() || from == self()) {
    return;
  }
  const Term term = term_of(message);
  if (term < current_term()) {
    answer_older_term(from, message);
    return;
  }
  if (envelope.has_overtaken) {
    if (term == current_term()) answer_heartbeat(from, std::get<HeartbeatRequest>(message));
    return;
  }
  if (term > current_term() && !meet_newer_term(from, message)) {
    return;
  }
  std::visit([this, from](const auto& typed) { handle(from, typed); }, message);
}

/// Adopts the message's newer term. Pre-votes never change our term, and neither do vote requests
/// while the leader is alive. Returns false if the message must be dropped.
bool Node::State::meet_newer_term(MemberId from, const Message& message) {
  std::optional<MemberId> new_leader;
  if (const auto* request = std::get_if<VoteRequest>(&message)) {
    if (request->pre_vote) {
      return true;  // a pre-vote only proposes a term, so do not adopt it
    }
    if (!request->leadership_transfer && has_live_leader()) {
      record_vote(from, *request, Ballot::kHasLeader);
      return false;  // a removed or isolated member cannot depose a working leader
    }
  } else if (const auto* response = std::get_if<VoteResponse>(&message);
             response != nullptr && response->pre_vote && response->granted) {
    return true;  // the response only echoes the future term from our pre-vote request
  } else if (is_response(message)) {
    if (!knows(from)) {
      return false;  // an unknown node cannot depose us
    }
  } else {
    new_leader = from;  // all remaining message types come from a leader
  }
  if (records) record(decision::AdoptedTerm{from, term_of(message), role});
  become_follower(term_of(message), new_leader);
  return true;
}

/// Answers a message from an older term with our own term, so that a stale leader steps down and a
/// stale candidate catches up. Without this answer, this node would stay isolated: it ignores the
/// stale leader's messages, and that leader's followers refuse its pre-votes.
void Node::State::answer_older_term(MemberId from, const Message& message) {
  const Term term = current_term();
  if (const auto* vote = std::get_if<VoteRequest>(&message)) {
    record_vote(from, *vote, Ballot::kOldTerm);
    send(from, VoteResponse{.term = term, .pre_vote = vote->pre_vote, .granted = false});
  } else if (const auto* append = std::get_if<AppendRequest>(&message)) {
    send(from, AppendResponse{.term = term,
                              .success = false,
                              .index = append->prev_log_index,
                              .conflict_index = {},
                              .conflict_term = {}});
  } else if (std::holds_alternative<HeartbeatRequest>(message)) {
    // Round 0 confirms no read. The sender may lead again in our term, where its rounds restart.
    send(from, HeartbeatResponse{.term = term, .round = 0});
  } else if (const auto* snapshot = std::get_if<SnapshotRequest>(&message)) {
    send(from, SnapshotResponse{.term = term,
                                .snapshot_id = snapshot->chunk.snapshot_id,
                                .file_id = snapshot->chunk.file_id,
                                .next_offset = 0,
                                .installed = false});
  }
}

/// Records contact with the leader. Call this for requests that only the leader of our term can
/// have sent.
void Node::State::note_leader(MemberId from) {
  ENSURE_MSG(role != Role::kLeader, "another node claims to lead in our own term");
  ENSURE_MSG(!leader || *leader == from, "two leaders in the same term");
  if (role != Role::kFollower) {
    become_follower(current_term(), from);
  }
  leader = from;
  last_leader = {current_term(), from};
  leader_heard_at = now;
  suspected.reset();
  fast_retry.reset();
  late_vote_time = 0;
  arm_election_timer();
}

/// Records contact with a follower that responded, and returns it. Returns nullptr if this node
/// does not lead, or if the sender is not one of its followers.
Progress* Node::State::note_follower(MemberId from) {
  Progress* follower = leading ? find_follower(from) : nullptr;
  if (follower == nullptr) {
    return nullptr;
  }
  follower->heard_at = now;
  if (std::exchange(follower->lost_contact, false) &&
      follower->state == ReplicationState::kSnapshot) {
    resend_chunk(*follower);
  }
  return follower;
}

}  // namespace ticketd::raft
