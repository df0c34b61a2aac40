#include "raft/progress.h"

#include <algorithm>

#include "base/check.h"

namespace ticketd::raft {

const char* to_string(ReplicationState state) {
  switch (state) {
    case ReplicationState::kProbe:
      return "probe";
    case ReplicationState::kReplicate:
      return "replicate";
    case ReplicationState::kSnapshot:
      return "snapshot";
  }
  UNREACHABLE("unknown replication state");
}

std::size_t SnapshotSending::next_chunk_bytes(const Options& options) const {
  const std::uint64_t out = sent - held;
  if (snapshot_id && sent == total_bytes) {
    return 0;
  }
  if (out == 0 && offered == 0) {
    return options.snapshot_chunk_bytes;
  }
  const std::uint64_t room =
      std::min<std::uint64_t>({window.bytes(), offered, options.snapshot_window_bytes});
  // Fit several chunks into the window, so that the link stays busy while the next one is read.
  const std::size_t chunk = std::clamp<std::size_t>(room / 8, options.snapshot_chunk_bytes,
                                                    options.max_snapshot_chunk_bytes);
  return out == 0 || out + chunk <= room ? chunk : 0;
}

void SnapshotSending::go_back(std::uint64_t offset, Time now) {
  held = sent = offset;
  offered = 0;
  window.sends_again(now);
  due.reset();
}

void Progress::become_probe(Index after, Time now) {
  state = ReplicationState::kProbe;
  next_index = std::max(after, match_index) + 1;
  paused = false;
  probe_empty = false;
  changed_at = now;
  window.clear();
  window_bytes = 0;
  snapshot = {};
}

void Progress::become_replicate(Time now) {
  become_probe(match_index, now);
  state = ReplicationState::kReplicate;
}

void Progress::become_snapshot() {
  state = ReplicationState::kSnapshot;
  window.clear();
  window_bytes = 0;
  snapshot = {};
}

void Progress::sent(Index last, std::size_t bytes, Time now) {
  ENSURE(state == ReplicationState::kReplicate);
  ENSURE_GE(last, next_index);
  if (window.empty()) {
    changed_at = now;
  }
  window.push_back({last, bytes});
  window_bytes += bytes;
  next_index = last + 1;
}

bool Progress::acknowledged(Index index, Time now) {
  if (index <= match_index) {
    return false;
  }
  match_index = index;
  next_index = std::max(next_index, index + 1);
  if (state == ReplicationState::kReplicate) {
    changed_at = now;
  }
  while (!window.empty() && window.front().last <= index) {
    window_bytes -= window.front().bytes;
    window.pop_front();
  }
  return true;
}

}  // namespace ticketd::raft
