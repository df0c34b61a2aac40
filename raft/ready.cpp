// Collects the work for the owner, and handles its reports about the disk.
#include <algorithm>
#include <limits>
#include <utility>

#include "base/check.h"
#include "raft/state.h"

namespace ticketd::raft {

using Install = SnapshotReception::Install;

void Node::State::take_ready(Ready& ready) {
  ENSURE(ready.empty());
  if (leading) {
    if (leading->transfer) replace_unfit_target();
    replicate();
    begin_read_round();
  }
  ready.save = gate.take(hard, log, reception.install == Install::kNone, now);
  if (ready.save) ready.save->may_wait = !leading && !ready.save->entries.empty();
  if (leading && ready.save) leading->disk_lag.handed();
  const auto is_ahead = [this](const Progress& follower) {
    return follower.voter && follower.match_index > gate.durable_index();
  };
  if (leading && std::ranges::any_of(leading->followers, is_ahead)) {
    leading->disk_lag.overtaken(now, options);
  }
  // A Ready that installs a snapshot must not contain entries to save or apply. The caller may run
  // all parts of a Ready concurrently, and the installation replaces the log and the state.
  if (reception.install == Install::kWanted && !gate.saving_entries()) {
    reception.install = Install::kRunning;
    ready.install = reception.file->snapshot_id;
  }
  if (reception.install != Install::kRunning) {
    ready.committed = take_committed();
  }
  if (!reception.waiting.empty() && !reception.staging) {
    ready.stage = std::move(reception.waiting.front());
    reception.waiting.pop_front();
    reception.staging = {ready.stage->snapshot_id, ready.stage->file_id};
  }
  outbox.take(ready.messages);
  ready.reads.swap(read_answers);
  ready.fetch_entries.swap(fetch_entries);
  ready.fetch_chunks.swap(fetch_chunks);
  ready.decisions.swap(decisions);
}

Entries Node::State::take_committed() {
  const Index to = std::min(commit_index(), gate.durable_index());
  if (to <= handed_out) {
    return {};
  }
  Entries committed = log.slice(handed_out + 1, to, std::numeric_limits<std::size_t>::max());
  handed_out = to;
  log.evict(handed_out, options.cache_bytes);
  return committed;
}

void Node::State::saved(SaveId id) {
  const bool own_vote_waited = !gate.is_durable(hard);
  save_time = elapsed(gate.outstanding_since().value_or(now));
  gate.saved(id);
  outbox.release(id, current_term());
  if (leading) {
    leading->disk_lag.saved(now);
    advance_commit_index();
    push_transfer();
  } else {
    if (role == Role::kCandidate && own_vote_waited && gate.is_durable(hard)) {
      arm_election_timer();  // the held vote requests go out now, so restart the timeout
      election_due = election_due + time_for_slow_votes();
      votes_requested_at = now;
    } else if (own_vote_waited && hard.has_voted && time_for_slow_votes() > 0) {
      arm_election_timer();  // the candidate gets our vote only now
    }
    count_votes();
  }
}

void Node::State::compacted(Index index) {
  ENSURE_LE(index, handed_out);
  log.compact_to(index);
}

}  // namespace ticketd::raft
