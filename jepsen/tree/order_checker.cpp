#include <algorithm>
#include <map>
#include <unordered_map>

#include "jepsen/tree/check.h"

namespace ticketd::jepsen::tree {

namespace {

/// Records the highest zxid that any client had seen at each point in time.
class HighestZxids {
 public:
  struct Record {
    std::int64_t time_ns = 0;
    std::int64_t zxid = 0;
    std::uint32_t step = 0;
  };

  explicit HighestZxids(const StepHistory& history) {
    for (std::uint32_t at = 0; at < history.steps.size(); ++at) {
      const Step& step = history.steps[at];
      if (step.zxid == kMissing || !is_request(step.function)) continue;
      if (seen_.empty() || step.zxid > seen_.back().zxid) {
        seen_.push_back({step.time_ns, step.zxid, at});
      }
    }
  }

  /// Returns the highest zxid that any client saw before `time_ns`, or null if there is none.
  const Record* before(std::int64_t time_ns) const {
    const auto after = std::ranges::lower_bound(seen_, time_ns, {}, &Record::time_ns);
    return after == seen_.begin() ? nullptr : &*std::prev(after);
  }

 private:
  std::vector<Record> seen_;
};

/// Returns the zxid of the change that the step made, or kMissing.
std::int64_t change_of(const Step& step) {
  if (step.type != EventType::kOk) return kMissing;
  switch (step.function) {
    case StepFunction::kCreate:
      return step.created;
    case StepFunction::kSet:
      return step.modified;
    case StepFunction::kDelete:
      return step.zxid;
    default:
      return kMissing;
  }
}

}  // namespace

void check_order(const StepHistory& history, std::vector<Finding>& findings) {
  const HighestZxids seen(history);
  std::unordered_map<std::int64_t, std::uint32_t> by_change;
  // Last answer of each process.
  std::map<std::uint32_t, std::uint32_t> last;
  for (std::uint32_t at = 0; at < history.steps.size(); ++at) {
    const Step& step = history.steps[at];
    if (step.zxid == kMissing || !is_request(step.function)) continue;
    const auto [before, first] = last.try_emplace(step.process, at);
    if (!first && history.steps[before->second].zxid > step.zxid) {
      findings.push_back({"a client sees an older state than before", {before->second, at}});
    }
    before->second = at;

    const HighestZxids::Record* const known = seen.before(step.invoked_ns);
    if (step.function == StepFunction::kSync && step.type == EventType::kOk && known &&
        known->zxid > step.zxid) {
      findings.push_back(
          {"a sync misses a change that was seen before it was sent", {known->step, at}});
    }
    const std::int64_t change = change_of(step);
    if (change == kMissing) continue;
    if (known && known->zxid >= change) {
      findings.push_back(
          {"a change is ordered before one that was seen before it was sent", {known->step, at}});
    }
    const auto [other, alone] = by_change.emplace(change, at);
    if (!alone) findings.push_back({"two changes have the same zxid", {other->second, at}});
  }
}

}  // namespace ticketd::jepsen::tree
