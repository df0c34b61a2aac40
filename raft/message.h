// Messages between members, as typed values. net/ encodes and decodes them.
#pragma once

#include <variant>

#include "raft/entry.h"
#include "raft/snapshot.h"
#include "raft/types.h"

namespace ticketd::raft {

/// RequestVote (Raft 5.2, 5.4.1). With `pre_vote` set it is a PreVote (thesis 9.6), which changes
/// neither term nor vote.
struct VoteRequest {
  /// For a PreVote, the term in which the candidate would campaign.
  Term term;
  Index last_log_index;
  Term last_log_term;
  bool pre_vote = false;
  /// True if the leader requested this election to hand over leadership. Voters then respond even
  /// if they still hear from the leader.
  bool leadership_transfer = false;

  bool operator==(const VoteRequest&) const = default;
};

struct VoteResponse {
  /// If a PreVote is granted, the term from the request. Otherwise the voter's current term.
  Term term;
  bool pre_vote = false;
  bool granted = false;

  bool operator==(const VoteResponse&) const = default;
};

/// AppendEntries (Raft 5.3). A request without entries only compares the logs.
struct AppendRequest {
  Term term;
  Index prev_log_index;
  Term prev_log_term;
  Index commit_index;
  Entries entries;

  bool operator==(const AppendRequest&) const = default;
};

struct AppendResponse {
  Term term;
  bool success = false;
  /// On success, the follower's log is durable and matches the leader's up to this index. On
  /// refusal, this is the prev_log_index of the refused request.
  Index index;
  /// On refusal, a hint that lets the leader skip conflicting entries (Raft 5.3). The hint is the
  /// follower's last entry before `index` with term <= the request's prev_log_term. The leader then
  /// retries from its own last entry with index <= conflict_index and term <= conflict_term.
  Index conflict_index;
  Term conflict_term;

  /// A refusal at index 0 refuses nothing. It says that the leader's bytes are still arriving, and
  /// the leader counts it as contact.
  static AppendResponse still_receiving(Term term) { return {term, false, {}, {}, {}}; }
  bool operator==(const AppendResponse&) const = default;
};

/// Shows that the leader is alive, and carries the number of the newest read round. A response
/// confirms leadership for the rounds up to that number, but not for later ones (thesis 6.4).
struct HeartbeatRequest {
  Term term;
  /// The leader's commit index, capped at this follower's match_index.
  Index commit_index;
  std::uint64_t round = 0;

  bool operator==(const HeartbeatRequest&) const = default;
};

struct HeartbeatResponse {
  Term term;
  std::uint64_t round = 0;

  bool operator==(const HeartbeatResponse&) const = default;
};

/// InstallSnapshot (Raft 7). Each request carries one chunk.
struct SnapshotRequest {
  Term term;
  SnapshotChunk chunk;

  bool operator==(const SnapshotRequest&) const = default;
};

struct SnapshotResponse {
  Term term;
  SnapshotId snapshot_id;
  std::uint64_t file_id = 0;
  /// Offset of the next chunk that the receiver needs. The leader cannot compute this offset,
  /// because the receiver may have lost chunks in a restart.
  std::uint64_t next_offset = 0;
  /// True once the receiver has installed the snapshot durably.
  bool installed = false;
  /// Number of bytes after next_offset that the leader may send before the next response. If it is
  /// 0, the receiver wants only the chunk at next_offset, and has dropped all later ones. (Always 0
  /// in version 2 of the protocol.)
  std::uint64_t window_bytes = 0;

  bool operator==(const SnapshotResponse&) const = default;
};

/// Sent by a leader that hands over leadership. The receiver starts an election immediately (thesis
/// 3.10).
struct TimeoutNowRequest {
  Term term;
  bool by_operator = false;

  bool operator==(const TimeoutNowRequest&) const = default;
};

using Message =
    std::variant<VoteRequest, VoteResponse, AppendRequest, AppendResponse, HeartbeatRequest,
                 HeartbeatResponse, SnapshotRequest, SnapshotResponse, TimeoutNowRequest>;

/// Returns the term of the message.
Term term_of(const Message& message);

struct Envelope {
  MemberId from;
  MemberId to;
  Message message;
  /// True for the copy of a heartbeat that has passed long messages on another connection. It
  /// confirms reads and commits entries, but does not show that the leader makes progress.
  bool has_overtaken = false;

  bool operator==(const Envelope&) const = default;
};

}  // namespace ticketd::raft
