// Each grant of a lock has a fencing number. The number becomes *outdated* when an answer shows
// that the grant has ended: a larger number was granted, or this number was released or refused.
// The checks enforce two main rules. A request that is sent with an outdated number must not
// succeed. A number must not become outdated while its holder may still rely on the lock.
#include "jepsen/lock/check.h"

#include <algorithm>
#include <map>
#include <optional>

#include "base/text/format.h"
#include "jepsen/history/fault_times.h"
#include "jepsen/run_result.h"

namespace ticketd::jepsen::lock {

namespace {

constexpr std::int64_t kTrustNs = std::chrono::nanoseconds(kTrustTime).count();

bool is_ok(const Step& step, StepFunction function) {
  return step.function == function && step.type == EventType::kOk;
}

/// Returns true if the answer says that the client holds the lock.
bool confirms(const Step& step) {
  return is_ok(step, StepFunction::kTake) || is_ok(step, StepFunction::kRenew);
}

bool had_no_effect(const Step& step) {
  return step.type == EventType::kFail && step.error != kRefused;
}

/// Returns n if the step proves that all fencing numbers below n are outdated for its lock. Returns
/// 0 if the step proves nothing.
std::int64_t outdates_below(const Step& step) {
  if (confirms(step)) return step.number;
  const bool ends = is_ok(step, StepFunction::kRelease) ||
                    (step.function != StepFunction::kTake && step.error == kRefused);
  return ends ? step.number + 1 : 0;
}

/// Checks the steps of one lock. run() takes the steps as indices into StepHistory::steps, sorted
/// by the time of their answers.
class LockChecker {
 public:
  LockChecker(const StepHistory& history, const FaultTimes& clock_faults, Verdict& verdict)
      : history_(history), clock_faults_(clock_faults), verdict_(verdict) {}

  void run(const std::vector<std::uint32_t>& steps) {
    for (const std::uint32_t at : steps) note(at);
    for (const std::uint32_t at : steps) check_order(at);
    for (const auto& [number, hold] : holds_) check_exclusion(number, hold);
    count_handovers();
    check_service(steps);
  }

 private:
  /// Everything that happened with one fencing number.
  struct Hold {
    /// The successful takes and renewals.
    std::vector<std::uint32_t> confirmations;
    /// Send time of the first release request that may have taken effect.
    std::int64_t released_ns = kNever;
    /// The first write that the resource rejected.
    std::optional<std::uint32_t> rejection;
  };

  const Step& step(std::uint32_t at) const { return history_.steps[at]; }

  void note(std::uint32_t at) {
    const Step& here = step(at);
    const std::int64_t below = outdates_below(here);
    if (below > (outdated_.empty() ? 0 : outdated_.rbegin()->first)) outdated_[below] = at;
    if (here.number == kMissing) return;
    Hold& hold = holds_[here.number];
    if (confirms(here)) {
      hold.confirmations.push_back(at);
    } else if (here.function == StepFunction::kRelease && !had_no_effect(here)) {
      hold.released_ns = std::min(hold.released_ns, here.invoked_ns);
    } else if (here.function == StepFunction::kUses && here.type == EventType::kFail) {
      ++verdict_.rejected;
      if (!hold.rejection) hold.rejection = at;
    }
  }

  /// Returns the first step that proves that this fencing number is outdated.
  std::optional<std::uint32_t> outdated_by(std::int64_t number) const {
    const auto found = outdated_.upper_bound(number);
    return found == outdated_.end() ? std::nullopt : std::optional(found->second);
  }

  /// Checks that no request succeeds with an outdated fencing number, even if clocks are wrong.
  void check_order(std::uint32_t at) {
    const Step& here = step(at);
    const bool releases = is_ok(here, StepFunction::kRelease);
    if (!releases && !confirms(here)) return;
    // A retried release only repeats the original answer, so judge it by when the first attempt was
    // sent.
    const std::int64_t sent_ns = releases ? holds_.at(here.number).released_ns : here.invoked_ns;
    const auto outdated = outdated_by(here.number);
    if (!outdated || step(*outdated).time_ns >= sent_ns) return;
    const char* const what = releases ? "a release succeeds with an outdated number"
                             : here.function == StepFunction::kRenew
                                 ? "a renewal succeeds with an outdated number"
                                 : "fencing numbers do not increase";
    verdict_.findings.push_back({what, {*outdated, at}});
  }

  /// Checks that the lock is not lost while its holder may rely on it.
  void check_exclusion(std::int64_t number, const Hold& hold) {
    const auto report_if_trusted = [&](std::uint32_t at, const char* what) {
      if (const auto reason = trusted_at(hold, step(at).time_ns)) {
        verdict_.findings.push_back({what, {*reason, at}});
      }
    };
    if (const auto outdated = outdated_by(number)) {
      report_if_trusted(*outdated, confirms(step(*outdated))
                                       ? "two clients hold a lock at the same time"
                                       : "a lock is lost before its time to live is over");
    }
    if (hold.rejection) {
      report_if_trusted(*hold.rejection, "the resource rejects a write from a valid holder");
    }
  }

  /// Returns a successful take or renewal that lets the holder rely on the lock at `time_ns`, if
  /// any. Ignores a request if a clock fault occurred between that request and `time_ns`.
  std::optional<std::uint32_t> trusted_at(const Hold& hold, std::int64_t time_ns) const {
    if (time_ns >= hold.released_ns) return std::nullopt;
    for (const std::uint32_t at : hold.confirmations) {
      const std::int64_t sent_ns = step(at).invoked_ns;
      const bool covers = sent_ns <= time_ns && time_ns - sent_ns < kTrustNs;
      if (covers && !clock_faults_.overlaps(sent_ns, time_ns)) return at;
    }
    return std::nullopt;
  }

  void count_handovers() {
    std::optional<std::uint32_t> previous;
    for (const auto& [number, hold] : holds_) {
      if (hold.confirmations.empty()) continue;
      const std::uint32_t owner = step(hold.confirmations.front()).process;
      if (previous && *previous != owner) ++verdict_.handovers;
      previous = owner;
    }
  }

  /// Checks that some client gets the lock after the last fault. A correct run always passes,
  /// because each client takes its lock once more at the end.
  void check_service(const std::vector<std::uint32_t>& steps) {
    const std::int64_t last_fault_ns = history_.faults.empty() ? 0 : history_.faults.back().time_ns;
    const bool served = std::ranges::any_of(steps, [&](std::uint32_t at) {
      return is_ok(step(at), StepFunction::kTake) && step(at).invoked_ns >= last_fault_ns;
    });
    if (served) return;
    verdict_.findings.push_back({"nobody gets a lock after the last fault", {steps.back()}});
  }

  const StepHistory& history_;
  const FaultTimes& clock_faults_;
  Verdict& verdict_;
  std::map<std::int64_t, Hold> holds_;
  /// Maps n to the first step that proves that all fencing numbers below n are outdated. Larger
  /// keys map to later steps.
  std::map<std::int64_t, std::uint32_t> outdated_;
};

/// Checks that no fencing number is granted to two owners. All locks share one counter, so the
/// check covers all locks together.
void check_owners(const StepHistory& history, std::vector<Finding>& findings) {
  std::map<std::int64_t, std::uint32_t> first_take;
  for (std::uint32_t at = 0; at < history.steps.size(); ++at) {
    const Step& step = history.steps[at];
    if (!is_ok(step, StepFunction::kTake)) continue;
    const std::uint32_t first = first_take.try_emplace(step.number, at).first->second;
    if (history.steps[first].process != step.process) {
      findings.push_back({"one number has two owners", {first, at}});
    }
  }
}

}  // namespace

Verdict check(const StepHistory& history) {
  Verdict verdict;
  std::map<std::string, std::vector<std::uint32_t>> locks;
  for (std::uint32_t at = 0; at < history.steps.size(); ++at) {
    const Step& step = history.steps[at];
    locks[step.path].push_back(at);
    if (!is_request(step.function)) continue;
    ++verdict.requests;
    if (had_no_effect(step)) ++verdict.failed;
    if (step.type == EventType::kInfo) ++verdict.unknown;
  }
  check_owners(history, verdict.findings);
  const FaultTimes clock_faults(history, FaultTimes::Filter::kClocks, 0);
  for (const auto& [name, steps] : locks) LockChecker(history, clock_faults, verdict).run(steps);
  if (verdict.handovers == 0) {
    verdict.findings.push_back(proves_nothing("no lock changed hands"));
  }
  return verdict;
}

std::string describe(const StepHistory& history, const Verdict& verdict) {
  return formatted(
      "{} lock requests: {} failed, {} unknown; locks changed hands {} times; {} writes with an "
      "old number were rejected\n"
      "the locks: {}\n"
      "{}",
      verdict.requests, verdict.failed, verdict.unknown, verdict.handovers, verdict.rejected,
      name_of(rating_of(verdict.findings)), describe(history, verdict.findings));
}

}  // namespace ticketd::jepsen::lock
