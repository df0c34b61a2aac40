// The leader's view of one follower.
#pragma once

#include <cstddef>
#include <deque>
#include <optional>

#include "raft/message.h"
#include "raft/options.h"
#include "raft/snapshot_window.h"

namespace ticketd::raft {

enum class ReplicationState : std::uint8_t {
  /// The leader searches for the last entry on which both logs agree, one request at a time.
  kProbe,
  /// Requests are pipelined until the window is full.
  kReplicate,
  /// The follower is receiving a snapshot, and no entries are sent.
  kSnapshot,
};

const char* to_string(ReplicationState state);

/// A snapshot transfer to one follower. The node's owner reads the chunks one at a time. Each chunk
/// is sent as soon as it has been read, until the window is full. The follower decides at which
/// offset to continue.
struct SnapshotSending {
  /// Unset until the first chunk has been read from disk.
  std::optional<SnapshotId> snapshot_id;
  std::uint64_t file_id = 0;
  std::uint64_t total_bytes = 0;
  /// The follower has all bytes before offset `held`. The bytes from `held` to `sent` are in
  /// flight.
  std::uint64_t held = 0;
  std::uint64_t sent = 0;  // held <= sent <= total_bytes
  /// Offset of the chunk that is being read from disk.
  std::optional<std::uint64_t> fetching;
  /// Number of bytes after `held` that the leader may send without waiting for another response. If
  /// this is 0, the leader may send one chunk.
  std::uint64_t offered = 0;
  SnapshotWindow window;
  /// When to resend if no response arrives.
  std::optional<Time> due;

  /// Returns true if the follower has the whole file, but has not confirmed the installation yet.
  bool whole() const { return snapshot_id && held == total_bytes; }
  /// Returns the size of the next chunk, or 0 if no chunk may be sent now.
  std::size_t next_chunk_bytes(const Options& options) const;
  /// Resumes sending at `offset`, because everything after it was lost.
  void go_back(std::uint64_t offset, Time now);
};

/// Replication progress of one follower while this node leads.
struct Progress {
  /// An unanswered append: the index of its last entry, and its size.
  struct InFlight {
    Index last;
    std::size_t bytes = 0;
  };

  Progress(MemberId member, Index last_index, Time now)
      : id(member),
        since(now),
        next_index(last_index + 1),
        changed_at(now),
        goal(last_index),
        goal_set_at(now) {}

  MemberId id;
  /// When the leader began to track this follower.
  Time since;
  /// True if the current configuration lists the follower as a voter. False for a learner, and for
  /// a member that is being removed.
  bool voter = false;

  /// The follower's log is durable and matches ours up to this index, which is always below
  /// next_index.
  Index match_index;
  Index next_index;   // next entry to send
  ReplicationState state = ReplicationState::kProbe;

  /// Highest commit index that this leader has sent to the follower. It is capped at the last entry
  /// of an append, and at match_index for a heartbeat, because the follower can commit no further.
  Index told_commit;

  /// In state kProbe, true while a probe is unanswered. Only one probe is in flight at a time.
  bool paused = false;
  /// In state kProbe, true if an earlier request got no answer. The next probe then carries no
  /// entries.
  bool probe_empty = false;
  /// Start of the current wait for a response. In state kProbe, this is when the last probe was
  /// sent. In state kReplicate, it is reset by each new acknowledgement, and by sending into an
  /// empty window.
  Time changed_at;

  /// Unanswered appends, oldest first. All end after match_index. Empty unless the state is
  /// kReplicate.
  std::deque<InFlight> window;
  std::size_t window_bytes = 0;
  /// True while entries for this follower are being read from disk.
  bool fetching = false;

  SnapshotSending snapshot;

  /// The leader's last index at a recent time. See State::due_index().
  Index goal;
  Time goal_set_at;

  /// Time of the last message that this leader received from the follower.
  std::optional<Time> heard_at;
  /// True if the connection was lost, and the follower has been silent since. Appends that were
  /// sent may be lost.
  bool lost_contact = false;
  /// The newest read round that the follower has confirmed.
  std::uint64_t round = 0;

  /// Enters state kProbe. `after` is a guess at the last index on which both logs agree.
  void become_probe(Index after, Time now);
  void become_replicate(Time now);
  void become_snapshot();

  /// Call this after sending entries up to `last`. Requires state kReplicate.
  void sent(Index last, std::size_t bytes, Time now);
  /// Records that both logs are equal up to `index`. Returns false if that was known already.
  bool acknowledged(Index index, Time now);
  /// Returns true if no further append may be sent now. An empty window has room for one append of
  /// any size.
  bool window_full(std::size_t max_count, std::size_t max_bytes) const {
    return !window.empty() && (window.size() >= max_count || window_bytes >= max_bytes);
  }
};

}  // namespace ticketd::raft
