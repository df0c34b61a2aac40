#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <unordered_map>
#include <utility>

#include "jepsen/tree/check.h"

namespace ticketd::jepsen::tree {

namespace {

/// One version of a znode's data.
struct NodeVersion {
  std::int64_t zxid = 0;
  std::int64_t created = 0;
  std::int64_t version = 0;
  /// Index of a step in which a client observed this version.
  std::uint32_t step = 0;
};

/// All known versions of all znodes.
class NodeVersions {
 public:
  NodeVersions(const StepHistory& history, std::vector<Finding>& findings)
      : steps_(history.steps), findings_(findings) {
    compute_deadlines();
    for (std::uint32_t at = 0; at < steps_.size(); ++at) {
      const Step& step = steps_[at];
      if (step.function != StepFunction::kCreate && step.function != StepFunction::kSet) continue;
      writers_.emplace(step.data, at);
      if (step.type == EventType::kOk)
        add_version(step.path, {step.modified, step.created, step.version, at});
      if (step.type == EventType::kInfo) unanswered_[step.path].push_back(at);
    }
    for (std::uint32_t at = 0; at < steps_.size(); ++at) {
      if (steps_[at].function == StepFunction::kGet && steps_[at].type == EventType::kOk)
        check_read(at);
      if (steps_[at].function == StepFunction::kExists && steps_[at].type == EventType::kOk)
        check_sequential(at);
    }
    for (auto& [path, all] : versions_) {
      std::ranges::stable_sort(all, {}, &NodeVersion::zxid);
      const auto is_same = [](const NodeVersion& a, const NodeVersion& b) {
        return a.zxid == b.zxid;
      };
      all.erase(std::unique(all.begin(), all.end(), is_same), all.end());
    }
  }

  /// Checks that a write accounts for each znode version that no client observed. Each such version
  /// is matched with a different unanswered write, earliest deadline first.
  void check_versions() {
    for (const auto& [path, all] : versions_) {
      const std::vector<std::uint32_t> unanswered = unseen_writes(path);
      auto next = unanswered.begin();
      std::multiset<std::int64_t> latest;
      for (std::size_t at = 0; at < all.size(); ++at) {
        const bool same = at > 0 && all[at - 1].created == all[at].created;
        const std::int64_t before = same ? all[at - 1].version : 0;
        if (same && all[at].version <= before) {
          add_finding("a znode's version did not increase", {all[at - 1].step, all[at].step});
        }
        std::int64_t missing = all[at].version - before - 1;
        if (missing <= 0) continue;
        const std::int64_t known_ns = steps_[all[at].step].time_ns;
        for (; next != unanswered.end() && steps_[*next].invoked_ns < known_ns; ++next) {
          latest.insert(deadline_zxid(*next));
        }
        const std::int64_t after = same ? all[at - 1].zxid : all[at].created;
        latest.erase(latest.begin(), latest.upper_bound(after));
        for (; missing > 0 && !latest.empty(); --missing) latest.erase(latest.begin());
        if (missing > 0) add_finding("a znode has more versions than writes", {all[at].step});
      }
    }
  }

  /// Checks that each answer agrees with the state of the tree at the zxid in that answer.
  void check_answers() {
    for (std::uint32_t at = 0; at < steps_.size(); ++at) {
      const Step& step = steps_[at];
      if (step.function == StepFunction::kSet && step.type == EventType::kOk &&
          step.expected != kMissing && step.version != step.expected + 1) {
        add_finding("a conditional write succeeded on the wrong version", {at});
      }
      const bool reads =
          step.function == StepFunction::kGet || step.function == StepFunction::kExists;
      if (reads && step.type == EventType::kOk) {
        const auto [now, next] = versions_around(step.path, step.modified);
        if (next && next->zxid <= step.zxid)
          add_finding("a read returned stale data", {next->step, at});
      }
      if (step.error == kBadVersion && step.expected != kMissing) {
        const auto [now, next] = versions_around(step.path, step.zxid);
        if (now && next && now->version == step.expected && next->created == now->created &&
            next->version == now->version + 1) {
          add_finding("a write was refused although its version was correct",
                      {now->step, next->step, at});
        }
      }
    }
  }

 private:
  void add_finding(std::string what, std::vector<std::uint32_t> steps) {
    findings_.push_back({std::move(what), std::move(steps)});
  }

  void add_version(const std::string& path, NodeVersion version) {
    versions_[path].push_back(version);
  }

  /// Computes the deadline of each unanswered write: the first answer that its client received
  /// after reconnecting. The write cannot have taken effect later.
  void compute_deadlines() {
    struct Client {
      std::vector<std::uint32_t> unanswered;
      bool connected = false;
    };
    std::map<std::uint32_t, Client> clients;
    for (std::uint32_t at = 0; at < steps_.size(); ++at) {
      const Step& step = steps_[at];
      Client& client = clients[step.process];
      if (step.function == StepFunction::kConnected) client.connected = true;
      if (step.function == StepFunction::kDisconnected) client.connected = false;
      if (!is_request(step.function)) continue;
      if (step.type == EventType::kInfo) {
        client.unanswered.push_back(at);
        client.connected = false;
      } else if (client.connected) {
        for (const std::uint32_t unanswered : std::exchange(client.unanswered, {}))
          deadlines_[unanswered] = at;
      }
    }
  }

  void check_deadline(std::uint32_t unanswered, std::int64_t zxid, std::uint32_t seen_by) {
    const auto latest = deadlines_.find(unanswered);
    if (latest == deadlines_.end() || zxid <= steps_[latest->second].zxid) return;
    add_finding("an unanswered write took effect after its client had reconnected",
                {unanswered, latest->second, seen_by});
    deadlines_.erase(latest);
  }

  void check_read(std::uint32_t at) {
    const Step& step = steps_[at];
    const auto writer = writers_.find(step.data);
    if (writer == writers_.end()) return add_finding("data that was never written", {at});
    const Step& wrote = steps_[writer->second];
    if (wrote.type == EventType::kFail) {
      return add_finding("data of a refused write", {writer->second, at});
    }
    if (wrote.type == EventType::kInfo) check_deadline(writer->second, step.modified, at);
    const auto [known, first] = changes_.emplace(writer->second, step.modified);
    const std::int64_t change = wrote.type == EventType::kOk ? wrote.modified : known->second;
    if (change != step.modified) add_finding("a write took effect twice", {writer->second, at});
    add_version(step.path, {step.modified, step.created, step.version, at});
  }

  /// Checks that an unanswered create of a sequential znode took effect before its client
  /// reconnected. Does nothing unless step `at` observed such a znode.
  void check_sequential(std::uint32_t at) {
    constexpr std::size_t kDigits = 10;
    const Step& step = steps_[at];
    if (step.path.size() < kDigits) return;
    const auto unanswered = unanswered_.find(step.path.substr(0, step.path.size() - kDigits));
    if (unanswered == unanswered_.end() || steps_[unanswered->second.front()].sequential != 1)
      return;
    check_deadline(unanswered->second.front(), step.created, at);
  }

  /// Returns the unanswered writes whose data no client ever saw, in the order in which they were
  /// sent.
  std::vector<std::uint32_t> unseen_writes(const std::string& path) const {
    const auto unanswered = unanswered_.find(path);
    if (unanswered == unanswered_.end()) return {};
    std::vector<std::uint32_t> unseen;
    std::ranges::copy_if(unanswered->second, std::back_inserter(unseen),
                         [&](std::uint32_t step) { return !changes_.contains(step); });
    std::ranges::sort(unseen, {}, [&](std::uint32_t step) { return steps_[step].invoked_ns; });
    return unseen;
  }

  std::int64_t deadline_zxid(std::uint32_t unanswered) const {
    const auto latest = deadlines_.find(unanswered);
    return latest == deadlines_.end() ? kNever : steps_[latest->second].zxid;
  }

  /// Returns the znode's version at this zxid, and the version after it. Each is null if unknown.
  std::pair<const NodeVersion*, const NodeVersion*> versions_around(const std::string& path,
                                                                    std::int64_t zxid) const {
    const auto found = versions_.find(path);
    if (found == versions_.end()) return {};
    const auto next = std::ranges::upper_bound(found->second, zxid, {}, &NodeVersion::zxid);
    return {next == found->second.begin() ? nullptr : &*std::prev(next),
            next == found->second.end() ? nullptr : &*next};
  }

  const std::vector<Step>& steps_;
  std::vector<Finding>& findings_;
  /// The step that wrote each piece of data.
  std::unordered_map<std::int64_t, std::uint32_t> writers_;
  std::unordered_map<std::string, std::vector<NodeVersion>> versions_;
  /// Writes without an answer, by path.
  std::unordered_map<std::string, std::vector<std::uint32_t>> unanswered_;
  /// For each unanswered write, the index of the step that is its deadline. Once that step was
  /// answered, the write can no longer take effect.
  std::unordered_map<std::uint32_t, std::uint32_t> deadlines_;
  /// Maps each write to the zxid at which a client first saw the written data.
  std::unordered_map<std::uint32_t, std::int64_t> changes_;
};

}  // namespace

void check_data(const StepHistory& history, std::vector<Finding>& findings) {
  NodeVersions versions(history, findings);
  versions.check_versions();
  versions.check_answers();
}

}  // namespace ticketd::jepsen::tree
