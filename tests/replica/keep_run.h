// Runs `ticketd keep` in virtual time.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <semaphore>
#include <set>
#include <string>
#include <thread>

#include "replica/keep.h"
#include "tests/replica/sites.h"

namespace ticketd::replica::testing {

/// One run of the real replica::Keep. Its calls block, so it has a thread of its own. That thread
/// runs only while an event of the World waits for it, which keeps the test deterministic.
///
/// Checks the property "stored": after its first entry, the command reads another cluster's numbers
/// only once a majority of that cluster's voters has the fence on disk.
class KeepRun final : private KeepAccess {
 public:
  struct Script {
    /// If set, returns the operator's --forward for this cluster's numbers.
    std::function<Forward(const RecoveryPlan& own)> forward{};
    /// Called before each request, with "status", "read" or "commit". Returns how long the command
    /// stalls, or nullopt to kill it.
    std::function<std::optional<raft::Micros>(const std::string& request)> before =
        [](const std::string&) { return 0; };
    /// Returns true if the reply to a commit is lost, so that the command repeats it.
    std::function<bool()> loses_reply = [] { return false; };
    std::function<void(const Result<KeepPlan>&)> done = [](const Result<KeepPlan>&) {};
    /// Gets a description of each violation.
    std::function<void(const std::string&)> violated = fail_test;
  };

  /// The command runs on the machine of node `home`.
  KeepRun(Sites& sites, std::uint64_t cluster_id, std::uint64_t home, Script script);
  /// Kills the command if it still runs.
  ~KeepRun() override;

  bool has_ended() const { return result_.has_value(); }
  /// Runs the World until the command has ended.
  const Result<KeepPlan>& wait();

 private:
  static void fail_test(const std::string& property);

  Result<net::StatusReply> leader_status(const ClusterAt& cluster) override;
  Result<RecoveryPlan> read(const ClusterAt& cluster) override;
  Status commit(const ClusterAt& cluster, const std::string& command) override;
  void pause() override { sleep(kSecond / 4); }

  Result<KeepPlan> run(const ClusterAt& cluster);
  /// Finds the leader, and repeats `attempt` there until it returns true. Fails after a timeout.
  Status at_leader(const std::string& request, const ClusterAt& cluster,
                   const std::function<bool(std::uint64_t leader)>& attempt);
  std::optional<net::Reply> call(std::uint64_t id, const net::Call& call);
  bool has_stored_fence(const net::StatusReply& leader);
  bool reaches(std::uint64_t id);
  raft::Micros latency();
  void sleep(raft::Micros time);
  void continue_after(raft::Micros time);
  void take_turn();

  Sites& sites_;
  const std::uint64_t cluster_id_, home_;
  const Script script_;
  bool is_killed_ = false;
  bool has_committed_ = false;
  /// The clusters for which has_stored_fence() was true at a status request after the first commit.
  std::set<std::uint64_t> fenced_on_disk_;
  std::optional<Result<KeepPlan>> result_;
  std::binary_semaphore command_turn_{0}, world_turn_{0};
  Lifetime lifetime_;
  std::jthread thread_;
};

}  // namespace ticketd::replica::testing
