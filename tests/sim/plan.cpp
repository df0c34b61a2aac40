#include "tests/sim/plan.h"

#include <algorithm>
#include <bit>
#include <iterator>

#include "base/hash.h"
#include "base/text/format.h"
#include "store/journaling/journal_format.h"
#include "tests/sim/workload.h"

namespace ticketd::sim {

namespace {

constexpr const char* kNames[] = {
    "loss",      "duplicates", "reorder",   "delay",      "clogs",     "partitions",  "damage",
    "breaks",    "crashes",    "stops",     "pauses",     "slow-disk", "hung-disk",   "io-errors",
    "full-disk", "wipes",      "clocks",    "membership", "transfers", "tiny-limits", "compaction",
    "bad-files", "cold-state", "slow-loop", "give-ups",   "bit-rot",   "power-cuts",  "usurpers",
    "upgrades",  "data-rot",   "distances", "thin-links", "wrong-mtu"};
static_assert(std::size(kNames) == kFaults);

unsigned permille(Random& random, unsigned high) {
  return static_cast<unsigned>(log_uniform(random, 1, high));
}

}  // namespace

const char* to_string(Fault fault) { return kNames[static_cast<std::size_t>(fault)]; }

std::optional<Fault> fault_named(std::string_view name) {
  const auto* found = std::find(std::begin(kNames), std::end(kNames), name);
  if (found == std::end(kNames)) return std::nullopt;
  return static_cast<Fault>(found - std::begin(kNames));
}

std::string FaultSet::names() const {
  std::string names;
  for (std::size_t i = 0; i < kFaults; ++i) {
    if (!has(static_cast<Fault>(i))) continue;
    if (!names.empty()) names += ',';
    names += kNames[i];
  }
  return names.empty() ? "none" : names;
}

std::uint64_t log_uniform(Random& random, std::uint64_t low, std::uint64_t high) {
  const auto bits = [](std::uint64_t n) { return static_cast<std::uint64_t>(std::bit_width(n)); };
  const std::uint64_t width = random.between(bits(low), bits(high));
  const std::uint64_t smallest = width == 0 ? 0 : std::uint64_t{1} << (width - 1);
  const std::uint64_t largest = width == 0 ? 0 : smallest + (smallest - 1);
  return random.between(std::max(low, smallest), std::min(high, largest));
}

Random stream(std::uint64_t seed, std::string_view purpose) {
  return Random(hash64(purpose, seed));
}

/// Groups of faults that affect the same part of the program. If a group is chosen, its first fault
/// is always on.
constexpr std::size_t kFaultGroupSize = 9;
constexpr Fault kFaultGroups[][kFaultGroupSize] = {
    // Faults that cause a follower's log to be replaced by a snapshot.
    {Fault::kCompaction, Fault::kUsurpers, Fault::kColdState, Fault::kTinyLimits, Fault::kPauses,
     Fault::kHungDisk, Fault::kBadFiles, Fault::kWipes, Fault::kPartitions},
    // Faults that cause log truncation.
    {Fault::kUsurpers, Fault::kPartitions, Fault::kClogs, Fault::kSlowDisk, Fault::kHungDisk,
     Fault::kPauses, Fault::kCrashes, Fault::kTinyLimits, Fault::kColdState},
    // Faults that affect membership changes.
    {Fault::kMembership, Fault::kTransfers, Fault::kWipes, Fault::kCompaction, Fault::kPartitions,
     Fault::kUsurpers, Fault::kCrashes, Fault::kUpgrades, Fault::kClocks},
    // Faults that threaten durability.
    {Fault::kCrashes, Fault::kPowerCuts, Fault::kIoErrors, Fault::kFullDisk, Fault::kBitRot,
     Fault::kSlowDisk, Fault::kHungDisk, Fault::kWipes, Fault::kCompaction},
    // Faults that decide where damage is met, and that disturb its repair.
    {Fault::kDataRot, Fault::kColdState, Fault::kCompaction, Fault::kFullDisk, Fault::kCrashes,
     Fault::kStops, Fault::kPauses, Fault::kPartitions, Fault::kMembership},
    // Faults that make clients miss their answers.
    {Fault::kGiveUps, Fault::kLoss, Fault::kDuplicates, Fault::kDelay, Fault::kBreaks,
     Fault::kTransfers, Fault::kPauses, Fault::kSlowLoop, Fault::kStops}};

/// Returns three to eight faults of a random group.
FaultSet draw_fault_group(Random& random) {
  const auto& group = kFaultGroups[random.below(std::size(kFaultGroups))];
  FaultSet faults;
  faults.set(group[0], true);
  std::uint64_t wanted = random.between(2, 7);
  for (std::size_t i = 1; i < kFaultGroupSize; ++i) {
    if (!random.chance(wanted, kFaultGroupSize - i)) continue;
    faults.set(group[i], true);
    --wanted;
  }
  return faults;
}

Plan draw_plan(std::uint64_t seed, const Overrides& overrides) {
  Random random = stream(seed, "plan");
  Plan plan;
  plan.seed = seed;
  plan.faults = FaultSet::of(random.next());
  constexpr unsigned kVoters[] = {1, 2, 3, 3, 3, 4, 5, 5, 6, 7};
  plan.voters = kVoters[random.below(std::size(kVoters))];
  plan.learners = static_cast<unsigned>(random.chance(1, 4) ? random.between(1, 2) : 0);
  plan.clients = static_cast<unsigned>(log_uniform(random, 1, 32));
  plan.sequences = static_cast<unsigned>(random.between(1, 8));
  plan.operations = log_uniform(random, 2'000, 8'000);
  Random links = stream(seed, "links");
  for (const Fault fault : {Fault::kDistances, Fault::kThinLinks, Fault::kWrongMtu}) {
    plan.faults.set(fault, links.chance(1, 4));
  }
  Random group = stream(seed, "company");
  if (group.chance(1, 3)) plan.faults = draw_fault_group(group);
  plan.calm = overrides.calm;
  if (plan.calm) {
    plan.faults = {};
    plan.voters = 3;
    plan.learners = 0;
    plan.clients = 1;
    plan.sequences = 1;
  }
  if (overrides.faults) plan.faults = *overrides.faults;
  for (std::size_t i = 0; i < kFaults; ++i) {
    if (overrides.without.has(static_cast<Fault>(i))) {
      plan.faults.set(static_cast<Fault>(i), false);
    }
  }
  plan.voters = overrides.voters.value_or(plan.voters);
  plan.learners = overrides.learners.value_or(plan.learners);
  plan.clients = overrides.clients.value_or(plan.clients);
  plan.sequences = overrides.sequences.value_or(plan.sequences);
  for (std::size_t i = 0; i < workload_types().size(); ++i) {
    const unsigned drawn = plan.calm ? 0 : workload_types()[i].draw_clients(seed);
    plan.workload_clients[i] = overrides.workload_clients[i].value_or(drawn);
  }
  plan.operations = overrides.operations.value_or(plan.operations);
  plan.time_ms = overrides.time_ms.value_or(plan.time_ms);
  return plan;
}

std::string command_line(const Plan& plan) {
  const auto option = [](const char* name, std::uint64_t value) {
    return formatted(" --{} {}", name, value);
  };
  std::string line = "ticketd-sim" + option("seed", plan.seed);
  if (plan.calm) line += " --calm";
  line += formatted(" --faults {}{}{}{}{}", plan.faults.names(), option("nodes", plan.voters),
                    option("learners", plan.learners), option("clients", plan.clients),
                    option("sequences", plan.sequences));
  for (std::size_t i = 0; i < workload_types().size(); ++i) {
    line += formatted(" {} {}", workload_types()[i].option(), plan.workload_clients[i]);
  }
  return line + option("operations", plan.operations) + option("time-ms", plan.time_ms);
}

// --- Knobs: one random stream per fault, so that disabling one does not change the others -------

namespace {

/// Number of entries to keep in a long log. Most runs commit fewer entries than this. A higher
/// limit would slow down runs with many membership changes, because a starting node reads every
/// configuration in its log.
constexpr std::uint64_t kLongTail = 2'000;

/// Draws the timeouts. A leader that has lost its majority steps down after the maximum election
/// timeout, but a new leader may be elected after the minimum. A wide gap between the two timeouts
/// therefore lets two leaders coexist for longer.
void draw_times(const Plan& plan, Knobs& knobs) {
  Random random = stream(plan.seed, "times");
  raft::Options& raft = knobs.raft;
  raft.election_timeout_min = random.between(100'000, 400'000);
  raft.election_timeout_max = raft.election_timeout_min + random.between(80'000, 600'000);
  raft.heartbeat_interval = raft.election_timeout_min / random.between(3, 8);
  knobs.request_timeout = random.between(1'000'000, 6'000'000);
  knobs.fault_interval = log_uniform(random, 200'000, 10'000'000);
  knobs.operator_interval = log_uniform(random, 200'000, 10'000'000);
  raft.snapshot_chunk_timeout = random.chance(1, 2) ? 20'000'000 : 2'000'000;
  knobs.starts_with_one = random.chance(1, 4);
  Random upgrades = stream(plan.seed, "upgrades");
  if (plan.faults.has(Fault::kUpgrades) && upgrades.chance(1, 2)) {
    knobs.upgrade_after = log_uniform(upgrades, 1'000'000, 60'000'000);
  }
  if (plan.faults.has(Fault::kUpgrades)) {
    // The last release has the oldest written format. That may also be the newest one, so most runs
    // pretend that it is the one before. They then simulate the step to a new format.
    if (stream(plan.seed, "releases").chance(5, 6)) {
      raft.oldest_written_format = raft::kNewestLogFormat - 1;
    }
    knobs.first_log_format = raft.oldest_written_format;
    if (raft.oldest_written_format == raft::kNewestLogFormat || upgrades.chance(1, 3)) {
      knobs.first_log_format = static_cast<raft::LogFormat>(
          upgrades.between(raft::kOldestLogFormat, raft.oldest_written_format - 1));
    }
  }
}

void draw_network(const Plan& plan, Knobs& knobs) {
  Random random = stream(plan.seed, "network");
  knobs.delay_min = log_uniform(random, 50, 2'000);
  knobs.delay_max = knobs.delay_min + log_uniform(random, 1, 3'000);
  Random loss = stream(plan.seed, "loss");
  if (plan.faults.has(Fault::kLoss)) knobs.loss_permille = permille(loss, 300);
  Random twice = stream(plan.seed, "duplicates");
  if (plan.faults.has(Fault::kDuplicates)) knobs.duplicate_permille = permille(twice, 500);
  Random order = stream(plan.seed, "reorder");
  if (plan.faults.has(Fault::kReorder)) {
    knobs.ordered = false;
    knobs.delay_max = knobs.delay_min + log_uniform(order, 100, 30'000);
  }
  Random late = stream(plan.seed, "delay");
  if (plan.faults.has(Fault::kDelay)) knobs.long_delay_permille = permille(late, 50);
  Random damage = stream(plan.seed, "damage");
  if (plan.faults.has(Fault::kDamage)) knobs.damage_permille = permille(damage, 20);
  constexpr unsigned kDrains[] = {0, 500, 900, 1'000};
  Random drains = stream(plan.seed, "drains");
  knobs.drain_permille = kDrains[drains.below(std::size(kDrains))];
  knobs.reports_disconnects = stream(plan.seed, "deaths").chance(3, 4);
  knobs.copies_heartbeats = plan.seed % 3 != 0;  // so that each fixed mix has both kinds of runs
  Random breaks = stream(plan.seed, "breaks");
  if (plan.faults.has(Fault::kBreaks)) knobs.break_permille = permille(breaks, 10);
  constexpr unsigned kAbandons[] = {0, 500, 1'000};
  Random abandons = stream(plan.seed, "abandons");
  knobs.abandon_permille = kAbandons[abandons.below(std::size(kAbandons))];
}

void draw_links(const Plan& plan, Knobs& knobs) {
  Random thin = stream(plan.seed, "thin-links");
  if (plan.faults.has(Fault::kThinLinks)) {
    knobs.bytes_per_second = log_uniform(thin, 10'000'000, 100'000'000) / 8;
  }
  if (!plan.faults.has(Fault::kDistances)) return;
  constexpr Micros kRoundTripsMs[] = {20, 40, 80, 150, 300};
  const Micros round_trip =
      kMillisecond * kRoundTripsMs[stream(plan.seed, "distances").below(std::size(kRoundTripsMs))];
  knobs.round_trip_max = round_trip;
  // No timeout has fewer round trips than its default has at 300 ms.
  raft::Options& raft = knobs.raft;
  const Micros spread = raft.election_timeout_max - raft.election_timeout_min;
  raft.election_timeout_min = std::max(raft.election_timeout_min, round_trip * 5 / 6);
  raft.election_timeout_max = raft.election_timeout_min + std::max(spread, round_trip * 5 / 6);
  knobs.request_timeout = std::max(knobs.request_timeout, round_trip * 50 / 3);
}

void draw_disk(const Plan& plan, Knobs& knobs) {
  Random random = stream(plan.seed, "disk");
  knobs.write_min = log_uniform(random, 50, 500);
  knobs.write_max = knobs.write_min + log_uniform(random, 10, 2'000);
  knobs.checkpoint_interval = log_uniform(random, 20'000, 1'000'000);
  knobs.checkpoint_wait_max = stream(plan.seed, "checkpoint-wait").below(500'000);
  Random slow = stream(plan.seed, "slow-disk");
  if (plan.faults.has(Fault::kSlowDisk)) {
    knobs.slow_write_permille = permille(slow, 200);
    knobs.slow_write_max = log_uniform(slow, 5'000, 400'000);
  }
  Random tail = stream(plan.seed, "compaction");
  if (plan.faults.has(Fault::kCompaction)) {
    // Often keep almost no log. This tests how a snapshot replaces the conflicting entries that a
    // follower got from a deposed leader.
    knobs.log_tail = tail.chance(1, 2) ? tail.below(3) : log_uniform(tail, 1, 500);
    knobs.checkpoint_interval = log_uniform(tail, 20'000, 200'000);
    // Make installing a snapshot as slow as with gigabytes of data, so that leaders change in the
    // meantime.
    knobs.install_delay_max = log_uniform(tail, 1'000, 2'000'000);
  } else {
    knobs.log_tail = kLongTail;
  }
  Random bad = stream(plan.seed, "bad-files");
  if (plan.faults.has(Fault::kBadFiles)) knobs.bad_file_permille = permille(bad, 200);
  Random cold = stream(plan.seed, "cold-state");
  if (plan.faults.has(Fault::kColdState)) {
    knobs.cache_bytes = log_uniform(cold, 1, 20'000);
    knobs.uncached_delay_max = log_uniform(cold, 1'000, 100'000);
  }
  Random deferring = stream(plan.seed, "deferring");
  if (deferring.chance(3, 4)) knobs.deferred_bytes = log_uniform(deferring, 100, 20'000);
  // The simulated database claims about 500 MB, so a scan follows after 1 to 100 failed lookups.
  if (deferring.chance(1, 2)) {
    knobs.scanned_bytes_per_miss = 500'000'000 / log_uniform(deferring, 1, 100);
  }
  if (deferring.chance(1, 8)) knobs.changes_max = log_uniform(deferring, 2, 50);
  Random verifying = stream(plan.seed, "verifying");
  if (plan.faults.has(Fault::kDataRot) || verifying.chance(1, 4)) {
    knobs.verify_interval = log_uniform(verifying, kSecond / 2, 30 * kSecond);
  }
  Random journal = stream(plan.seed, "journal");
  const bool tiny = plan.faults.has(Fault::kTinyLimits) && journal.chance(2, 3);
  const std::uint64_t blocks = tiny ? log_uniform(journal, 1, 8) : log_uniform(journal, 4, 31);
  knobs.half_bytes = (blocks + 1) * store::kBlockBytes;  // one more for a receipt
  knobs.checkpoint_bytes = knobs.half_bytes / journal.between(1, tiny ? 4 : 2);
  knobs.checkpoint_writes = static_cast<unsigned>(log_uniform(journal, 1, tiny ? 64 : 16));
  // The time limits for convergence do not allow for many steps that are slow.
  if (Random steps = stream(plan.seed, "steps"); knobs.checkpoint_writes <= 3) {
    knobs.steps.extended_bytes = log_uniform(steps, 1'000, 50'000);
    knobs.steps.loaded_records = log_uniform(steps, 30, 1'000);
    knobs.steps.loaded_bytes = log_uniform(steps, 2'000, 50'000);
    knobs.verify_step_records = log_uniform(steps, 32, 256);
    knobs.verify_step_bytes = log_uniform(steps, 1'000, 10'000);
  }
  // Runs that have only tickets keep the defaults, as most regression seeds do.
  if (plan.workload_clients != PerWorkload<unsigned>{}) {
    Random applying = stream(plan.seed, "applying");
    if (applying.chance(1, 3)) knobs.applied_bytes_per_turn = log_uniform(applying, 1, 2'000);
    if (applying.chance(1, 3)) knobs.unapplied_bytes_max = log_uniform(applying, 1, 5'000);
  }
  Random power = stream(plan.seed, "power-cuts");
  if (plan.faults.has(Fault::kPowerCuts)) {
    knobs.durability = power.chance(1, 2) ? Durability::kMedium : Durability::kLow;
  }
  Random crash = stream(plan.seed, "crash-on-write");
  if (plan.faults.has(Fault::kCrashes) && crash.chance(2, 3)) {
    knobs.crash_on_write_permille = permille(crash, 8);
  }
}

void draw_limits(const Plan& plan, Knobs& knobs) {
  raft::Options& raft = knobs.raft;
  raft.snapshot_chunk_bytes = 4'096;
  Random pieces = stream(plan.seed, "pieces");
  if (plan.faults.has(Fault::kCompaction) && pieces.chance(1, 4)) {
    // Transfer snapshots in many chunks, so that newer snapshots are made during the transfer.
    raft.snapshot_chunk_bytes = log_uniform(pieces, 512, 4'096);
    raft.max_snapshot_chunk_bytes = raft.snapshot_window_bytes = raft.snapshot_chunk_bytes;
    knobs.stage_delay_max = log_uniform(pieces, 500, 20'000);
  }
  if (!plan.faults.has(Fault::kTinyLimits)) return;
  Random random = stream(plan.seed, "tiny-limits");
  raft.max_append_bytes = log_uniform(random, 1, 2'000);
  raft.max_inflight_appends = log_uniform(random, 1, 8);
  raft.max_inflight_bytes = log_uniform(random, raft.max_append_bytes, 8'000);
  raft.max_uncommitted_bytes = log_uniform(random, 100, 20'000);
  raft.cache_bytes = log_uniform(random, 1, 2'000);
  raft.snapshot_chunk_bytes = log_uniform(random, 64, 1'024);
  Random window = stream(plan.seed, "snapshot window");
  raft.max_snapshot_chunk_bytes = raft.snapshot_chunk_bytes * window.between(1, 4);
  raft.snapshot_window_bytes = log_uniform(window, 1, 16'000);
  raft.max_pending_reads = log_uniform(random, 1, 16);
  if (random.chance(1, 3)) {
    knobs.keys_max = log_uniform(random, 4, 200);
    knobs.key_age_us = log_uniform(random, 1'000'000, 60'000'000);
  }
}

void draw_load(const Plan& plan, Knobs& knobs) {
  Random random = stream(plan.seed, "load");
  knobs.think_time_max = log_uniform(random, 100, 300'000);
  knobs.keyed_permille = static_cast<unsigned>(random.chance(1, 4) ? 1'000 : random.below(600));
  knobs.read_permille = static_cast<unsigned>(random.below(500));
  knobs.count_max = log_uniform(random, 1, 5);
  knobs.allow_delete = plan.seed % 4 == 0;
  Random keys = stream(plan.seed, "keys");
  knobs.key_reuse_permille = keys.chance(1, 2) ? 0 : static_cast<unsigned>(keys.between(1, 400));
  if (keys.chance(1, 3)) knobs.key_age_us = log_uniform(keys, 1'000'000, 60'000'000);
  knobs.read_back_permille = permille(keys, 500);
  Random distinct = stream(plan.seed, "distinct counts");
  knobs.distinct_permille =
      distinct.chance(1, 3) ? 0 : static_cast<unsigned>(distinct.between(1, 1'000));
  Random impatient = stream(plan.seed, "give-ups");
  if (plan.faults.has(Fault::kGiveUps)) knobs.give_up_permille = permille(impatient, 900);
  Random loop = stream(plan.seed, "slow-loop");
  if (plan.faults.has(Fault::kSlowLoop)) knobs.turn_delay_max = log_uniform(loop, 10, 20'000);
}

Knobs calm_knobs() {
  Knobs knobs;                       // with the server's own timeouts
  knobs.think_time_max = 2'000'000;  // one request a second
  knobs.starts_with_one = false;
  knobs.reports_disconnects = true;
  return knobs;
}

}  // namespace

Knobs draw_knobs(const Plan& plan) {
  if (plan.calm) return calm_knobs();
  Knobs knobs;
  draw_times(plan, knobs);
  draw_network(plan, knobs);
  draw_links(plan, knobs);
  draw_disk(plan, knobs);
  draw_limits(plan, knobs);
  draw_load(plan, knobs);
  return knobs;
}

}  // namespace ticketd::sim
