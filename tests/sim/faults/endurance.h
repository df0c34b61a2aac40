// Keeps the cluster in a degraded state, and checks all the time which requests it serves.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/random.h"
#include "tests/sim/plan.h"
#include "tests/sim/way.h"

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

/// A state of the cluster, with its row in the table of states against requests.
struct Condition {
  std::string name;
  std::function<Expected(const Process&, Need)> expected;
  std::function<void()> begin = [] {};
  std::function<void()> end = [] {};
  /// If set, is called at random intervals of up to `renewal_max` while the condition lasts.
  std::function<void()> renew{};
  Micros renewal_max = 0;
  /// The condition is in effect from `onset` after its beginning until `lingers` after its end.
  /// It has no effect after `recovery`.
  Micros onset = 0, lingers = 0, recovery = 0;
  /// True if the beginning or the end may cause an election. Any request may fail then.
  bool disrupts = false;
  /// True if the leader may change, although no request may fail because of that.
  bool may_change_leader = false;
  /// True if members are stopped or killed. Requests at them may fail until `recovery` after their
  /// start, and a spell begins only when the cluster has recovered from the previous one.
  bool restarts = false;
  /// True if a change that members do not repeat may be left unknown when the condition begins.
  bool loses_answers = false;
  /// True if requests that must fail cannot be served even before `onset`.
  bool fails_at_once = false;
  /// Time limit for each request that must be served or refused.
  std::optional<Micros> patience{};
};

/// Runs a condition for two spells of random length, with a random gap. Meanwhile asks random
/// members in all ways, at moments that are unrelated to the condition. So one run checks that the
/// condition has its effect on each kind of request, for as long as it lasts and no longer, and
/// that its waiting times start again.
class Endurance {
 public:
  Endurance(Simulation& simulation, Random& random, Ways ways)
      : simulation_(simulation), random_(random), ways_(std::move(ways)) {}

  /// Uses each way once, in order. Call this first, on a healthy cluster.
  void prepare();
  /// Asks only `members`. Throws a Violation if an answer is wrong.
  void run(const Condition& condition, const std::vector<Process*>& members);

 private:
  struct Spell {
    Micros began = 0;
    std::optional<Micros> ended{};
  };

  /// A request that has just been answered.
  struct Asked {
    const Way& way;
    const Process& process;
    std::uint32_t life = 0;
    Micros sent = 0;
  };

  void ask_for(Micros span, bool renews);
  void ask_some(std::uint64_t one_in);
  void ask(const Way& way, Process& process);
  void await_answers();
  bool is_within_spell(Micros sent, Micros onset, Micros lingers) const;
  bool overlaps_spell(Micros sent) const;
  bool has_met_restart(const Asked& asked) const;
  Expected expected_in_transition(const Asked& asked) const;
  void check(const Asked& asked, const Response& response) const;

  Simulation& simulation_;
  Random& random_;
  const Ways ways_;
  Condition condition_;
  std::vector<Process*> members_;
  std::vector<Spell> spells_;
  std::size_t open_ = 0;
};

}  // namespace ticketd::sim
