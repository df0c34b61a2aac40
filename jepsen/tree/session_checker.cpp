#include <algorithm>
#include <chrono>
#include <map>
#include <unordered_map>

#include "jepsen/history/fault_times.h"
#include "jepsen/tree/check.h"

namespace ticketd::jepsen::tree {

namespace {

/// Minimum time that a session must stay alive after its client receives an answer. An answer
/// implies that the leader heard from the client recently. Clients ping every quarter of the
/// session timeout, and a server answers only if it reached the leader within the last quarter.
constexpr std::int64_t kAliveNs = kSessionTimeoutNs / 3;
constexpr std::int64_t kExpiryNs = kSessionTimeoutNs * 3 / 2;
/// Electing a new leader after a fault takes a while. The new leader then gives each session its
/// full timeout.
constexpr std::int64_t kElectionNs = 1'000'000'000;

struct Client {
  std::int64_t session = kMissing;
  std::int64_t last_answer_ns = 0;
  std::uint32_t last_answer_step = 0;
  /// True if the client has requested the end of its session. The answer may have been lost.
  bool close_requested = false;
  /// Send time of the last successful sync on this connection.
  std::int64_t synced_ns = kMissing;
};

/// Sessions that have ended, and their znodes.
class EndedSessions {
 public:
  void add_node(const std::string& path, std::int64_t session) { owner_[path] = session; }
  void end(std::int64_t session, std::int64_t by_ns, std::uint32_t step) {
    end_.emplace(session, End{by_ns, step});
  }

  /// Checks a list of children that was read after a sync. The list must not contain a znode whose
  /// session ended before the sync.
  void check_list(const Step& list, std::uint32_t at, std::int64_t synced_ns,
                  std::vector<Finding>& findings) const {
    for (const std::string& name : list.names) {
      const auto owner = owner_.find(list.path + "/" + name);
      const auto ended = owner == owner_.end() ? end_.end() : end_.find(owner->second);
      if (ended == end_.end() || synced_ns <= ended->second.by_ns) continue;
      findings.push_back({"a node exists although its session is over", {ended->second.step, at}});
    }
  }

 private:
  struct End {
    std::int64_t by_ns = 0;
    std::uint32_t step = 0;
  };
  std::unordered_map<std::string, std::int64_t> owner_;
  std::map<std::int64_t, End> end_;
};

}  // namespace

void check_sessions(const StepHistory& history, std::vector<Finding>& findings) {
  const FaultTimes timing_faults(history, FaultTimes::Filter::kTiming, kSessionTimeoutNs);
  const FaultTimes faults(history, FaultTimes::Filter::kAll, kElectionNs);
  std::map<std::uint32_t, Client> clients;
  EndedSessions ended;
  for (std::uint32_t at = 0; at < history.steps.size(); ++at) {
    const Step& step = history.steps[at];
    Client& client = clients[step.process];
    switch (step.function) {
      case StepFunction::kConnected:
        if (client.session != kMissing && client.session != step.session) {
          findings.push_back({"a client got a different session instead of its own",
                              {client.last_answer_step, at}});
        }
        client.session = step.session;
        client.close_requested =
            false;  // a close sent before the reconnect can no longer take effect
        break;
      case StepFunction::kExpired:
        if (!client.close_requested && step.time_ns - client.last_answer_ns < kAliveNs &&
            !timing_faults.overlaps(client.last_answer_ns, step.time_ns)) {
          findings.push_back(
              {"a session expired while its client was active", {client.last_answer_step, at}});
        }
        ended.end(step.session, step.time_ns, at);
        client.session = client.synced_ns = kMissing;
        client.close_requested = false;
        break;
      case StepFunction::kClose:
        client.close_requested = true;
        break;
      case StepFunction::kLeft:
        if (step.session != kMissing) {
          ended.end(step.session, faults.end_of_fault_free(step.time_ns, kExpiryNs), at);
        }
        break;
      case StepFunction::kDisconnected:
        client.synced_ns = kMissing;
        break;
      default:
        break;
    }
    if (step.ephemeral == 1 && client.session != kMissing)
      ended.add_node(step.path, client.session);
    if (step.function == StepFunction::kConnected || step.zxid != kMissing) {
      client.last_answer_ns = step.time_ns;
      client.last_answer_step = at;
    }
    if (step.type != EventType::kOk) continue;
    if (step.function == StepFunction::kSync) client.synced_ns = step.invoked_ns;
    if (step.function == StepFunction::kClose) ended.end(client.session, step.time_ns, at);
    if (step.function == StepFunction::kChildren && client.synced_ns != kMissing) {
      ended.check_list(step, at, client.synced_ns, findings);
    }
  }
}

}  // namespace ticketd::jepsen::tree
