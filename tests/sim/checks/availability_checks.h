// Keeps the cluster in a degraded state, and checks all the time which requests it serves.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/random.h"
#include "tests/sim/plan.h"
#include "tests/sim/request_kind.h"

namespace ticketd::sim {

class Simulation;

/// The required response to a request while a condition is in effect.
enum class Expected {
  kServed,
  /// Refused without delay, for that reason.
  kNoSpace,
  kNoLeader,
  /// Refused, or left unknown, perhaps after its timeout.
  kNotServed,
  /// Served, or left unknown.
  kNotRefused,
  kAnything,
};

/// A degraded state of the cluster, and the responses that it must cause.
struct Condition {
  std::string name;
  std::function<Expected(const Process&, Need)> expected;
  std::function<void()> begin = [] {};
  std::function<void()> end = [] {};
  /// If set, is called at random intervals of up to `renewal_max` while the condition lasts.
  std::function<void()> renew{};
  Micros renewal_max = 0;
  /// The condition is in effect from `onset` after its beginning until its end.
  /// It has no effect after `recovery`.
  Micros onset = 0, recovery = 0;
  /// The condition does not return sooner than this.
  Micros gap_min = 0;
  /// True if the beginning or the end may cause an election. Any request may fail then.
  bool disrupts = false;
  /// True if the leader may change, although no request may fail because of that.
  bool may_change_leader = false;
  /// True if members are stopped or killed. Requests at them may fail until `recovery` after their
  /// start, and the condition returns only when the cluster has recovered.
  bool restarts = false;
  /// True if a change that members do not repeat may be left unknown when the condition begins.
  bool loses_answers = false;
  /// True if requests that must fail cannot be served even before `onset`.
  bool fails_at_once = false;
  /// True if each kind of request has at most one open. More would overload a slow leader.
  bool limits_load = false;
  /// Time limit for each request that must be served or refused.
  std::optional<Micros> patience{};
};

/// Imposes a condition for two periods of random length, with a random gap. Meanwhile sends every
/// kind of request to random members, at moments that are unrelated to the condition. So one run
/// checks that the condition has its effect on each kind of request, for as long as it lasts and no
/// longer, and that its waiting times start again. Used by a drill.
class AvailabilityChecks {
 public:
  AvailabilityChecks(Simulation& simulation, Random& random, RequestKinds kinds)
      : simulation_(simulation), random_(random), request_kinds_(std::move(kinds)) {}

  /// Sends each kind of request once, in order. Call this first, on a healthy cluster.
  void prepare();
  /// Asks only `members`. Throws a Violation if an answer is wrong.
  void run(const Condition& condition, const std::vector<Process*>& members);

 private:
  /// A time during which the condition is imposed.
  struct Period {
    Micros began = 0;
    std::optional<Micros> ended{};
  };

  /// A request that has just been answered.
  struct Asked {
    const RequestKind& kind;
    const Process& process;
    std::uint32_t life = 0;
    Micros sent = 0;
  };

  void ask_for(Micros span, bool renews);
  void ask_some(std::uint64_t one_in);
  void ask(const RequestKind& kind, Process& process);
  void await_answers();
  bool is_within_period(Micros sent, Micros onset) const;
  bool overlaps_period(Micros sent) const;
  bool has_met_restart(const Asked& asked) const;
  Expected expected_in_transition(const Asked& asked) const;
  void check(const Asked& asked, const Response& response) const;

  Simulation& simulation_;
  Random& random_;
  const RequestKinds request_kinds_;
  Condition condition_;
  std::vector<Process*> members_;
  std::vector<Period> periods_;
  std::multiset<const RequestKind*> open_;
};

}  // namespace ticketd::sim
