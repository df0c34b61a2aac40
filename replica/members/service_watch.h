// Knows whether this node's cluster may issue numbers, and since when it provably could.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <set>

#include "replica/context.h"

namespace ticketd::replica {

class Peers;

/// A time of the event loop's clock. It may lie before that clock's origin.
using Moment = std::int64_t;
inline constexpr Moment kLongAgo = std::numeric_limits<Moment>::min() / 2;

/// After a start or an outage, each member *searches*: it tries the address of every other member
/// once. The leader then opens the cluster for requests. An open cluster is *in service* for as
/// long as a majority of unfenced voters keeps answering. A report may have waited in a socket, so
/// it counts from the time of our own report that it echoes.
///
/// Owned by Fence. Use only on the event loop's thread.
class ServiceWatch {
 public:
  struct Span {
    Moment since = 0;
    /// A majority has answered reports of this time.
    Moment proven_at = 0;
  };

  ServiceWatch(const Context& context, const Peers& peers);

  /// Call this first in each event, because the process may have been frozen since the last one.
  void update();
  void refused(raft::MemberId member);
  /// Call this in each turn. Returns true if the members need a report now.
  bool advance(bool may_open);
  /// Takes over the service that `member` has just reported. Returns false if it lacks proof.
  bool adopt(raft::MemberId member, Moment since);
  void close();

  bool is_searching() const { return is_searching_; }
  bool is_open() const { return is_open_; }
  /// Returns true in the first moments of a search, until the cluster opens.
  bool is_starting() const;
  bool is_connected(raft::MemberId member) const;
  /// Returns nullopt unless the cluster is in service.
  std::optional<Span> service() const;

  Moment ago(raft::Micros age) const;
  raft::Micros age_of(Moment moment) const { return static_cast<raft::Micros>(ago(0) - moment); }
  /// Returns the earliest time at which the member can have sent its last report.
  Moment answered_at(raft::MemberId member) const;
  /// Returns true if news of that time may just have arrived, even by way of another member.
  bool is_fresh(Moment moment) const;
  /// Returns true if a silence since that time is longer than any election.
  bool has_lapsed(Moment moment) const;

 private:
  Moment majority_answered_at() const;
  bool may_be_stale(raft::MemberId member) const;
  bool has_tried(raft::MemberId member) const;
  bool may_be_searching(raft::MemberId member) const;

  const Context& context_;
  const Peers& peers_;
  /// Unlike the service, this outlasts slow reports, which must not delay requests.
  bool is_open_ = false;
  /// Unset while the cluster is not open.
  std::optional<Span> service_;
  /// The last time at which this node knew a leader.
  Moment led_at_;
  /// True from the start, and from each outage, until this node has tried each member.
  bool is_searching_ = true;
  /// Unset while the search waits for a majority, because the network may be down until then.
  std::optional<raft::Time> search_began_;
  /// The members that have refused this node during its search.
  std::set<raft::MemberId> refusing_;
  /// Set while this node leads, and waits for the searches of the others.
  std::optional<raft::Time> waits_until_;
  /// Number of connected members at the last advance().
  std::ptrdiff_t connected_ = 0;
};

}  // namespace ticketd::replica
