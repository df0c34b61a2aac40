#include "jepsen/series/site_check.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "base/text/format.h"
#include "jepsen/history/fault_window.h"

namespace ticketd::jepsen::series {

namespace {

struct SiteReturn {
  /// Text such as "node 1, node 3".
  std::string old_site;
  std::int64_t begin_ns = 0;
  /// When the whole new cluster had met the old site, and when it began to resume its series. Both
  /// are kNever if the old site has nothing new.
  std::int64_t met_ns = kNever, kept_ns = kNever;
  std::int64_t dropped_ns = kNever, end_ns = kNever;

  bool is_old(std::int64_t node) const {
    return (old_site + ",").contains(formatted("node {},", node));
  }
};

std::vector<SiteReturn> returns_of(const StepHistory& history) {
  std::vector<SiteReturn> returns;
  for (const auto& [time_ns, event, what] : history.faults) {
    if (event == std::string(kBeginFault).append(kReturn)) returns.push_back({what, time_ns});
    if (returns.empty()) continue;
    SiteReturn& last = returns.back();
    if (event == kKeep) last.met_ns = time_ns;
    if (event == std::string(kHealedFault).append(kKeep)) last.kept_ns = time_ns;
    if (event == std::string(kHealedFault).append(kReturn)) last.dropped_ns = time_ns;
    if (event == std::string(kEndFault).append(kReturn)) last.end_ns = time_ns;
  }
  return returns;
}

/// Returns what a request asks for, in the plural.
std::string goods_of(const Step& step) {
  if (step.function == kTakeId) return "ids";
  return step.function == kTakeLock ? "locks" : "series";
}

bool has_issued(const Step& step) {
  return step.type == EventType::kOk &&
         (is_site_request(step) || step.function == kTake || step.function == kBatch);
}

class SiteChecker {
 public:
  explicit SiteChecker(const StepHistory& history) : steps_(history.steps) {}

  /// Returns how many numbers were issued.
  std::uint64_t check_numbers(StepFunction function, const std::string& noun) {
    std::map<std::int64_t, std::uint32_t> issued;
    std::vector<std::uint32_t> highest;  // the answers with a higher number than all before them
    for (std::uint32_t at = 0; at < steps_.size(); ++at) {
      const Step& step = steps_[at];
      if (step.function != function || step.type != EventType::kOk) continue;
      const auto concurrent = std::ranges::partition_point(
          highest, [&](std::uint32_t each) { return steps_[each].time_ns < step.invoked_ns; });
      if (const auto [first, is_new] = issued.emplace(step.number, at); !is_new) {
        report(formatted("the same {} is issued twice", noun), {first->second, at});
      } else if (concurrent != highest.begin() && steps_[concurrent[-1]].number > step.number) {
        report("a later take gets a smaller " + noun, {concurrent[-1], at});
      }
      if (highest.empty() || step.number > steps_[highest.back()].number) highest.push_back(at);
    }
    return issued.size();
  }

  /// A node looks for other clusters before it serves, so the old site gets no time of grace.
  void check_old_site(const SiteReturn& site) {
    std::set<std::string> unasked{"ids", "locks", "series"};
    for (std::uint32_t at = 0; at < steps_.size(); ++at) {
      const Step& step = steps_[at];
      if (!site.is_old(step.node) || step.time_ns < site.begin_ns) continue;
      if (step.time_ns > site.dropped_ns) break;
      if (has_issued(step)) report("the old site serves " + goods_of(step), {at});
      if (has_issued(step) || step.error == kFenced) unasked.erase(goods_of(step));
    }
    for (const std::string& goods : unasked) {
      findings_.push_back(proves_nothing("the old site answered no request for " + goods));
    }
  }

  /// `keep` turns the fence into a pause at some time before it ends. A paused series answers a
  /// repeated take, so only a new reference proves that it has issued a number.
  void check_new_series(const SiteReturn& site) {
    const std::set<std::string> numbered = references_before(site.met_ns);
    const auto is_new = [&](const Step& take) { return !numbered.contains(take.path); };
    for (std::uint32_t at = 0; at < steps_.size(); ++at) {
      const Step& step = steps_[at];
      if (!is_at_new_site(step, site) || is_site_request(step)) continue;
      if (step.error == kFenced && site.met_ns == kNever) {
        report("the new cluster stops its series for a site that has nothing new", {at});
      }
      if (has_issued(step) && step.invoked_ns > site.met_ns && step.time_ns < site.kept_ns &&
          std::ranges::any_of(split(step), is_new)) {
        report("the new cluster serves series, although it lacks changes of the old site", {at});
      }
    }
  }

  /// A request may fail in an election, but its client must get a number before Step::until_ns.
  void check_new_service(const SiteReturn& site) {
    std::map<std::uint32_t, std::uint32_t> first_failures;  // by process, since its last success
    std::set<std::string> unserved{"ids", "locks"};
    for (std::uint32_t at = 0; at < steps_.size(); ++at) {
      const Step& step = steps_[at];
      if (!is_at_new_site(step, site) || !is_site_request(step)) continue;
      if (step.type == EventType::kOk) {
        first_failures.erase(step.process);
        unserved.erase(goods_of(step));
        continue;
      }
      const std::uint32_t first = first_failures.emplace(step.process, at).first->second;
      if (step.error == kFenced) {
        report("the new cluster fences its " + goods_of(step), {at});
      } else if (step.time_ns >= steps_[first].until_ns) {
        report(formatted("the new cluster serves no {} for too long", goods_of(step)), {first});
      }
    }
    for (const std::string& goods : unserved) {
      findings_.push_back(proves_nothing("the new cluster served no " + goods));
    }
  }

  std::vector<Finding> take_findings() { return std::move(findings_); }

 private:
  static bool is_at_new_site(const Step& step, const SiteReturn& site) {
    return !site.is_old(step.node) && step.invoked_ns >= site.begin_ns &&
           step.invoked_ns <= site.end_ns;
  }

  /// Returns the references that may have a number from a take that was sent by this time.
  std::set<std::string> references_before(std::int64_t time_ns) const {
    std::set<std::string> references;
    for (const Step& step : steps_) {
      if (step.type == EventType::kFail || step.invoked_ns > time_ns) continue;
      for (const Step& take : split(step)) {
        if (take.function == kTake) references.insert(take.path);
      }
    }
    return references;
  }

  /// Reports only the first violation of each kind, because the following requests repeat it.
  void report(std::string what, std::vector<std::uint32_t> steps) {
    if (std::ranges::count(findings_, what, &Finding::what) > 0) return;
    findings_.push_back({std::move(what), std::move(steps)});
  }

  const std::vector<Step>& steps_;
  std::vector<Finding> findings_;
};

}  // namespace

SiteVerdict check_sites(const StepHistory& history) {
  SiteChecker checker(history);
  SiteVerdict verdict;
  verdict.ids = checker.check_numbers(kTakeId, "id");
  verdict.fencing_numbers = checker.check_numbers(kTakeLock, "fencing number");
  for (const SiteReturn& site : returns_of(history)) {
    ++verdict.returns;
    checker.check_old_site(site);
    checker.check_new_series(site);
    checker.check_new_service(site);
  }
  verdict.fenced =
      static_cast<std::uint64_t>(std::ranges::count(history.steps, kFenced, &Step::error));
  verdict.findings = checker.take_findings();
  return verdict;
}

}  // namespace ticketd::jepsen::series
