// The parameters of a simulated run. A Plan is small: it fits on a command line and can be shrunk.
// The Knobs are all other parameters, drawn from the plan's seed.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/durability.h"
#include "base/random.h"
#include "raft/log_format.h"
#include "raft/options.h"
#include "store/step_sizes.h"

namespace ticketd::sim {

using raft::Micros;

inline constexpr Micros kMillisecond = 1'000;
inline constexpr Micros kSecond = 1'000'000;
/// The bandwidth of a link on which bytes take no time.
inline constexpr std::uint64_t kUnlimited = UINT64_MAX;

/// Kinds of faults and disruptive requests. Each kind is on or off for a whole run.
enum class Fault : unsigned {
  kLoss,        // messages are lost
  kDuplicates,  // messages are repeated much later
  kReorder,     // messages overtake each other
  kDelay,       // some messages arrive very late
  kClogs,       // a link delivers nothing for a while, then everything together
  kPartitions,  // the network is split, in many shapes, some of them one-way
  kDamage,      // bits flip in transit; checksums must detect it
  kBreaks,      // connections break
  kCrashes,     // processes die in the middle of writes, and unsynced data is lost
  kStops,       // nodes are shut down and restarted
  kPauses,      // a process is suspended, but its disk keeps working
  kSlowDisk,    // some writes are slow
  kHungDisk,    // a disk completes no operation for a while
  kIoErrors,    // an I/O error terminates the node
  kFullDisk,    // the disk is low on space, or full
  kWipes,       // a disk is lost; the node rejoins with --replace
  kClocks,      // clocks start near overflows, drift and jump
  kMembership,  // nodes join, are removed, and move
  kTransfers,   // operators transfer leadership
  kTinyLimits,  // windows, caches and chunks hold only a few entries
  kCompaction,  // logs are kept short, so that snapshots are needed
  kBadFiles,    // snapshot files vanish or are damaged
  kColdState,   // records are not cached and must be read from disk
  kSlowLoop,    // the event loop falls behind
  kGiveUps,     // clients do not wait for answers
  kBitRot,      // bits flip in the journal of a stopped node
  kPowerCuts,   // nodes have medium or low durability, and power cuts lose unflushed data
  kUsurpers,    // each new leader is isolated, while its predecessor returns
  kUpgrades,    // the data is old, or some nodes run the last release, and may go back to it
  kDataRot,     // the state table or a snapshot file is damaged, also while its node runs
  kDistances,   // machines are at sites that are up to 300 ms apart
  kThinLinks,   // links have a bandwidth, and at times one machine has very little
  kWrongMtu,    // at times, one machine's connections pass only small messages
  kCount
};
inline constexpr std::size_t kFaults = static_cast<std::size_t>(Fault::kCount);

const char* to_string(Fault fault);
std::optional<Fault> fault_named(std::string_view name);

class FaultSet {
 public:
  constexpr FaultSet() = default;
  static constexpr FaultSet all() { return FaultSet((std::uint64_t{1} << kFaults) - 1); }
  static constexpr FaultSet of(std::uint64_t bits) { return FaultSet(bits & all().bits_); }

  constexpr bool has(Fault fault) const { return (bits_ & bit(fault)) != 0; }
  constexpr void set(Fault fault, bool on) {
    bits_ = on ? bits_ | bit(fault) : bits_ & ~bit(fault);
  }
  constexpr bool empty() const { return bits_ == 0; }
  std::string names() const;  // comma-separated, or "none" if the set is empty

 private:
  constexpr explicit FaultSet(std::uint64_t bits) : bits_(bits) {}
  static constexpr std::uint64_t bit(Fault fault) {
    return std::uint64_t{1} << static_cast<unsigned>(fault);
  }
  std::uint64_t bits_ = 0;
};

inline constexpr std::size_t kMaxWorkloads = 8;
/// One value for each of workload_types(), in the same order.
template <class T>
using PerWorkload = std::array<T, kMaxWorkloads>;

struct Plan {
  std::uint64_t seed = 0;
  FaultSet faults;
  unsigned voters = 3;
  unsigned learners = 0;
  unsigned clients = 4;
  unsigned sequences = 4;
  PerWorkload<unsigned> workload_clients{};
  /// The faults end after this many successful requests, or after time_ms.
  std::uint64_t operations = 2'000;
  /// Time limit for reaching `operations`, in virtual time. A run hits this limit only if almost
  /// all its requests fail.
  std::uint64_t time_ms = 900'000;
  /// For benchmarks: no faults, fixed delays, and a single client that is mostly idle.
  bool calm = false;
};

/// Parameters from the command line, which replace those that the seed would choose.
struct Overrides {
  std::optional<FaultSet> faults;
  FaultSet without;
  std::optional<unsigned> voters, learners, clients, sequences;
  PerWorkload<std::optional<unsigned>> workload_clients{};
  std::optional<std::uint64_t> operations, time_ms;
  bool calm = false;
};

/// Derives a plan from the seed. A third of the runs have three to eight faults that affect the
/// same part of the program. In the other runs, each fault is on with probability 1/2, or
/// 1/4 for distances, thin links and a wrong MTU.
Plan draw_plan(std::uint64_t seed, const Overrides& overrides = {});
/// Returns the command that repeats this plan.
std::string command_line(const Plan& plan);

/// Probabilities in permille are per message, write or request, unless stated otherwise. Times are
/// in microseconds.
struct Knobs {
  /// The options of all nodes, except for `self` and `seed`, which each node sets itself.
  raft::Options raft;
  Micros request_timeout = 5'000'000;
  /// See replica::ReplicaOptions. This is the server's value.
  Micros search_time = 2'000'000;
  std::uint64_t key_age_us = 3'600'000'000;
  std::uint64_t keys_max = 1'000'000;

  Micros delay_min = 100, delay_max = 100;
  /// The round trip between the two farthest sites, in addition to the delays.
  Micros round_trip_max = 0;
  /// The usual bandwidth of each connection between nodes, in each direction.
  std::uint64_t bytes_per_second = kUnlimited;
  unsigned loss_permille = 0, duplicate_permille = 0, long_delay_permille = 0;
  unsigned damage_permille = 0, break_permille = 0;
  /// Share of broken connections whose requests in transit still arrive. The sender may have
  /// repeated these requests in the meantime.
  unsigned abandon_permille = 0;
  bool ordered = true;
  /// If true, any frame on its way counts as congestion, so heartbeats get a copy on the bulk lane.
  /// Simulated entries are too small to reach the server's limit.
  bool copies_heartbeats = false;
  /// Share of connections that still deliver their frames after the sending process has died.
  unsigned drain_permille = 0;
  /// If true, nodes notice when a peer closes its last connection. If false, every crash acts like
  /// a machine failure, which closes no connections.
  bool reports_disconnects = false;

  Micros write_min = 200, write_max = 200;
  unsigned slow_write_permille = 0;
  Micros slow_write_max = 0;
  Micros checkpoint_interval = 100'000;
  Micros checkpoint_wait_max = 0;
  /// How many applied entries a checkpoint leaves in the log.
  std::uint64_t log_tail = 100'000;
  unsigned bad_file_permille = 0;
  /// Size of the record cache. Records that are not cached must be read from disk.
  std::size_t cache_bytes = 32 << 20;
  /// See store::JournaledDisk::Options. By default, nothing is deferred or scanned.
  std::uint64_t deferred_bytes = 0;
  std::uint64_t scanned_bytes_per_miss = 1;
  std::size_t changes_max = 65'536;
  store::StepSizes steps;
  std::size_t verify_step_records = 256;
  std::size_t verify_step_bytes = 64 << 10;
  /// See replica::ReplicaOptions.
  std::size_t applied_bytes_per_turn = 32 << 10;
  std::size_t unapplied_bytes_max = 4 << 20;
  /// The nodes' option --verify-interval, or 0.
  Micros verify_interval = 0;
  unsigned crash_on_write_permille = 0;
  /// Applies to all nodes. With kMedium and kLow, a power cut loses unflushed data, but the death
  /// of a process does not.
  Durability durability = Durability::kHigh;
  /// Size of one half of the journal, and the amount of journaled data that triggers a checkpoint.
  std::uint64_t half_bytes = 256 << 10;
  std::uint64_t checkpoint_bytes = 64 << 10;
  /// Duration of a checkpoint, as a multiple of the duration of a write.
  unsigned checkpoint_writes = 2;
  /// Maximum extra delays for three operations: each step of installing a snapshot, reading
  /// uncached records right after a start, and writing a received chunk of a snapshot.
  Micros install_delay_max = 0, uncached_delay_max = 0, stage_delay_max = 0;

  Micros turn_delay_max = 0;
  Micros fault_interval = 0;
  Micros operator_interval = 0;

  Micros think_time_max = 0;
  unsigned give_up_permille = 0;
  unsigned keyed_permille = 0;
  /// Share of requests that reuse an idempotency key of an earlier request, with the same
  /// parameters or different ones.
  unsigned key_reuse_permille = 0;
  /// Share of changes that the client reads back immediately.
  unsigned read_back_permille = 0;
  /// The nodes' option --allow-delete.
  bool allow_delete = false;
  unsigned read_permille = 0;
  std::uint64_t count_max = 1;
  /// Share of requests that ask for a batch size that no other request uses. Their answers cannot
  /// be confused with any other answer.
  unsigned distinct_permille = 0;
  /// If true, the cluster starts with a single member, and all other nodes join it.
  bool starts_with_one = false;
  /// If true, the first two nodes have the smallest and the largest possible id. If unset, the seed
  /// decides.
  std::optional<bool> extreme_ids;
  /// The initial value of a node's monotonic clock. Not used with Fault::kClocks.
  Micros clock_origin = 1'000'000;
  /// Timeout for connecting to a peer. The backoff between attempts is at most half as long. If
  /// unset, it is derived from the election timeout, as in the server.
  std::optional<Micros> dial_timeout;
  /// If true, nodes that were crashed by a fault are restarted after a while.
  bool restarts_crashed = true;
  /// Delay before the leader activates a new log format. If unset, operators activate it.
  std::optional<Micros> upgrade_after;
  /// The log format of the data with which the cluster starts.
  raft::LogFormat first_log_format = raft::kNewestLogFormat;
};

Knobs draw_knobs(const Plan& plan);

/// Returns a number in [low, high]. Each order of magnitude is equally likely.
std::uint64_t log_uniform(Random& random, std::uint64_t low, std::uint64_t high);

/// Returns an independent random stream for each purpose, so that an extra random decision for one
/// purpose does not change the other streams.
Random stream(std::uint64_t seed, std::string_view purpose);

}  // namespace ticketd::sim
