#include <algorithm>
#include <map>
#include <unordered_map>

#include "jepsen/tree/check.h"

namespace ticketd::jepsen::tree {

namespace {

/// Records the highest zxid that any client had seen at each point in time.
class Seen {
 public:
  struct At {
    std::int64_t time_ns = 0;
    std::int64_t zxid = 0;
    std::uint32_t step = 0;
  };

  explicit Seen(const History& history) {
    for (std::uint32_t at = 0; at < history.steps.size(); ++at) {
      const Step& step = history.steps[at];
      if (step.zxid == kNone || !is_request(step.function)) continue;
      if (seen_.empty() || step.zxid > seen_.back().zxid) {
        seen_.push_back({step.time_ns, step.zxid, at});
      }
    }
  }

  /// Returns the highest zxid that any client saw before `time_ns`, or null if there is none.
  const At* before(std::int64_t time_ns) const {
    const auto after = std::ranges::lower_bound(seen_, time_ns, {}, &At::time_ns);
    return after == seen_.begin() ? nullptr : &*std::prev(after);
  }

 private:
  std::vector<At> seen_;
};

/// Returns the zxid of the change that the step made, or kNone.
std::int64_t change_of(const Step& step) {
  if (step.type != EventType::kOk) return kNone;
  switch (step.function) {
    case Function::kCreate:
      return step.created;
    case Function::kSet:
      return step.modified;
    case Function::kDelete:
      return step.zxid;
    default:
      return kNone;
  }
}

}  // namespace

void check_order(const History& history, std::vector<Finding>& findings) {
  const Seen seen(history);
  std::unordered_map<std::int64_t, std::uint32_t> by_change;
  // Last answer of each process.
  std::map<std::uint32_t, std::uint32_t> last;
  for (std::uint32_t at = 0; at < history.steps.size(); ++at) {
    const Step& step = history.steps[at];
    if (step.zxid == kNone || !is_request(step.function)) continue;
    const auto [before, first] = last.try_emplace(step.process, at);
    if (!first && history.steps[before->second].zxid > step.zxid) {
      findings.push_back({"a client sees an older state than before", {before->second, at}});
    }
    before->second = at;

    const Seen::At* const known = seen.before(step.invoked_ns);
    if (step.function == Function::kSync && step.type == EventType::kOk && known &&
        known->zxid > step.zxid) {
      findings.push_back(
          {"a sync misses a change that was seen before it was sent", {known->step, at}});
    }
    const std::int64_t change = change_of(step);
    if (change == kNone) continue;
    if (known && known->zxid >= change) {
      findings.push_back(
          {"a change is ordered before one that was seen before it was sent", {known->step, at}});
    }
    const auto [other, alone] = by_change.emplace(change, at);
    if (!alone) findings.push_back({"two changes have the same zxid", {other->second, at}});
  }
}

}  // namespace ticketd::jepsen::tree
