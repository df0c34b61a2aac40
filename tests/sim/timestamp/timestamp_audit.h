// Checks the promises of timestamps.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "raft/types.h"
#include "services/timestamp/request.h"

namespace ticketd::sim {

/// Compares each answer with the earlier answers, the committed bounds, and the true time. Throws a
/// Violation if it is wrong. All times are microseconds since 1970. Owned by the workload.
class TimestampAudit {
 public:
  /// Describes a request at the moment when its client sent it.
  struct Sent {
    timestamp::Request request;
    std::uint64_t at_us = 0;
    /// The largest timestamp that any client had received.
    std::uint64_t largest = 0;
    std::uint32_t process = 0;
    /// Counts the requests of all clients.
    std::uint64_t number = 0;
  };

  /// Timestamps are compared with the time only if no machine's clock is ever wrong.
  explicit TimestampAudit(bool has_good_clocks) : has_good_clocks_(has_good_clocks) {}

  /// Call this whenever a process leads, from its election on. `clock_us` is the clock that it
  /// uses.
  void leads(raft::Term term, std::uint64_t clock_us, std::uint64_t now_us);
  void committed(raft::Index index, raft::Term term, std::uint64_t bound);
  /// Call this in the order in which the requests reach each process.
  Sent send(const timestamp::Request& request, std::uint32_t process, std::uint64_t now_us);
  void answered(const Sent& sent, const timestamp::Answer& answer, std::uint64_t now_us);

  std::uint64_t bound() const { return raises_.empty() ? 0 : raises_.back().bound; }
  std::uint64_t bound_at(raft::Index index) const;
  std::uint64_t raises() const { return raises_.size(); }
  std::uint64_t largest() const { return received_.empty() ? 0 : received_.rbegin()->second; }

 private:
  struct Raised {
    raft::Index index;
    raft::Term term;
    std::uint64_t bound = 0;
  };
  struct Served {
    std::uint64_t number = 0, last = 0;
  };

  void check_order(const Sent& sent, const timestamp::Taken& taken);
  void check_time(const Sent& sent, const timestamp::Taken& taken, std::uint64_t now_us) const;

  const bool has_good_clocks_;
  /// The entries that have raised the bound, in order.
  std::vector<Raised> raises_;
  /// The last timestamp of each answer, by its first one.
  std::map<std::uint64_t, std::uint64_t> received_;
  /// The request that each process has served last.
  std::map<std::uint32_t, Served> served_;
  std::uint64_t requests_ = 0;
  std::map<raft::Term, std::uint64_t> elected_at_us_;
  /// The terms whose leader's clock was outvoted by reports that had been held up.
  std::set<raft::Term> misled_;
};

}  // namespace ticketd::sim
