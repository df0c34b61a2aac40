// Measures the network between this member and the others.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "net/wire/status.h"
#include "replica/context.h"

namespace ticketd::replica {

/// Each report echoes the time of the last report from every other member. That yields a round trip
/// through both members' queues, and through any proxy. The minimum over a second or two is the
/// distance. Owned by Health. Use only on the event loop's thread.
class Links {
 public:
  explicit Links(const Context& context) : context_(context) {}

  void reported(raft::MemberId member, const net::MemberStatus& status);
  void receiving(raft::MemberId member, std::size_t bytes);
  void forget_former_members();
  void describe(net::MemberStatus& status) const;

  /// Returns the round trip that timeouts must allow for: 0 on a local network, or if it is
  /// unknown.
  raft::Micros round_trip(raft::MemberId member) const;
  /// See net::LinkReport::round_trip_us. Returns 0 until it was measured without load.
  raft::Micros distance(raft::MemberId member) const;
  /// Returns how much later than usual reports arrive, in either direction.
  raft::Micros lateness(raft::MemberId member, raft::Micros report_interval) const;
  /// Returns true if a report that was sent at `time` or later has been echoed.
  bool has_echoed(raft::MemberId member, raft::Time time) const;
  /// Returns net::LinkReport::streamed_bytes for both directions together.
  std::uint64_t streamed_bytes(raft::MemberId member) const;
  void check_invariants(raft::Time now) const;

 private:
  /// The samples of about a second.
  struct Period {
    raft::Time began;
    /// The totals at that time.
    raft::Micros processor_us = 0;
    std::uint64_t streamed_bytes = 0;
    unsigned samples = 0;
    raft::Micros shortest = UINT64_MAX;
  };
  struct Link {
    net::LinkReport ours, theirs;
    std::uint64_t uptime_us = 0;
    bool was_ever_idle = false;
    raft::Time reported_at;
    Period period;
    /// The last sample, and the shortest one of this period and the one before.
    raft::Micros latest = 0;
    std::optional<raft::Micros> recent;
    /// The bytes that all other members together have streamed to that member.
    std::uint64_t streamed_to_member = 0;
  };

  const Link& link_with(raft::MemberId member) const;
  std::uint64_t streamed_on_all_links() const;
  void add_sample(Link& link, raft::Micros round_trip) const;

  const Context& context_;
  std::map<raft::MemberId, Link> links_;
};

}  // namespace ticketd::replica
