// AppendEntries on a follower (Raft 5.3, figure 2).
#include <algorithm>
#include <span>

#include "base/check.h"
#include "raft/state.h"

namespace ticketd::raft {

namespace {

/// Returns true if the entries are consecutive and their terms neither decrease nor exceed the
/// request's term. The payloads were checked when the message was decoded.
bool is_well_formed(const AppendRequest& request) {
  Index index = request.prev_log_index;
  Term term = request.prev_log_term;
  if (term > request.term || (index == Index(0) && term != Term(0))) {
    return false;
  }
  for (const Entry& entry : request.entries) {
    ++index;
    if (entry.index != index || entry.term < term || entry.term > request.term) {
      return false;
    }
    term = entry.term;
  }
  return true;
}

/// Returns the entries that this node still has to store. They begin at the first entry that is
/// missing from the log or has a different term there.
std::span<const Entry> not_held(const Log& log, const Entries& entries) {
  const auto first = std::find_if(entries.begin(), entries.end(), [&log](const Entry& entry) {
    return entry.index > log.compacted().index && !log.matches(entry.index, entry.term);
  });
  return {first, entries.end()};
}

}  // namespace

void Node::State::handle(MemberId from, const AppendRequest& request) {
  if (!is_well_formed(request)) {
    ++malformed;
    return;
  }
  note_leader(from);
  if (reception.install != SnapshotReception::Install::kNone) {
    return;  // a snapshot is about to replace the log
  }
  const std::span<const Entry> news = not_held(log, request.entries);
  const Index proved = request.prev_log_index + request.entries.size();
  if (request.prev_log_index < commit_index()) {
    // The request overlaps our committed entries, which must match the leader's. Acknowledge all of
    // them, so that the leader continues after our commit index.
    const bool conflicts = !news.empty() && news.front().index <= commit_index();
    ENSURE_MSG(!conflicts, "a leader contradicts a committed entry");
    acknowledge_append(from, commit_index());
    return;
  }
  if (!log.matches(request.prev_log_index, request.prev_log_term)) {
    ENSURE_GT(request.prev_log_index, commit_index());
    refuse_append(from, request);
    return;
  }
  if (!news.empty()) {
    store(news);
  }
  // Our log is only known to match the leader's up to the end of this request (`proved`). Do not
  // commit later entries, because they may come from an earlier leader.
  commit_as_follower(std::min(request.commit_index, proved));
  acknowledge_append(from, proved);
}

void Node::State::acknowledge_append(MemberId leader_of_term, Index index) {
  send(leader_of_term,
       AppendResponse{.term = current_term(),
                      .success = true,
                      .index = index,
                      .conflict_index = {},
                      .conflict_term = {}},
       index);
}

void Node::State::refuse_append(MemberId from, const AppendRequest& request) {
  const Index conflict = log.last_index_not_above(
      request.prev_log_term, std::min(request.prev_log_index - 1, log.last_index()));
  send(from, AppendResponse{.term = current_term(),
                            .success = false,
                            .index = request.prev_log_index,
                            .conflict_index = conflict,
                            .conflict_term = log.term_at(conflict).value()});
}

/// Stores the new entries. Requires that our log matches the leader's up to the preceding entry.
void Node::State::store(std::span<const Entry> news) {
  const Index first = news.front().index;
  if (first <= log.last_index()) {
    ENSURE_GT(first, commit_index());
    log.truncate_from(first);
    gate.truncated(first);
  }
  log.append(news);
}

void Node::State::commit_as_follower(Index index) {
  ENSURE_LE(index, log.last_index());
  if (index <= commit_index()) {
    return;
  }
  hard.commit_index = index;
  if (reception.file && reception.file->snapshot_id.index <= index) {
    drop_reception();  // the log has caught up with the snapshot that is being received
  }
}

}  // namespace ticketd::raft
