// ReadIndex (thesis 6.4).
#include <optional>

#include "base/check.h"
#include "raft/state.h"

namespace ticketd::raft {

Answer<ReadId> Node::State::read() {
  if (!leading) {
    return Refusal::kNotLeader;
  }
  // Until this leader has committed an entry of its own term, its commit index may lag behind
  // entries that an earlier leader acknowledged.
  if (commit_index() < leading->first_index) {
    return Refusal::kNotReady;
  }
  if (leading->reads.waiting.size() >= options.max_pending_reads) {
    return Refusal::kBusy;
  }
  ++last_read;
  leading->reads.waiting.push_back({last_read, commit_index(), leading->reads.round + 1});
  return last_read;
}

/// Called from take_ready() and tick(), so that reads that arrived together share a round.
void Node::State::begin_read_round() {
  ReadRounds& reads = leading->reads;
  if (const std::optional<Time> due = reads.due(); !due || now < *due) {
    return;
  }
  ++reads.round;
  reads.began_at = now;
  for (Progress& follower : leading->followers) {
    if (follower.voter) {
      send_heartbeat(follower);
    }
  }
  confirm_read_round();
}

void Node::State::confirm_read_round() {
  ReadRounds& reads = leading->reads;
  const std::uint64_t answered =
      reached_by_majority(reads.round, [](const Progress& follower) { return follower.round; });
  for (; !reads.waiting.empty() && reads.waiting.front().round <= answered;
       reads.waiting.pop_front()) {
    read_answers.push_back({reads.waiting.front().id, reads.waiting.front().index});
  }
}

void Node::State::fail_reads() {
  for (const ReadRounds::Waiting& waiting : leading->reads.waiting) {
    read_answers.push_back({waiting.id, std::nullopt});
  }
}

}  // namespace ticketd::raft
