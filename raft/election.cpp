// Elections (Raft 5.2, 5.4.1), PreVote (thesis 9.6) and leader stickiness (thesis 4.2.3).
#include <algorithm>

#include "base/check.h"
#include "raft/state.h"

namespace ticketd::raft {

void Node::State::arm_election_timer() {
  election_due = now + timeout_min() +
                 random.below(options.election_timeout_max - options.election_timeout_min);
}

void Node::State::arm_next_attempt() {
  arm_election_timer();
  if (fast_retry && *fast_retry < options.election_timeout_min) {
    hurry();
    *fast_retry *= 2;
  }
}

void Node::State::hurry() {
  if (!fast_retry) return;
  // Leave time for the responses, or for a better candidate's pre-vote and its request for votes.
  const Micros delay = 2 * distances.reach + *fast_retry + random.below(*fast_retry);
  election_due = std::min(election_due, now + delay);
}

/// Returns how much longer than usual an election may take, because disks are slow. A voter may
/// have to save entries, the term and its vote one after the other.
Micros Node::State::time_for_slow_votes() const {
  constexpr Micros kSavesPerVote = 3, kTimeoutsMax = 8;
  const Micros usual = options.election_timeout_min;
  return std::clamp(kSavesPerVote * std::max(save_time, late_vote_time), usual,
                    kTimeoutsMax * options.election_timeout_max) -
         usual;
}

/// Counts a voter that has refused this candidate or is unreachable. If the remaining voters cannot
/// form a majority, schedules the next election attempt early. The `+ 1` below counts the failed
/// leader as one more missing vote.
void Node::State::count_refusal() {
  ++refusals;
  if (refusals + 1 > configuration().voter_count() - configuration().quorum_size()) {
    hurry();
  }
}

// The check whether a far leader has died takes a round trip. The pre-vote fits into that
// time.
void Node::State::suspect(MemberId member) {
  if (leader != member || distances.to(member).round_trip == 0) return;
  if (records) record(decision::SuspectedLeader{member});
  election_timed_out();
  suspected = member;
}

// All voters notice the loss of the leader at the same time. To avoid split votes, they campaign
// one after the other, the best successor first. Its request then reaches the others before they
// campaign too, or makes them yield.
void Node::State::disconnected(MemberId member) {
  if (role == Role::kCandidate && configuration().is_voter(member)) {
    count_refusal();  // the vote request to this member may be lost
  }
  const Micros step = std::max<Micros>(options.heartbeat_interval / 16, 1);
  if (suspected == member) {
    suspected.reset();
    fast_retry = 2 * step;
    hurry();
    if (records) record(decision::LostLeader{member, std::max(election_due, now) - now});
    return count_votes();
  }
  if (leader != member) {
    return;
  }
  become_follower(current_term(), std::nullopt);
  const auto& members = configuration().members();
  const auto before = std::count_if(members.begin(), members.end(), [&](const Member& other) {
    return other.voter && distances.precedes(other.id, self()) && other.id != member;
  });
  fast_retry = 2 * step;
  election_due = now + static_cast<Micros>(before) * step;
  if (records) record(decision::LostLeader{member, election_due - now});
}

void Node::State::election_timed_out() {
  suspected.reset();
  std::optional<Obstacle> obstacle = obstacle_to_campaign();
  if (!obstacle && hard.has_voted && !gate.is_durable(hard)) obstacle = Obstacle::kUnsavedVote;
  if (records) record(decision::TimedOut{role, leader, elapsed(leader_heard_at), obstacle});
  if (role == Role::kCandidate && !gate.is_durable(hard) && !disk_hangs) {
    arm_election_timer();  // our vote requests are still waiting for the disk, so keep waiting
  } else if (!obstacle) {
    become_pre_candidate();
  } else {
    become_follower(current_term(), std::nullopt);
    arm_next_attempt();
  }
}

// A server that is being removed may campaign until its removal is committed. It may be the only
// server that can win: if no other server has the removal entry, this server has the longest log
// and refuses to vote for them (thesis 4.2.2).
std::optional<Obstacle> Node::State::obstacle_to_campaign() const {
  const bool leaving = log.configuration().index > commit_index() &&
                       committed_configuration().configuration.is_voter(self());
  const bool is_stuck =
      disk_hangs || elapsed(gate.outstanding_since().value_or(now)) >= options.election_timeout_max;
  if (is_stopping) return Obstacle::kStopping;
  if (!configuration().is_voter(self()) && !leaving) return Obstacle::kNotVoter;
  if (is_stuck) return Obstacle::kDiskStuck;
  if (reception.install != SnapshotReception::Install::kNone) return Obstacle::kInstalling;
  return std::nullopt;
}

bool Node::State::has_live_leader() const {
  if (!leader) {
    return false;
  }
  const Time heard = role == Role::kLeader ? majority_heard_at() : leader_heard_at;
  return elapsed(heard) < timeout_min();
}

void Node::State::request_votes(const VoteRequest& request) {
  for (const Member& member : configuration().members()) {
    if (member.voter && member.id != self()) {
      send(member.id, request);
    }
  }
}

bool Node::State::election_won() const {
  std::size_t votes = configuration().is_voter(self()) ? 1 : 0;
  for (const MemberId voter : granted) {
    votes += configuration().is_voter(voter) ? 1u : 0u;
  }
  return votes >= configuration().quorum_size();
}

void Node::State::count_votes() {
  if (role == Role::kPreCandidate && !suspected && election_won()) {
    if (records) {
      record(decision::Won{true, current_term() + 1, granted, configuration().voter_count()});
    }
    become_candidate(false);
  } else if (role == Role::kCandidate && gate.is_durable(hard) && election_won()) {
    become_leader();
  }
}

/// Requires a candidate whose log is up to date.
bool Node::State::yields_to(MemberId candidate, const VoteRequest& request) const {
  const bool has_newer_log =
      request.last_log_term != log.last_term() || request.last_log_index != log.last_index();
  return has_newer_log || distances.precedes(candidate, self());
}

Ballot Node::State::judge(MemberId candidate, const VoteRequest& request) const {
  // A joining node that has not heard from its cluster cannot judge whether a candidate's log is up
  // to date.
  if (configuration().empty()) return Ballot::kNoConfiguration;
  if (!log.is_up_to_date(request.last_log_index, request.last_log_term)) return Ballot::kOlderLog;
  if (request.pre_vote) {
    if (request.term <= current_term()) return Ballot::kOldTerm;
    return has_live_leader() ? Ballot::kHasLeader : Ballot::kGranted;
  }
  ENSURE_EQ(request.term, current_term());
  if (!hard.has_voted) return leader ? Ballot::kHasLeader : Ballot::kGranted;
  return hard.voted_for == candidate ? Ballot::kGranted : Ballot::kVotedForAnother;
}

void Node::State::record_vote(MemberId candidate, const VoteRequest& request, Ballot ballot) {
  if (!records) return;
  record(
      decision::Voted{candidate, request, ballot, hard, leader, log.last_index(), log.last_term()});
}

void Node::State::handle(MemberId from, const VoteRequest& request) {
  const Ballot ballot = judge(from, request);
  record_vote(from, request, ballot);
  const bool granted_now = ballot == Ballot::kGranted;
  if (granted_now && !request.pre_vote) {
    // A real vote, unlike a pre-vote, postpones our own next campaign (thesis 9.6).
    if (role == Role::kPreCandidate) {
      become_follower(current_term(), std::nullopt);
    }
    hard.has_voted = true;
    hard.voted_for = from;
    fast_retry.reset();
    arm_election_timer();
    // A candidate may be farther away than the majority, and needs a round trip to announce itself.
    election_due = election_due + (std::max(margin(from), margin()) - margin());
  } else if (granted_now && role == Role::kPreCandidate && yields_to(from, request)) {
    // Otherwise both could win their pre-votes, and then split the votes.
    if (records) record(decision::Yielded{from});
    become_follower(current_term(), std::nullopt);
    if (fast_retry) {
      arm_next_attempt();  // our own attempt is over, so schedule the next one
    }
  }
  send(from, VoteResponse{.term = granted_now ? request.term : current_term(),
                          .pre_vote = request.pre_vote,
                          .granted = granted_now});
}

void Node::State::handle(MemberId from, const VoteResponse& response) {
  const Role asked = response.pre_vote ? Role::kPreCandidate : Role::kCandidate;
  const Term asked_term = response.pre_vote ? current_term() + 1 : current_term();
  const bool is_vote = !response.pre_vote && response.granted;
  if (is_vote && role == Role::kPreCandidate && votes_requested_at > leader_heard_at) {
    late_vote_time = elapsed(votes_requested_at);
  }
  if (role != asked || response.term != asked_term || !knows(from)) {
    return;
  }
  if (records) record(decision::CountedVote{from, response});
  if (!response.granted) {
    count_refusal();
    return;
  }
  if (std::find(granted.begin(), granted.end(), from) == granted.end()) {
    granted.push_back(from);
  }
  count_votes();
}

}  // namespace ticketd::raft
