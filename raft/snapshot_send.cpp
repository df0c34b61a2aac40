// Sends snapshots (Raft 7) to followers whose next entry has been compacted. The owner creates and
// reads the files.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "raft/state.h"

namespace ticketd::raft {

void Node::State::begin_snapshot(Progress& follower) {
  follower.become_snapshot();
  ask_chunk(follower);
}

/// Requests the next chunk from the disk, if the window has room for it.
void Node::State::ask_chunk(Progress& follower) {
  SnapshotSending& sending = follower.snapshot;
  const std::size_t bytes = sending.next_chunk_bytes(options);
  if (sending.fetching || bytes == 0) {
    return;
  }
  sending.fetching = sending.sent;
  fetch_chunks.push_back({follower.id, sending.snapshot_id, sending.file_id, sending.sent, bytes});
}

void Node::State::send_chunk(Progress& follower, SnapshotChunk chunk) {
  SnapshotSending& sending = follower.snapshot;
  if (!sending.due) {
    sending.due = now + options.snapshot_chunk_timeout;
  }
  send(follower.id, SnapshotRequest{current_term(), std::move(chunk)});
}

/// Resumes at the first unacknowledged byte. Call this when chunks may have been lost, or when a
/// chunk could not be read from disk.
void Node::State::resend_chunk(Progress& follower) {
  SnapshotSending& sending = follower.snapshot;
  sending.go_back(sending.held, now);
  if (sending.whole()) {  // ask whether the snapshot is installed
    send_chunk(follower, {.snapshot_id = *sending.snapshot_id,
                          .file_id = sending.file_id,
                          .total_bytes = sending.total_bytes,
                          .offset = sending.total_bytes,
                          .data = {}});
  } else {
    ask_chunk(follower);
  }
}

void Node::State::fetched(const FetchChunk& request, std::optional<SnapshotChunk> chunk) {
  Progress* follower = leading ? find_follower(request.follower) : nullptr;
  if (follower == nullptr) {
    return;  // the chunk was requested in an earlier term
  }
  SnapshotSending& sending = follower->snapshot;
  if (request.snapshot_id != sending.snapshot_id || request.file_id != sending.file_id ||
      sending.fetching != request.offset) {
    return;  // this chunk answers an outdated request
  }
  sending.fetching.reset();
  if (!chunk) {
    // The chunk could not be read. Start over later with the newest snapshot file.
    sending = {};
    sending.due = now + options.election_timeout_max;
    return;
  }
  ENSURE_EQ(chunk->offset, request.offset);
  ENSURE(!request.snapshot_id ||
         (chunk->snapshot_id == *request.snapshot_id && chunk->file_id == request.file_id));
  ENSURE_LE(chunk->snapshot_id.index, commit_index());
  ENSURE_GT(chunk->data.size(), 0);
  ENSURE_LE(chunk->offset + chunk->data.size(), chunk->total_bytes);
  if (chunk->offset == sending.sent) {  // otherwise the follower now wants a different chunk
    sending.snapshot_id = chunk->snapshot_id;
    sending.file_id = chunk->file_id;
    sending.total_bytes = chunk->total_bytes;
    sending.sent += chunk->data.size();
    sending.window.sent(sending.held, sending.sent, now);
    send_chunk(*follower, *std::move(chunk));
  }
  ask_chunk(*follower);
}

void Node::State::handle(MemberId from, const SnapshotResponse& response) {
  Progress* follower = note_follower(from);
  if (follower == nullptr || response.snapshot_id.index > log.last_index()) {
    return;
  }
  if (response.installed) {
    const bool news = follower->acknowledged(response.snapshot_id.index, now);
    if (follower->state == ReplicationState::kSnapshot) {
      follower->become_probe(follower->match_index, now);
    }
    if (news) {
      advance_commit_index();
      push_transfer();
    }
    return;
  }
  const SnapshotSending& sending = follower->snapshot;
  if (follower->state == ReplicationState::kSnapshot &&
      sending.snapshot_id == response.snapshot_id && sending.file_id == response.file_id &&
      response.next_offset <= sending.total_bytes) {
    go_on_with_snapshot(*follower, response);
  }
}

/// Continues the transfer after a response, which must refer to the file that is being sent.
void Node::State::go_on_with_snapshot(Progress& follower, const SnapshotResponse& response) {
  SnapshotSending& sending = follower.snapshot;
  if (response.window_bytes > 0) {
    if (response.next_offset <= sending.held) {
      return;  // this response acknowledges nothing new
    }
    sending.window.answered(response.next_offset, options.heartbeat_interval, now);
    sending.held = response.next_offset;
    sending.sent = std::max(sending.sent, sending.held);
    sending.offered = response.window_bytes;
    sending.due.reset();
  } else {
    const bool only_that_is_out = sending.offered == 0 || sending.sent == sending.held;
    if (response.next_offset == sending.held && only_that_is_out) {
      return;
    }
    if (sending.whole()) {  // the follower refused the complete file: start over after a pause
      sending = {};
      sending.due = now + 2 * options.election_timeout_max;
      return;
    }
    sending.go_back(response.next_offset, now);
  }
  if (sending.sent > sending.held || sending.whole()) {
    sending.due = now + options.snapshot_chunk_timeout;
  }
  ask_chunk(follower);
}

}  // namespace ticketd::raft
