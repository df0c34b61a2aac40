// Measures the latency of log entries on this node, and the round-trip times to followers.
#pragma once

#include <deque>
#include <map>
#include <optional>

#include "base/metrics/entry_times.h"
#include "base/metrics/histogram.h"
#include "raft/message.h"
#include "raft/types.h"
#include "services/position.h"

namespace ticketd::replica {

/// For each entry proposed by this node, records the times at which it was proposed, saved,
/// committed and applied. The cost is per entry, not per request. Holds only entries that have not
/// been applied yet, and raft::Node limits their number.
class EntryLatency {
 public:
  void proposed(services::LogPosition log_position, raft::Time now);
  // Each of these functions sets one timestamp for all entries up to the index `last`.
  void saved(raft::Index last, raft::Time now) { note(last, now, &metrics::EntryTimes::saved); }
  void committed(raft::Index last, raft::Time now) {
    note(last, now, &metrics::EntryTimes::committed);
  }
  /// Returns nullopt if this node did not propose the entry.
  std::optional<metrics::EntryTimes> applied(services::LogPosition log_position, raft::Time now);

 private:
  struct Entry {
    services::LogPosition log_position;
    metrics::EntryTimes times;
  };

  void note(raft::Index last, raft::Time now,
            metrics::Clock::time_point metrics::EntryTimes::*event);

  /// Ordered by index.
  std::deque<Entry> entries_;
};

/// Measures round trips at the leader. Only one append per follower is timed at a time, so the cost
/// of reading the clock does not grow with the number of appends in flight.
class RoundTrips {
 public:
  /// Returns true if sent() must be called for this message.
  bool is_wanted(const raft::Envelope& envelope) const;
  void sent(const raft::Envelope& envelope, raft::Time now);
  void heard(const raft::Envelope& envelope, raft::Time now);
  /// Call this when the node has stopped leading, because its appends may never be acknowledged.
  void forget_sent();

  /// Returns the durations of all round trips to the follower that were measured so far, or null if
  /// there are none.
  const metrics::Histogram* of(raft::NodeId node) const;

 private:
  struct Follower {
    /// Index of the last entry in the append that is being timed. Unset if no append is being
    /// timed.
    std::optional<raft::Index> last;
    raft::Time sent_at;
    metrics::Histogram times{metrics::kRequestBuckets};
  };

  std::map<raft::NodeId, Follower> followers_;
};

}  // namespace ticketd::replica
