#include <algorithm>
#include <map>
#include <set>
#include <unordered_map>
#include <utility>

#include "jepsen/tree/check.h"

namespace ticketd::jepsen::tree {

namespace {

/// A range of zxids during which a znode certainly existed.
struct Presence {
  std::int64_t created = 0;
  std::int64_t seen = 0;
  /// Indices of the steps that show the beginning and the end of the period.
  std::uint32_t created_step = 0, seen_step = 0;
  std::string path;
};

/// Finds the periods in which znodes existed. An ephemeral znode must exist until its session's
/// last answer, or until a client asks to delete the znode, whichever comes first.
class Presences {
 public:
  explicit Presences(const std::vector<Step>& steps) : steps_(steps) {
    for (std::uint32_t at = 0; at < steps.size(); ++at) {
      const Step& step = steps[at];
      if (step.function != StepFunction::kDelete) continue;
      const auto [known, first] = deleted_ns_.emplace(step.path, step.invoked_ns);
      if (!first) known->second = std::min(known->second, step.invoked_ns);
    }
    for (std::uint32_t at = 0; at < steps.size(); ++at) add(at);
    for (const auto& [session, answers] : answers_) extend(session, answers);
  }

  /// Returns the periods, grouped by parent znode.
  std::map<std::string, std::vector<Presence>> take() {
    std::map<std::string, std::vector<Presence>> result;
    for (auto& [key, presence] : by_node_) {
      result[parent_of(presence.path)].push_back(std::move(presence));
    }
    return result;
  }

 private:
  void add(std::uint32_t at) {
    const Step& step = steps_[at];
    if (step.function == StepFunction::kConnected) session_of_[step.process] = step.session;
    if (!is_request(step.function) || step.zxid == kMissing) return;
    if (step.function != StepFunction::kClose) {
      answers_[session_of_[step.process]].push_back(at);
    }
    if (step.type != EventType::kOk || step.created == kMissing) return;
    const auto [known, first] =
        by_node_.emplace(std::pair(step.path, step.created),
                         Presence{step.created, step.created, at, at, step.path});
    if (step.zxid > known->second.seen) {
      known->second.seen = step.zxid;
      known->second.seen_step = at;
    }
    const bool owned = step.function == StepFunction::kCreate && step.ephemeral == 1;
    if (owned) nodes_of_[step.session].emplace_back(step.path, step.created);
  }

  /// Records that the session's ephemeral znodes must have existed until its last answer, or
  /// until a client asked to delete them.
  void extend(std::int64_t session, const std::vector<std::uint32_t>& answers) {
    const auto nodes = nodes_of_.find(session);
    if (nodes == nodes_of_.end()) return;
    for (const auto& node : nodes->second) {
      const auto deleted = deleted_ns_.find(node.first);
      const std::int64_t end_ns = deleted == deleted_ns_.end() ? kNever : deleted->second;
      const auto time = [&](std::uint32_t answer) { return steps_[answer].time_ns; };
      const auto after = std::ranges::lower_bound(answers, end_ns, {}, time);
      if (after == answers.begin()) continue;
      Presence& presence = by_node_.at(node);
      const std::uint32_t last = *std::prev(after);
      if (steps_[last].zxid <= presence.seen) continue;
      presence.seen = steps_[last].zxid;
      presence.seen_step = last;
    }
  }

  const std::vector<Step>& steps_;
  std::map<std::pair<std::string, std::int64_t>, Presence> by_node_;
  std::unordered_map<std::string, std::int64_t> deleted_ns_;
  std::map<std::uint32_t, std::int64_t> session_of_;
  std::map<std::int64_t, std::vector<std::uint32_t>> answers_;
  std::map<std::int64_t, std::vector<std::pair<std::string, std::int64_t>>> nodes_of_;
};

/// An answer that shows which znodes exist: a list of children, or a NoNode error.
struct Observation {
  std::int64_t zxid = 0;
  std::uint32_t step = 0;
};

bool misses(const Step& observation, const std::string& path) {
  if (observation.error == kNoNode) return observation.path == path;
  return !std::ranges::contains(observation.names, path.substr(observation.path.size() + 1));
}

}  // namespace

void check_presence(const StepHistory& history, std::vector<Finding>& findings) {
  std::map<std::string, std::vector<Observation>> observations;
  for (std::uint32_t at = 0; at < history.steps.size(); ++at) {
    const Step& step = history.steps[at];
    if (step.function == StepFunction::kChildren && step.type == EventType::kOk) {
      observations[step.path].push_back({step.zxid, at});
    } else if (step.error == kNoNode && step.function != StepFunction::kCreate) {
      observations[parent_of(step.path)].push_back({step.zxid, at});
    }
  }
  for (auto& [parent, nodes] : Presences(history.steps).take()) {
    std::vector<Observation>& here = observations[parent];
    std::ranges::sort(here, {}, &Observation::zxid);
    std::ranges::sort(nodes, {}, &Presence::created);
    // The znodes that must exist at the current observation. The key is the last zxid at which the
    // znode is known to exist.
    std::multimap<std::int64_t, const Presence*> must_exist;
    auto next = nodes.begin();
    for (const Observation& observation : here) {
      for (; next != nodes.end() && next->created <= observation.zxid; ++next) {
        must_exist.emplace(next->seen, &*next);
      }
      must_exist.erase(must_exist.begin(), must_exist.lower_bound(observation.zxid));
      for (const auto& [seen, node] : must_exist) {
        if (!misses(history.steps[observation.step], node->path)) continue;
        findings.push_back({"an existing node is missing",
                            {node->created_step, observation.step, node->seen_step}});
      }
    }
  }
}

}  // namespace ticketd::jepsen::tree
