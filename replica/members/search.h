// Delays requests after a start or an outage, until another cluster would have been found.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <set>
#include <utility>

#include "replica/context.h"

namespace ticketd::replica {

class Peers;

/// After a start or an outage, each member *searches*: it tries the address of every other member
/// once, and the addresses that Fence probes. The leader opens the cluster for requests when all
/// connected members have reported the end of their search. Without that wait, a site that returns
/// would issue numbers in the moments before it reaches its replacement.
///
/// Owned by Fence. Use only on the event loop's thread.
class Search {
 public:
  /// Probes the addresses of non-members. Returns true if each was tried since that time.
  using TryOthers = std::function<bool(raft::Time since)>;

  Search(const Context& context, const Peers& peers, TryOthers try_others)
      : context_(context), peers_(peers), try_others_(std::move(try_others)) {}

  /// Call this first in each event, because the process may have been frozen since the last one.
  void update();
  void refused(raft::MemberId member);
  void reported(raft::MemberId member, const net::FenceReport& report);
  /// See Fence::advance().
  bool advance();

  bool is_searching() const { return is_searching_; }
  bool is_open() const { return is_open_; }

 private:
  raft::Micros news_time() const;
  bool has_outage() const;
  bool answers(raft::MemberId member) const;
  bool majority_answers() const;
  bool is_connected(raft::MemberId member) const;
  bool may_be_stale(raft::MemberId member) const;
  bool has_tried(raft::MemberId member) const;
  bool may_be_searching(raft::MemberId member) const;

  const Context& context_;
  const Peers& peers_;
  const TryOthers try_others_;
  /// Followers copy this from the leader, so that an election delays no request.
  bool is_open_ = false;
  /// The last time at which this node knew a leader.
  raft::Time led_at_ = context_.began;
  /// True from the start, and from each outage, until this node has tried each address.
  bool is_searching_ = true;
  /// Unset while the search waits for a majority, because the network may be down until then.
  std::optional<raft::Time> began_ = context_.began;
  /// The members that have refused this node during its search.
  std::set<raft::MemberId> refusing_;
  /// Set while this node leads, and waits for the searches of the others.
  std::optional<raft::Time> waits_until_;
  /// Number of connected members at the last advance().
  std::ptrdiff_t connected_ = 0;
};

}  // namespace ticketd::replica
