// Receives snapshots (Raft 7). The owner writes the chunks one at a time, then installs the
// complete file. Saves of the term and vote continue in parallel, so a node can vote while it
// receives a large snapshot.
#include <utility>

#include "base/check.h"
#include "raft/state.h"

namespace ticketd::raft {

namespace {

using Install = SnapshotReception::Install;

bool is_well_formed(const SnapshotChunk& chunk) {
  return chunk.snapshot_id.index > Index(0) && chunk.total_bytes > 0 &&
         chunk.offset <= chunk.total_bytes &&
         chunk.data.size() <= chunk.total_bytes - chunk.offset &&
         (chunk.data.size() > 0 || chunk.offset == chunk.total_bytes);
}

}  // namespace

void Node::State::handle(MemberId from, const SnapshotRequest& request) {
  const SnapshotChunk& chunk = request.chunk;
  if (!is_well_formed(chunk)) {
    ++malformed;
    return;
  }
  note_leader(from);
  if (reception.install != Install::kNone) {
    if (!begins_other_file(chunk)) {
      acknowledge_chunks(from, *reception.file);
    }
    return;
  }
  if (holds_already(chunk.snapshot_id)) {
    answer_held(from, chunk.snapshot_id, chunk.file_id);
    return;
  }
  if (begins_other_file(chunk)) {
    if (reception.file && reception.file->term == request.term &&
        chunk.snapshot_id.index < reception.file->snapshot_id.index) {
      return;  // a late chunk of an older snapshot, which the leader no longer sends
    }
    drop_reception();
    reception.file = {chunk.snapshot_id, chunk.file_id, chunk.total_bytes, request.term, 0, 0};
  }
  SnapshotReception::File& file = *reception.file;
  file.term = request.term;
  const std::uint64_t received = file.received_bytes;
  const bool full = received - file.staged_bytes >= options.snapshot_window_bytes;
  // A leader may resend the same bytes with different chunk boundaries.
  const bool overlaps = chunk.offset < received && received < chunk.offset + chunk.data.size();
  if (chunk.offset > received || overlaps || (full && chunk.offset == received)) {
    ask_from(from, file);
  } else if (chunk.offset == file.received_bytes && chunk.data.size() > 0) {
    file.received_bytes += chunk.data.size();
    reception.waiting.push_back(chunk);
  } else if (chunk.offset < file.staged_bytes) {
    acknowledge_chunks(from, file);
  }  // otherwise the chunk is still being written, and is acknowledged afterwards
}

bool Node::State::begins_other_file(const SnapshotChunk& chunk) const {
  return !reception.file || reception.file->snapshot_id != chunk.snapshot_id ||
         reception.file->file_id != chunk.file_id ||
         reception.file->total_bytes != chunk.total_bytes;
}

bool Node::State::holds_already(const SnapshotId& snapshot_id) const {
  return snapshot_id.index <= commit_index() || log.matches(snapshot_id.index, snapshot_id.term);
}

/// Tells the leader that we have everything in the snapshot. The response is held back until our
/// log is durable up to the snapshot's index.
void Node::State::answer_held(MemberId to, SnapshotId snapshot_id, std::uint64_t file_id) {
  commit_as_follower(snapshot_id.index);
  send(to,
       SnapshotResponse{.term = current_term(),
                        .snapshot_id = snapshot_id,
                        .file_id = file_id,
                        .next_offset = 0,
                        .installed = true},
       snapshot_id.index);
}

/// Acknowledges the chunks received so far, and lets the leader send more.
void Node::State::acknowledge_chunks(MemberId to, const SnapshotReception::File& file) {
  send(to, SnapshotResponse{.term = current_term(),
                            .snapshot_id = file.snapshot_id,
                            .file_id = file.file_id,
                            .next_offset = file.staged_bytes,
                            .installed = false,
                            .window_bytes = options.snapshot_window_bytes});
}

/// Asks the leader to resume at the first missing byte. Later chunks that are already in flight
/// will be dropped.
void Node::State::ask_from(MemberId to, const SnapshotReception::File& file) {
  send(to, SnapshotResponse{.term = current_term(),
                            .snapshot_id = file.snapshot_id,
                            .file_id = file.file_id,
                            .next_offset = file.received_bytes,
                            .installed = false,
                            .window_bytes = 0});
}

void Node::State::staged(SnapshotId snapshot_id, std::uint64_t file_id, std::uint64_t next_offset) {
  const SnapshotReception::Staging staging{snapshot_id, file_id};
  ENSURE(reception.staging == staging);
  reception.staging.reset();
  if (!reception.file || reception.file->snapshot_id != snapshot_id ||
      reception.file->file_id != file_id) {
    return;  // this file was abandoned while the chunk was being written
  }
  SnapshotReception::File& file = *reception.file;
  ENSURE_LE(next_offset, file.total_bytes);
  const std::uint64_t expected =
      reception.waiting.empty() ? file.received_bytes : reception.waiting.front().offset;
  file.staged_bytes = next_offset;
  if (next_offset != expected) {  // the write failed, or the disk already had more bytes
    reception.waiting.clear();
    file.received_bytes = next_offset;
  }
  if (next_offset == file.total_bytes) {
    if (holds_already(snapshot_id)) {  // the log has caught up with the snapshot in the meantime
      drop_reception();
      if (leader) {
        answer_held(*leader, snapshot_id, file_id);
      }
      return;
    }
    reception.install = Install::kWanted;
    if (role != Role::kFollower) {  // do not campaign with an outdated log
      become_follower(current_term(), std::nullopt);
    }
  }
  if (leader && next_offset == expected) {
    acknowledge_chunks(*leader, file);
  } else if (leader) {
    ask_from(*leader, file);
  }
}

void Node::State::installed(SnapshotId snapshot_id, ConfigurationAt at) {
  ENSURE(reception.install == Install::kRunning);
  ENSURE(reception.file->snapshot_id == snapshot_id);
  ENSURE_GT(snapshot_id.index, commit_index());
  const std::uint64_t file_id = reception.file->file_id;
  log.reset(snapshot_id, std::move(at));
  gate.reset(snapshot_id.index);
  // Drop the held responses about the old log. They refer to entries that no longer exist.
  outbox.drop_held_log_answers();
  hard.commit_index = snapshot_id.index;
  handed_out = snapshot_id.index;
  reception.install = Install::kNone;
  drop_reception();
  if (leader) {
    answer_held(*leader, snapshot_id, file_id);
  }
}

void Node::State::install_failed(SnapshotId snapshot_id) {
  ENSURE(reception.install == Install::kRunning);
  ENSURE(reception.file->snapshot_id == snapshot_id);
  SnapshotReception::File failed = *reception.file;
  failed.received_bytes = 0;
  reception.install = Install::kNone;
  drop_reception();
  if (leader) {
    ask_from(*leader, failed);
  }
}

void Node::State::drop_reception() {
  ENSURE(reception.install != Install::kRunning);
  reception.file.reset();
  reception.waiting.clear();
  reception.install = Install::kNone;
}

}  // namespace ticketd::raft
