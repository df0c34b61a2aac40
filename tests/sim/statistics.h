// Statistics of simulated runs. They show whether the runs reach the states that they are meant to
// test.
#pragma once

#include <array>
#include <cstdint>
#include <string>

#include "tests/sim/plan.h"

namespace ticketd::sim {

/// Situations in which two activities overlap on one node. Each activity is common, but bugs tend
/// to hide in their combinations.
enum class Overlap : unsigned {
  kInstalledBeforeRecords,    // a snapshot is installed while an entry waits for records from disk
  kCutWhileSaved,             // entries are truncated while they are being saved
  kProposedTwice,             // a leader proposes a second entry at the same index
  kTermRisesWhileInstalling,  // a higher term is saved while a snapshot is being installed
  kElectedInChange,           // a leader is elected with an uncommitted configuration
  kHandedOverInChange,        // a transfer begins with an uncommitted configuration
  kCompactedWhileRead,        // the log is compacted while it or a snapshot is read
  kMadeWhileAnotherIsRead,    // a snapshot is made while a member reads an earlier one
  kDeferredChanges,           // a checkpoint leaves deferred changes
  kCount
};

/// The statistics of one workload. See WorkloadType::report.
using WorkloadCounts = std::array<std::uint64_t, 12>;

struct Statistics {
  std::uint64_t seeds = 0;
  /// Number of successful requests that a run should reach during its faults. A run that hits its
  /// time limit counts as out_of_time. If it stays below this number, it also counts as
  /// too_few_operations.
  static constexpr std::uint64_t kMinOperations = 2'000;
  std::uint64_t operations_under_faults = 0, out_of_time = 0, too_few_operations = 0;
  /// Events: frames delivered, disk operations completed, timers fired, and requests sent.
  std::uint64_t deliveries = 0, completions = 0, timers = 0, requests = 0;
  Micros simulated = 0;
  std::uint64_t elections = 0, commits = 0, truncations = 0;
  std::uint64_t changes = 0, reads = 0, refused = 0, unknown = 0, replayed = 0, retries = 0,
                forwarded = 0, redirected = 0, given_up = 0, never_received = 0;
  /// Forwarded changes that were sent to the leader again.
  std::uint64_t repeated = 0;
  /// Requests that reused an idempotency key, requests refused for reusing a key with different
  /// parameters, and requests refused because the key table was full.
  std::uint64_t keys_again = 0, keys_reused = 0, keys_full = 0;
  std::uint64_t lost = 0, duplicated = 0, delayed = 0, damaged = 0, damage_found = 0, broken = 0,
                cut_off = 0, partitions = 0, clogs = 0;
  /// Connections that still delivered frames after one end had died, and the number of those
  /// frames.
  std::uint64_t drained = 0, after_death = 0;
  /// Requests that arrived after their connection had broken.
  std::uint64_t after_break = 0;
  /// How often flapping partitions have cut their links.
  std::uint64_t flaps = 0;
  std::uint64_t crashes = 0, crashes_in_writes = 0, stops = 0, starts = 0, pauses = 0, jumps = 0,
                slow_writes = 0, hangs = 0, io_errors = 0, full = 0, wipes = 0;
  /// Journal statistics: switches from one half of the journal to the other, delayed saves,
  /// oversized saves, unsynced writes that crashes kept, lost or tore, and flipped bits.
  std::uint64_t journal_turns = 0, saves_held_up = 0, saves_too_large = 0, writes_kept = 0,
                writes_lost = 0, writes_torn = 0, rot = 0, rot_in_promises = 0, rot_found = 0;
  /// Damage to state tables and snapshot files, how often a process met damage in its table, and
  /// how often it gave up its disk for that reason.
  std::uint64_t damaged_tables = 0, damaged_snapshots = 0, damage_met = 0, repairs = 0;
  std::uint64_t verifications = 0;
  /// Power cuts with medium or low durability, and how many of them lost acknowledged data.
  std::uint64_t power_cuts = 0, power_cuts_felt = 0;
  std::uint64_t compactions = 0, fetches = 0, snapshots_made = 0, snapshots_installed = 0,
                branches_replaced = 0, bad_snapshots = 0;
  std::uint64_t joins = 0, removals = 0, removed = 0, moves = 0, transfers = 0;
  /// How many nodes joined as permanent learners, and how many of them were promoted.
  std::uint64_t learners = 0, promotions = 0;
  PerWorkload<WorkloadCounts> workloads{};
  /// Number of log format upgrades, and number of downgraded members that could not read the new
  /// format.
  std::uint64_t upgrades = 0, outdated_nodes = 0;
  /// Number of permanently faulty nodes (see Minority), and number of probe requests.
  std::uint64_t troubled = 0, probes = 0;
  /// Runs that reached the drills, and the total number of drills started.
  std::uint64_t drilled = 0, drills = 0;
  /// Answered requests that no fault could excuse. See LivenessChecks::steady_since().
  std::uint64_t steady_requests = 0;
  /// How often LivenessChecks probed a healthy majority, and how often the check of `ticketd
  /// recover` ran.
  std::uint64_t liveness_checks = 0, recoveries = 0;
  std::uint64_t snapshot_requests = 0;
  /// Total time from the end of the faults to the first leader, in microseconds.
  std::uint64_t time_to_leader = 0;
  /// Removed nodes that still run at the end, because they cannot reach any member.
  std::uint64_t unaware_of_removal = 0;
  /// How often a fault hit a node, broken down by the node's role and activity. Network faults
  /// count against the sender. Damaged snapshot files and permanent settings, such as short logs,
  /// are not counted.
  struct FaultHits {
    std::array<std::uint64_t, 4> by_role{};
    std::uint64_t down = 0, saving = 0, installing = 0;
    bool operator==(const FaultHits&) const = default;
  };
  std::array<FaultHits, kFaults> fault_hits{};
  std::array<std::uint64_t, static_cast<std::size_t>(Overlap::kCount)> overlaps{};

  void count(Overlap meeting, bool happens) {
    overlaps[static_cast<std::size_t>(meeting)] += happens;
  }
  std::uint64_t events() const { return deliveries + completions + timers + requests; }
  std::uint64_t operations() const { return changes + reads; }
  Statistics& operator+=(const Statistics& other);
  /// Returns a report of several lines. `processor` is the processor time in seconds.
  std::string describe(double seconds, double processor) const;
};

}  // namespace ticketd::sim
