// Demands a reason for each request that is not served.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "tests/sim/plan.h"
#include "tests/sim/request_kind.h"

namespace ticketd::sim {

class Process;
class Simulation;

/// The properties of a request that decide whether it may fail.
struct RequestTraits {
  Need need = Need::kSpace;
  /// True if the service may refuse the request as busy even in a healthy cluster, because the
  /// request can reach one of the service's own limits.
  bool may_be_busy = false;
  /// True if the outcome may be unknown even in a healthy cluster.
  bool may_be_unknown = false;
  /// True for a transaction that starts over after each conflict, until its time is up.
  bool may_conflict = false;
};

/// The audits accept any refusal that has no effect. This class also checks that the documentation
/// allows it: space was low, a limit was reached, or a fault has affected the member or the
/// majority. Owned by the Simulation.
class RefusalChecks {
 public:
  explicit RefusalChecks(Simulation& simulation) : simulation_(simulation) {}

  /// Call this whenever a member is low on space, or receives a report of low space.
  void note_low_space();
  /// Call this with every answer. Throws a Violation if the request should have been served.
  void check(const Process& process, std::string_view what, RequestTraits traits, Micros sent,
             const Response& response) const;
  /// Like check(), for a part of a call. Does not count it in the statistics.
  void check_part(const Process& process, std::string_view what, RequestTraits traits, Micros sent,
                  const Response& response) const;
  /// Returns true if no fault excuses the failure of a request that was sent at that time.
  bool is_steady(const Process& process, Micros sent) const;

 private:
  Simulation& simulation_;
  std::optional<Micros> space_was_low_at_;
};

}  // namespace ticketd::sim
