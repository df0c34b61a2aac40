// Keeps a cluster from issuing numbers after a recovery or a restore has replaced it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "net/transport.h"
#include "replica/context.h"
#include "services/state_machine.h"

namespace ticketd::replica {

class Peers;

/// A replacement is a later generation (old_members.h) that has served clients, and answers at the
/// address of a member. A node that knows of a replacement is fenced, and issues nothing, unless
/// its cluster has been in service ever since the replacement's first client. A cluster enters
/// service once it has a leader and its members have tried each other's addresses. It leaves
/// service after some seconds without a leader. Members share all of this in their reports.
///
/// Owned by Peers. Use only on the event loop's thread.
class Fence {
 public:
  Fence(const Context& context, const Peers& peers);

  /// Call this before the first entry is applied.
  void start();
  /// Call this after each entry with a command.
  void applied(const services::Command& command);
  void refused(const net::Peer& peer, const net::Refused& refused);
  void reported(raft::MemberId member, const net::MemberStatus& status);
  /// Call this at each report.
  void watch_service();
  /// Call this in each turn. Returns true if the members need a report now.
  bool advance();

  /// Returns true while requests must wait, because a replacement may still be found.
  bool delays_requests() const { return !replacement_ && (is_searching_ || !in_service_since_); }
  /// Returns a message for clients and operators, or an empty string if this node is not fenced.
  std::string why_fenced() const;
  /// Returns what to tell another cluster with the same data.
  net::Activity activity() const;
  net::FenceReport report() const;

 private:
  /// A time of the event loop's clock. It may lie before that clock's origin.
  using Moment = std::int64_t;
  struct Replacement {
    std::string address;
    Moment served_at = 0;
  };

  Moment ago(raft::Micros age) const;
  raft::Micros age_of(Moment moment) const;
  bool is_connected(raft::MemberId member) const;
  bool is_majority_present() const;
  bool has_tried(raft::MemberId member) const;
  bool may_be_searching(raft::MemberId member) const;
  void note_served(Moment at);
  void note_service(Moment since);
  void note_replacement(Replacement found);
  void remember();

  const Context& context_;
  const Peers& peers_;
  /// When this cluster first served a client.
  std::optional<Moment> served_at_;
  /// Set if and only if this node is fenced.
  std::optional<Replacement> replacement_;
  /// Unset while this node is fenced.
  std::optional<Moment> in_service_since_;
  /// The last time at which this node knew a leader.
  raft::Time led_at_;
  /// True from the start, and from each end of service, until this node has tried each member.
  bool is_searching_ = true;
  /// Unset while the search waits for a majority, because the network may be down until then.
  std::optional<raft::Time> search_began_;
  /// The members that have refused this node during its search.
  std::set<raft::MemberId> refusing_;
  /// Set while this node leads, and waits for the searches of the others.
  std::optional<raft::Time> waits_until_;
  /// Number of connected members at the last advance().
  std::ptrdiff_t connected_ = 0;
  /// The replicated time after the last command. Not updated once `served_at_` is set.
  std::uint64_t applied_time_us_ = 0;
  bool has_news_ = false;
  bool has_warned_ = false;
};

}  // namespace ticketd::replica
