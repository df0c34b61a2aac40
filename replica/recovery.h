// Disaster recovery, for when a majority has lost acknowledged data. One node starts a new cluster
// from its own data, and moves every sequence forward past all numbers that the lost nodes may have
// issued. A sequence that existed only on the lost nodes cannot be distinguished from a new one, so
// new sequences also start at a higher number.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "raft/configuration.h"
#include "raft/types.h"
#include "replica/services.h"
#include "services/marks.h"
#include "services/records.h"
#include "services/state_store.h"
#include "services/ticket/query.h"
#include "store/lmdb_disk.h"
#include "store/offline/restoration.h"

namespace ticketd::replica {

/// The last number that a sequence can issue.
inline constexpr std::uint64_t kLastNumber = std::numeric_limits<std::uint64_t>::max();

/// What other data knows about a series. See awaited_numbers.h.
struct AwaitedSeries {
  /// Set if only the other data has the series.
  std::optional<series::Definition> missing;
  /// The last number of each period in which the other data is ahead.
  std::vector<series::LastNumber> numbers;
};

struct RecoveryPlan {
  /// Identity of the node before the recovery, including the id of the old cluster.
  store::Identity before;
  raft::Configuration members;
  /// Term and index of the last entry in this node's log. Compare them with those of other nodes to
  /// find the node with the newest data.
  raft::Term last_term;
  raft::Index last_index;
  raft::Index commit_index;
  bool must_rejoin = false;
  /// The data contains every change that its cluster has made up to this mark.
  fence::Mark mark;
  /// The acceptances in the data, which the new cluster inherits.
  std::vector<fence::Acceptance> accepted;
  /// The count of numbers that each sequence skips. If unset, sequences are raised to the clock
  /// instead. That repeats no number whatever was lost, unless a sequence has outrun the clock.
  std::optional<std::uint64_t> forward = 0;
  /// The Unix time of the recovery. Set it right before the plan is carried out.
  std::uint64_t clock_ms = 0;
  /// The Unix time of the last known write to this data, or to an included copy.
  std::uint64_t last_write_s = 0;
  /// Every sequence with its last known number, assuming that the whole log is committed. The
  /// number is unset for a sequence that is known only from `floors`.
  std::vector<ticket::Found> sequences;
  /// Maps a sequence to its floor, which is the last issued number according to the operator. Such
  /// a sequence continues at floor + 1 instead of moving forward.
  std::map<std::string, std::uint64_t> floors;
  /// Unknown sequences whose floor has no effect, because it is below the number at which new
  /// sequences started before this recovery.
  std::vector<std::string> unused_floors;
  /// The first number of new named sequences before this recovery. Only recoveries raise it.
  std::uint64_t old_beginning = 0;
  /// A lower limit for beginning().
  std::uint64_t beginning_floor = 0;
  /// Records that the services need in order to build their recovery commands
  /// (services::StateMachine::recovery()).
  std::vector<services::Record> records;
  /// The records of the series' periods, by key.
  std::map<std::string, std::string> periods;
  /// Filled by include(), by the name of the series.
  std::map<std::string, AwaitedSeries> awaited;
  /// The replicated clock's value in the state from which `records` were read.
  std::uint64_t stamp_us = 0;
  /// Peer addresses at which the new cluster looks for old members, besides those in `members`.
  std::set<std::string> old_addresses;
  /// The cluster with the highest generation among the included ones (lineage.h).
  std::optional<std::uint64_t> later_cluster_id;
  /// Set by --hold-format.
  bool holds_format = false;
  /// True if the data shows that clients have used the service. Affects only what is printed.
  bool uses_locks = false;
  bool uses_tree = false;

  bool raises_to_clock() const { return !forward; }
  std::uint64_t clock_us() const { return clock_ms * 1'000; }
  bool is_clock_behind() const { return clock_ms / 1'000 < last_write_s; }
  /// Returns the first number of named sequences that are created after this recovery. It moves
  /// forward too, because a name that looks new may have been in use on the lost nodes.
  std::uint64_t beginning() const { return std::max(moved(old_beginning), beginning_floor); }
  /// Returns true if the data shows an earlier recovery. One with --forward 0 does not show.
  bool was_recovered() const { return old_beginning > 0; }
  /// Call this with the position of the state, and then add_record() with its records.
  void start_from(const services::Position& position);
  /// Notes that the data was written at this Unix time.
  void add_write(std::uint64_t time_s) { last_write_s = std::max(last_write_s, time_s); }
  /// Keeps what the plan needs of the record, if anything.
  void add_record(const services::Record& record);
  /// Returns false if the only sequence is the unnamed one, and only recoveries have moved it.
  bool uses_sequences() const;
  bool uses_series() const;
  bool uses_timestamps() const;
  /// Returns the log format of the new cluster. Like any new cluster, it gets the newest one unless
  /// the operator holds the format, and the data allows that.
  raft::LogFormat new_format() const;
  /// Returns the id of the cluster that the new one succeeds.
  std::uint64_t predecessor() const { return later_cluster_id.value_or(before.cluster_id); }
  /// Call this once, before include().
  void set_floors(std::map<std::string, std::uint64_t> last_numbers);
  /// Makes this plan continue after all numbers that `other` knows. `other` describes a directory,
  /// a backup or a running member of the same origin. Returns false if it has no higher number.
  bool include(const RecoveryPlan& other);
  /// Returns the peer addresses of `members`, followed by the other `old_addresses`.
  std::vector<std::string> addresses() const;

  /// Returns the new last number for a sequence whose last number was `last`. It is never lower.
  /// Saturates at kLastNumber, because an exhausted sequence is better than a number issued twice.
  std::uint64_t moved(std::uint64_t last) const;
  /// Returns the sequence's new last number: its entry in `floors` if it has one, otherwise the
  /// result of the overload above.
  std::uint64_t moved(const ticket::Found& found) const;
};

/// Returns the commands that move the numbers, pause the series, store their awaited numbers, and
/// then accept `others`. Holders keep their locks and sessions if only the series were `stopped`.
std::vector<std::string> recovery_commands(const RecoveryPlan& plan, fence::Stop stopped,
                                           std::vector<fence::Acceptance> others);

/// Returns the first entries of the new cluster's log, which carry out the plan. They follow
/// plan.last_index and have term `term`. `self` becomes the only member and gets a new incarnation.
store::Founding new_cluster(const RecoveryPlan& plan, raft::Member self, raft::Term term);

/// Visits the records whose keys start with `prefix`, in order. Blocks on the disk.
void for_each_record(const services::StateStore& state_store, std::string_view prefix,
                     const std::function<void(const services::Record&)>& visit);

/// Applies the rest of the log, because even an entry that looks uncommitted here may have been
/// acknowledged to a client.
Status apply_rest(const store::Opened& opened, services::StateStore& state_store);

/// Returns the plan for recovering a node that has this data, with a `forward` of 0. Applies all
/// entries of the log to `records`, including uncommitted entries. Fails if the directory
/// belongs to no node.
Result<RecoveryPlan> plan_recovery(const store::Opened& opened, services::Records& records);
/// Like the function above, but reads the node's data from the disk. Does not change the disk.
Result<RecoveryPlan> plan_recovery(store::LmdbDisk& disk);

/// Carries out the plan on the disk of the node for which it was made. The changes are durable when
/// this returns. Close the disk afterwards. Changes nothing if it fails.
Status recover(store::LmdbDisk& disk, const RecoveryPlan& plan);

}  // namespace ticketd::replica
