#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <unordered_map>
#include <utility>

#include "base/text/format.h"
#include "jepsen/tree/check.h"

namespace ticketd::jepsen::tree {

namespace {

/// zxids of all known changes, by path and kind of watch.
class Changes {
 public:
  explicit Changes(const StepHistory& history) {
    for (const Step& step : history.steps) {
      if (step.type != EventType::kOk) continue;
      if (step.created != kMissing) {
        data_[step.path].push_back(step.created);
        data_[step.path].push_back(step.modified);
        children_[parent_of(step.path)].push_back(step.created);
      }
      if (step.function == StepFunction::kDelete) {
        data_[step.path].push_back(step.zxid);
        children_[step.path].push_back(step.zxid);
        children_[parent_of(step.path)].push_back(step.zxid);
      }
    }
    for (ByPath* const all : {&data_, &children_}) {
      for (auto& [path, zxids] : *all) std::ranges::sort(zxids);
    }
  }

  /// Returns the first change after `zxid`, or kMissing.
  std::int64_t next(bool children, const std::string& path, std::int64_t zxid) const {
    const ByPath& all = children ? children_ : data_;
    const auto found = all.find(path);
    if (found == all.end()) return kMissing;
    const auto next = std::ranges::upper_bound(found->second, zxid);
    return next == found->second.end() ? kMissing : *next;
  }

 private:
  using ByPath = std::unordered_map<std::string, std::vector<std::int64_t>>;
  ByPath data_, children_;
};

/// Tracks one client's watches, and the next change that each watch must report.
class Watcher {
 public:
  void watch(bool children, const Step& step, std::uint32_t at, std::int64_t due) {
    forget(children, step.path);
    if (due == kMissing) return;
    watches_[{children, step.path}] = {due, at, step.type == EventType::kFail};
    due_.emplace(due, children, step.path);
  }

  void on_event(const Step& event) {
    if (event.function != StepFunction::kChildrenChanged) forget(false, event.path);
    if (event.function == StepFunction::kChildrenChanged ||
        event.function == StepFunction::kNodeDeleted) {
      forget(true, event.path);
    }
  }

  /// Drops the watches on znodes that do not exist yet. If such a znode is created and deleted
  /// while the client is disconnected, the client gets no event, and that is correct.
  void disconnect() {
    std::vector<std::string> missing;
    for (const auto& [key, watch] : watches_) {
      if (watch.missing) missing.push_back(key.second);
    }
    for (const std::string& path : missing) forget(false, path);
  }

  void expire() {
    watches_.clear();
    due_.clear();
  }

  void on_answer(const Step& answer, std::uint32_t at, std::vector<Finding>& findings) {
    while (!due_.empty() && std::get<0>(*due_.begin()) <= answer.zxid) {
      const auto [due, children, path] = *due_.begin();
      findings.push_back(
          {formatted("a client watches {}, but sees change {} before it is notified", path, due),
           {watches_.at({children, path}).step, at}});
      forget(children, path);
    }
  }

 private:
  struct Watch {
    std::int64_t due = 0;
    std::uint32_t step = 0;
    /// True if the znode did not exist when the watch was set.
    bool missing = false;
  };

  void forget(bool children, const std::string& path) {
    const auto found = watches_.extract({children, path});
    if (!found.empty()) due_.erase({found.mapped().due, children, path});
  }

  /// Keyed by (children, path), where `children` is true for a watch on the znode's children.
  std::map<std::pair<bool, std::string>, Watch> watches_;
  std::set<std::tuple<std::int64_t, bool, std::string>> due_;
};

void check_events(const StepHistory& history, std::vector<Finding>& findings) {
  const Changes changes(history);
  std::map<std::uint32_t, Watcher> clients;
  for (std::uint32_t at = 0; at < history.steps.size(); ++at) {
    const Step& step = history.steps[at];
    Watcher& client = clients[step.process];
    if (step.function == StepFunction::kDisconnected) client.disconnect();
    if (step.function == StepFunction::kExpired) client.expire();
    if (step.function >= StepFunction::kNodeCreated &&
        step.function <= StepFunction::kChildrenChanged) {
      client.on_event(step);
    }
    if (!is_request(step.function) || step.zxid == kMissing) continue;
    client.on_answer(step, at, findings);
    const bool misses = step.function == StepFunction::kExists && step.error == kNoNode;
    if (step.watch != 1 || (step.type != EventType::kOk && !misses)) continue;
    const bool children = step.function == StepFunction::kChildren;
    client.watch(children, step, at, changes.next(children, step.path, step.zxid));
  }
}

void check_copies(const StepHistory& history, std::vector<Finding>& findings) {
  using Nodes = std::map<std::string, std::uint32_t>;
  std::map<std::uint32_t, Nodes> copies;
  Nodes found;
  for (std::uint32_t at = 0; at < history.steps.size(); ++at) {
    const Step& step = history.steps[at];
    if (step.function == StepFunction::kCopied) copies[step.process][step.path] = at;
    if (step.function == StepFunction::kFound) found[step.path] = at;
  }
  if (found.empty()) return;
  for (const auto& [process, copy] : copies) {
    for (const auto& [path, at] : found) {
      const auto copied = copy.find(path);
      if (copied == copy.end()) {
        findings.push_back(
            {formatted("a node is missing from the copy of process {}", process), {at}});
      } else if (history.steps[at].data != history.steps[copied->second].data) {
        findings.push_back({"a copy is outdated", {at, copied->second}});
      }
    }
    for (const auto& [path, at] : copy) {
      if (!found.contains(path)) findings.push_back({"a copy has a deleted node", {at}});
    }
  }
}

}  // namespace

void check_watches(const StepHistory& history, std::vector<Finding>& findings) {
  check_events(history, findings);
  check_copies(history, findings);
}

}  // namespace ticketd::jepsen::tree
