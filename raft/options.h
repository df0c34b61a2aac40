// The settings of one raft::Node.
#pragma once

#include <cstddef>
#include <cstdint>

#include "raft/log_format.h"
#include "raft/types.h"

namespace ticketd::raft {

struct Options {
  MemberId self;
  std::uint64_t seed = 0;
  /// A follower starts an election after a random time in [min, max) without a message from the
  /// leader.
  Micros election_timeout_min = 250'000;
  Micros election_timeout_max = 500'000;
  /// Timeouts grow by this many round trips (see Distances). TCP needs a little more than one to
  /// replace a lost packet.
  Micros margin_round_trips = 2;
  /// Must be well below election_timeout_min.
  Micros heartbeat_interval = 50'000;
  /// Maximum payload bytes per AppendRequest. A request with just one entry may be larger.
  std::size_t max_append_bytes = 256 << 10;
  /// Maximum number and total size of unanswered AppendRequests to one follower.
  std::size_t max_inflight_appends = 64;
  std::size_t max_inflight_bytes = 4 << 20;
  /// Maximum total size of the uncommitted entries. The leader refuses proposals that would exceed
  /// it.
  std::size_t max_uncommitted_bytes = 16 << 20;
  /// Maximum total size of the committed entries that stay in memory for followers that lag
  /// slightly.
  std::size_t cache_bytes = 8 << 20;
  /// Minimum and maximum size of snapshot chunks. The chunks are larger for followers that receive
  /// them quickly.
  std::size_t snapshot_chunk_bytes = 32 << 10;
  std::size_t max_snapshot_chunk_bytes = 256 << 10;
  /// Maximum number of snapshot bytes that the leader sends ahead of the follower's
  /// acknowledgement, and that a follower buffers before writing them. A single chunk is always
  /// allowed.
  std::size_t snapshot_window_bytes = 4 << 20;
  /// Time after which an unanswered chunk is sent again.
  Micros snapshot_chunk_timeout = 20'000'000;
  /// Maximum number of reads that may wait for a round of heartbeats. Further reads are refused.
  std::size_t max_pending_reads = 10'000;
  /// Below this format, the only configuration that a leader appends is one that raises it. Only
  /// tests change the value.
  LogFormat oldest_written_format = kOldestWrittenLogFormat;
};

}  // namespace ticketd::raft
