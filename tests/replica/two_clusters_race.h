// One random history of a cluster and its copies.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/random.h"
#include "tests/replica/keep_run.h"
#include "tests/replica/sites.h"
#include "tests/replica/two_clusters_ledger.h"

namespace ticketd::replica::testing {

/// The events of a race: faults, clients and operators. Nothing settles between them, and the seed
/// decides everything. two_clusters_test.cpp has the checks that follow.
class Race {
 public:
  explicit Race(std::uint64_t seed);
  Race(const Race&) = delete;
  Race& operator=(const Race&) = delete;
  ~Race();

 protected:
  struct Site {
    /// 0 for the old cluster.
    std::uint64_t parent = 0;
    /// True after `--forward clock` without a floor.
    bool has_jumped = false;
    /// Number of nodes that are gone for good, perhaps to another cluster.
    int lost_nodes = 0;
    bool has_clients = true;
    /// True until an operator has resumed the series after a recovery or a `keep`.
    bool is_paused = false;
    bool is_resuming = false;
    /// If true, the operator's list for `resume` has only what the data has.
    bool has_short_list = false;
    int keeps_begun = 0, keeps_ended = 0;
  };

  void run_events();
  /// Ends all faults and commands, and stops the clients. One node may stay absent.
  void end_events();

  void start(std::uint64_t id);
  /// If `is_calm`, the command neither stalls nor dies.
  KeepRun& keep(std::uint64_t cluster, bool has_forward, bool is_calm);
  void resume(std::uint64_t cluster);
  void note(const std::string& event);
  void violate(const std::string& property);
  /// Runs the World, and fails the test with the trace if a property was violated.
  void run_for(raft::Micros time);
  template <class Range>
  const auto& pick(const Range& range) {
    return *std::next(range.begin(), static_cast<std::ptrdiff_t>(random_.below(range.size())));
  }

  Random random_;
  const bool has_old_format_ = random_.chance(1, 4);
  Sites sites_{has_old_format_ ? raft::kOldestWrittenLogFormat - 1 : raft::kNewestLogFormat};
  Ledger ledger_{sites_, [this](const std::string& property) { violate(property); }};
  /// By the id of the cluster.
  std::map<std::uint64_t, Site> clusters_{{Sites::kOld, {}}};
  std::optional<std::uint64_t> absent_;
  int keeps_ = 0;

 private:
  void upgrade_data();
  void serve_clients();
  void write_fence(std::uint64_t id, const Cluster::FinishWrite& finish);
  void durable_step(std::uint64_t id);
  void watch_disk(std::uint64_t id);
  Forward covering_forward(const RecoveryPlan& own);
  void keep_ended(std::uint64_t cluster, const std::map<std::uint64_t, Site>& before,
                  const Result<KeepPlan>& result);
  raft::Micros any_time();
  std::uint64_t any_cluster() { return pick(clusters_).first; }
  std::uint64_t any_node();
  /// Returns one node, or all nodes of a cluster.
  Sites::Ids some_nodes(const std::string& event);

  void cut();
  void heal();
  void change_network();
  void crash();
  void crash_at_durable_step();
  void freeze();
  void revive();
  void transfer_leadership();
  void compact();
  void change_fence_writes();
  void toggle_clients();
  void back_up();
  void make_copy();
  void join();
  void keep_one();
  void keep_all();

  const raft::Time began_ = sites_.world.now();
  std::string trace_, violation_;
  /// The chances in percent that a message is lost, and that it is late.
  std::uint64_t loss_ = 0, lateness_ = 0;
  bool are_fence_writes_slow_ = false;
  std::set<std::uint64_t> failing_fence_writes_;
  /// For each node, the number of durable steps before its crash.
  std::map<std::uint64_t, std::uint64_t> steps_left_;
  std::vector<DurableState> backups_;
  std::uint64_t next_node_ = Sites::kLearner + 1;
  bool has_events_ = true;
  std::list<KeepRun> runs_;
};

}  // namespace ticketd::replica::testing
