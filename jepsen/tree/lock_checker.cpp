#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include "jepsen/history/fault_times.h"
#include "jepsen/tree/check.h"

namespace ticketd::jepsen::tree {

namespace {

/// A period in which a client held a lock.
struct Hold {
  std::int64_t from_ns = 0, until_ns = 0;
  /// The fencing token is the zxid that created the client's znode. `zxid` is the zxid at
  /// which the client saw that its znode was first in line.
  std::int64_t fencing_token = 0, zxid = 0;
  std::uint32_t step = 0;
};

/// Checks that each holder has a higher fencing token than the previous holder. This must be true
/// even if clocks are wrong.
void check_fencing_tokens(std::vector<Hold>& holds, std::vector<Finding>& findings) {
  std::ranges::sort(holds, {},
                    [](const Hold& hold) { return std::pair(hold.zxid, hold.fencing_token); });
  for (std::size_t at = 1; at < holds.size(); ++at) {
    const Hold &before = holds[at - 1], &here = holds[at];
    if (before.fencing_token < here.fencing_token && before.zxid < here.zxid) continue;
    findings.push_back({"fencing numbers do not increase", {before.step, here.step}});
  }
}

void check_exclusion(std::vector<Hold>& holds, const FaultTimes& timing_faults,
                     std::vector<Finding>& findings) {
  std::ranges::sort(holds, {}, &Hold::from_ns);
  const Hold* longest = nullptr;
  for (const Hold& hold : holds) {
    if (longest != nullptr && hold.from_ns < longest->until_ns &&
        !timing_faults.overlaps(longest->from_ns, hold.from_ns)) {
      findings.push_back({"two clients hold a lock at the same time", {longest->step, hold.step}});
    }
    if (longest == nullptr || hold.until_ns > longest->until_ns) longest = &hold;
  }
}

}  // namespace

void check_locks(const StepHistory& history, std::vector<Finding>& findings) {
  const FaultTimes timing_faults(history, FaultTimes::Filter::kTiming, kSessionTimeoutNs);
  std::map<std::string, std::vector<Hold>> locks;
  // Maps each process to the index of its current Hold.
  std::map<std::uint32_t, std::size_t> held;
  for (std::uint32_t at = 0; at < history.steps.size(); ++at) {
    const Step& step = history.steps[at];
    std::vector<Hold>& holds = locks[step.path];
    if (step.function == StepFunction::kHolds) {
      held[step.process] = holds.size();
      // The end time is a placeholder until the matching kReleased step sets it.
      holds.push_back({step.time_ns, step.time_ns, step.created, step.zxid, at});
    } else if (step.function == StepFunction::kReleased && held.contains(step.process)) {
      holds[held.at(step.process)].until_ns = step.until_ns;
    } else if (step.function == StepFunction::kUses && step.type == EventType::kFail &&
               held.contains(step.process)) {
      const Hold& hold = holds[held.at(step.process)];
      if (timing_faults.overlaps(hold.from_ns, step.time_ns)) continue;
      findings.push_back({"a client holds a lock, but its number is too low", {hold.step, at}});
    }
  }
  for (auto& [path, holds] : locks) {
    check_fencing_tokens(holds, findings);
    check_exclusion(holds, timing_faults, findings);
  }
}

}  // namespace ticketd::jepsen::tree
