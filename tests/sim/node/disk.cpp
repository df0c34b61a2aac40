#include "tests/sim/node/disk.h"

#include <algorithm>
#include <utility>

#include "replica/replica.h"
#include "replica/services.h"
#include "tests/sim/simulation.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

namespace {

/// Approximate number of entries in a sector of the journal.
constexpr std::size_t kEntriesPerSector = 8;
constexpr Micros kColdCachePeriod = 1'000'000;

store::JournaledDisk::Options options_of(const Knobs& knobs) {
  return {knobs.checkpoint_bytes,
          knobs.checkpoint_interval,
          knobs.cache_bytes,
          knobs.durability,
          &replica::machines(),
          knobs.deferred_bytes,
          knobs.scanned_bytes_per_miss,
          knobs.checkpoint_wait_max,
          knobs.changes_max,
          knobs.steps};
}

}  // namespace

SimulatedDisk::SimulatedDisk(Simulation& simulation, Process& process, DurableState& durable)
    : simulation_(simulation),
      process_(process),
      durable_(durable),
      life_(process.life()),
      engine_(simulation, *this, durable),
      checked_engine_(engine_, durable.record(),
                      durable.applied.configuration.configuration.log_format(),
                      simulation.knobs.steps),
      snapshots_(simulation, durable),
      writer_(*this, SimulatedExecutor::Duty::kWrites),
      checkpointer_(*this, SimulatedExecutor::Duty::kCheckpoints),
      reader_(*this, SimulatedExecutor::Duty::kReads),
      prefetcher_(*this, SimulatedExecutor::Duty::kCacheReads),
      journal_(durable.journal, durable.shape, durable.stored.journal_mark.epoch,
               durable.stored.journal_mark.sequence + 1),
      disk_(
          options_of(simulation.knobs),
          [this](std::function<void()> function) { post(std::move(function)); },
          {journal_, checked_engine_, snapshots_, snapshots_, writer_, checkpointer_, reader_,
           prefetcher_},
          durable.record(), engine_.space()) {
  journal_.allow(durable.newest_configuration().log_format());
  disk_.start();
}

// --- Time ----------------------------------------------------------------------------------------

void SimulatedDisk::after(Micros delay, std::function<void()> job) {
  simulation_.events.push_action(simulation_.events.now() + delay, process_.index(), life_,
                                 std::move(job));
}

Micros SimulatedDisk::duration(SimulatedExecutor::Duty duty) {
  switch (duty) {
    case SimulatedExecutor::Duty::kWrites: {
      const Micros delay = write_delay();
      // Only records that span several sectors can be torn, so make crashes more likely during
      // large writes.
      const std::size_t entries = outstanding_ ? outstanding_->save.entries.size() : 0;
      const auto sectors = static_cast<unsigned>(entries / kEntriesPerSector);
      maybe_crash_during(delay, 1 + std::min(sectors, 9U));
      return delay;
    }
    case SimulatedExecutor::Duty::kCheckpoints: {
      // Model a checkpoint as several writes. One write takes a random time, and each of the others
      // takes write_max.
      const Knobs& knobs = simulation_.knobs;
      Micros delay = (knobs.checkpoint_writes - 1) * knobs.write_max + write_delay();
      if (simulation_.oracle.is_replacing_log(process_.index()))
        delay += draw_up_to(knobs.install_delay_max);
      maybe_crash_during(delay, 1);
      return delay;
    }
    case SimulatedExecutor::Duty::kReads: {
      const bool follows = process_.runs() && !process_.replica().leads();
      return read_delay() + (follows ? draw_up_to(simulation_.knobs.stage_delay_max) : 0);
    }
    case SimulatedExecutor::Duty::kCacheReads:
      break;
  }
  // Right after a start, reads may take longer, because the operating system's page cache is still
  // empty.
  const bool fresh = simulation_.events.now() - process_.resumed_at() < kColdCachePeriod;
  return read_delay() + (fresh ? draw_up_to(simulation_.knobs.uncached_delay_max) : 0);
}

Micros SimulatedDisk::read_delay() {
  return 20 + simulation_.disk_random.below(simulation_.knobs.write_max);
}

Micros SimulatedDisk::draw_up_to(Micros longest) {
  return longest == 0 || simulation_.healed() ? 0 : simulation_.disk_random.below(longest + 1);
}

Micros SimulatedDisk::write_delay() {
  const Knobs& knobs = simulation_.knobs;
  Random& random = simulation_.disk_random;
  if (knobs.write_min == knobs.write_max) return slowed_by_ + knobs.write_min;
  if (!simulation_.healed() && knobs.slow_write_permille > 0 &&
      random.chance(knobs.slow_write_permille, 1'000)) {
    ++simulation_.statistics.slow_writes;
    simulation_.record_fault(Fault::kSlowDisk, process_);
    return knobs.write_max + log_uniform(random, 1, knobs.slow_write_max);
  }
  return slowed_by_ + random.between(knobs.write_min, knobs.write_max);
}

/// Sometimes crashes the process within `delay`. The probability is crash_on_write_permille
/// multiplied by `times`.
void SimulatedDisk::maybe_crash_during(Micros delay, unsigned times) {
  const Knobs& knobs = simulation_.knobs;
  if (simulation_.healed() || knobs.crash_on_write_permille == 0 ||
      !simulation_.disk_random.chance(times * knobs.crash_on_write_permille, 1'000)) {
    return;
  }
  const Micros when = simulation_.disk_random.below(delay + 1);
  simulation_.events.push_action(simulation_.events.now() + when, process_.index(), life_,
                                 [this] { simulation_.faults.crash_in_write(process_); });
}

void SimulatedDisk::perform(const store::Executor::Job& job) {
  performing_ = true;
  job();
  performing_ = false;
}

/// Runs the function on the event loop, possibly later, so that the replica never gets a callback
/// in the middle of its own call to the disk.
void SimulatedDisk::post(std::function<void()> function) {
  if (ended_) return;
  ++simulation_.statistics.completions;
  if (performing_) {
    callbacks_.push_back(std::move(function));
    return;
  }
  simulation_.events.push_action(
      simulation_.events.now(), process_.index(), life_,
      [this, function = std::move(function)]() mutable { process_.on_loop(std::move(function)); });
}

void SimulatedDisk::run_callbacks() {
  running_callbacks_.swap(callbacks_);
  for (std::function<void()>& function : running_callbacks_) process_.on_loop(std::move(function));
  running_callbacks_.clear();
}

// --- Faults --------------------------------------------------------------------------------------

Micros SimulatedDisk::hangs_for() const {
  const Micros now = simulation_.events.now();
  return hung_until_ > now ? hung_until_ - now : 0;
}

void SimulatedDisk::hang_until(Micros moment) {
  if (!hangs()) hung_since_ = simulation_.events.now();
  hung_until_ = std::max(hung_until_, moment);
}

void SimulatedDisk::heal() {
  hung_until_ = slowed_by_ = 0;
  fails_ = false;
  set_space(false, false);
}

bool SimulatedDisk::perform_or_fail(const store::Executor::Job& job, SimulatedExecutor::Duty duty) {
  const auto run = [&] { return process_.until_damage([&] { perform(job); }); };
  if (!fails_ || durable_.has_met_damage) return run();
  const bool writes = duty == SimulatedExecutor::Duty::kWrites;
  if (writes) durable_.journal.fail(failing_);
  engine_.fail(!writes);
  try {
    if (!run()) return false;
  } catch (const DiskFailed& failed) {
    performing_ = false;
    callbacks_.clear();
    simulation_.log(process_, "aborts: ", failed.what());
    ++simulation_.statistics.io_errors;
    simulation_.record_fault(Fault::kIoErrors, process_);
    simulation_.faults.disk_failed(process_);
    return false;
  }
  const bool failed = writes ? !durable_.journal.will_fail() : !engine_.will_fail();
  require(!failed, durable_.member(), " keeps running after an I/O error");
  // The job did no I/O that could fail. Cancel the injected failure, so that it does not hit a
  // later job.
  durable_.journal.fail(SimulatedFile::Failing::kNothing);
  engine_.fail(false);
  return true;
}

void SimulatedDisk::crash(Fate fate) {
  // With medium or low durability, only the process dies, and the operating system still writes its
  // data.
  if (simulation_.knobs.durability != Durability::kHigh) (void)durable_.journal.sync();
  finish_writes(fate);
  durable_.recovered_at_crash(recover_and_compare());
}

void SimulatedDisk::cut_power() {
  finish_writes(Fate::kDrawn);
  ++simulation_.statistics.power_cuts;
  const Result<store::Recovered> recovered =
      store::recover(durable_.journal, durable_.record(), store::Ending::kPower);
  require(recovered.ok(), durable_.member(), " considers its journal corrupt after a power cut: ",
          recovered.ok() ? "" : recovered.error().message);
  simulation_.statistics.power_cuts_felt += !durable_.matches(recovered->batch);
  check_promises(recovered->batch);
}

void SimulatedDisk::check_promises(const store::Batch& recovered) const {
  const raft::HardState found = recovered.hard_state.value_or(durable_.stored.hard_state);
  const auto holds = [&](raft::HardState vowed) {
    vowed.commit_index = found.commit_index;
    return found == vowed;
  };
  const bool saving = outstanding_ && !outstanding_->durable && outstanding_->save.hard_state;
  require(holds(durable_.hard_state) || (saving && holds(*outstanding_->save.hard_state)),
          durable_.member(), " lost its term or vote in a power cut: its term is ",
          found.current_term, ", not ", durable_.hard_state.current_term);
  for (const StoredEntry& stored : durable_.log) {
    if (stored.entry.type != raft::EntryType::kConfiguration) continue;
    const raft::Index index = stored.entry.index;
    const bool replaced = !recovered.entries.empty() && recovered.entries.front().index <= index;
    const std::uint64_t place =
        replaced ? index - recovered.entries.front().index : index - (durable_.compacted.index + 1);
    const bool there = replaced ? place < recovered.entries.size() &&
                                      recovered.entries[place].term == stored.entry.term
                                : place < durable_.stored.log.size() &&
                                      durable_.stored.log[place].chain == stored.chain;
    // The configuration entry may be gone if the save in progress was overwriting it.
    const bool cut = outstanding_ && !outstanding_->durable &&
                     !outstanding_->save.entries.empty() &&
                     outstanding_->save.entries.front().index <= index;
    require(there || cut, durable_.member(), " lost the configuration at ", index,
            " in a power cut");
  }
}

void SimulatedDisk::finish_writes(Fate fate) {
  ended_ = true;
  Statistics& statistics = simulation_.statistics;
  Random& random = simulation_.disk_random;
  statistics.crashes_in_writes += writing();
  const bool drawn = fate == Fate::kDrawn;
  if (checkpointer_.busy() && (drawn ? random.chance(1, 2) : fate == Fate::kKept)) {
    process_.until_damage([this] { perform(checkpointer_.job()); });
  }
  if (writer_.busy() && fate != Fate::kLost) {
    if (fate != Fate::kKept) durable_.journal.lose_power();
    perform(writer_.job());
  }
  const SimulatedFile::Crash became = durable_.journal.crash(random, fate);
  statistics.writes_kept += became.kept;
  statistics.writes_lost += became.lost;
  statistics.writes_torn += became.torn;
}

store::Recovered SimulatedDisk::recover_and_compare() {
  Result<store::Recovered> recovered = durable_.recover();
  require(recovered.ok(), durable_.member(),
          " could not restart: ", recovered.ok() ? "" : recovered.error().message);
  if (!durable_.matches(recovered->batch) && outstanding_) note_durable();
  require(durable_.matches(recovered->batch), durable_.member(),
          ": the data that a restart would recover differs from what it saved");
  return *std::move(recovered);
}

void SimulatedDisk::close() {
  ended_ = true;
  disk_.close();
}

// --- Durability ----------------------------------------------------------------------------------

void SimulatedDisk::save(raft::Save save, Done done) {
  require(!outstanding_, durable_.member(), " begins a save while another one is pending");
  count_overlaps(save);
  outstanding_ = Outstanding{save, simulation_.events.now(), journal_.last_sequence(),
                             durable_.journal.writes(), false};
  const bool fits = journal_.can_hold(save);
  const bool must_begin = fits && journal_.fits(save) &&
                          (save.entries.empty() || process_.replica().leads());
  disk_.save(std::move(save), [this, done = std::move(done)] {
    note_durable();  // checks that the save is not acknowledged too early
    const raft::Node& node = process_.replica().node();
    if (const raft::Entries& entries = outstanding_->save.entries;
        !entries.empty() &&
        (node.last_index() < entries.back().index || node.last_term() != entries.back().term)) {
      replaced_tail_ = entries.back().index;
    }
    outstanding_.reset();
    done();
  });
  if (journal_.last_sequence() > outstanding_->sequence_before) return;
  require(!must_begin, durable_.member(),
          " delays a vote or a leader's entries although the journal has room");
  ++(fits ? simulation_.statistics.saves_held_up : simulation_.statistics.saves_too_large);
}

void SimulatedDisk::count_overlaps(const raft::Save& save) {
  const bool cut =
      replaced_tail_ && !save.entries.empty() && save.entries.front().index <= *replaced_tail_;
  simulation_.statistics.count(Overlap::kCutWhileSaved, cut);
  replaced_tail_.reset();
  const bool rises =
      save.hard_state && save.hard_state->current_term > durable_.hard_state.current_term;
  simulation_.statistics.count(Overlap::kTermRisesWhileInstalling,
                               rises && simulation_.oracle.is_replacing_log(process_.index()));
}

void SimulatedDisk::applied(const store::AppliedState& applied) {
  simulation_.oracle.applied(process_.index(), applied);
  disk_.applied(applied);
}

void SimulatedDisk::install(raft::SnapshotId snapshot_id,
                            std::function<void(Result<store::AppliedState>)> done) {
  simulation_.oracle.set_replacing_log(process_.index(), true);
  const replica::Replica& replica = process_.replica();
  simulation_.statistics.count(Overlap::kInstalledBeforeRecords,
                               replica.node().applied_index() > replica.position().index);
  disk_.install(snapshot_id, [this, done = std::move(done)](Result<store::AppliedState> state) {
    simulation_.oracle.set_replacing_log(process_.index(), false);
    done(std::move(state));
  });
}

void SimulatedDisk::record_written() {
  // With medium or low durability, some jobs flush without writing. Such a job does not make the
  // save durable.
  if (outstanding_ && durable_.journal.writes() > outstanding_->writes_before) note_durable();
}

/// Tells the oracle that the outstanding save is durable, and applies it to the expected state.
void SimulatedDisk::note_durable() {
  if (std::exchange(outstanding_->durable, true)) return;
  const raft::Save& save = outstanding_->save;
  Oracle& oracle = simulation_.oracle;
  oracle.saving(process_.index(), save);
  if (save.hard_state) durable_.hard_state = *save.hard_state;
  if (save.entries.empty()) return;
  durable_.log.resize(save.entries.front().index - (durable_.compacted.index + 1));
  std::uint64_t chain = durable_.log.empty() ? durable_.compacted_chain : durable_.log.back().chain;
  for (const raft::Entry& entry : save.entries) {
    simulation_.upgrades.saving(process_, entry);
    chain = oracle.saving_entry(process_.index(), chain, entry);
    durable_.log.push_back({entry, chain});
  }
}

/// Marks the outstanding save as durable if this database transaction includes it. A save can reach
/// the database before the journal, through a checkpoint or a switch to a snapshot.
void SimulatedDisk::before_store(const store::Batch& batch) {
  simulation_.statistics.journal_turns += performing_;
  if (!outstanding_) return;
  const raft::Save& save = outstanding_->save;
  const bool switched = batch.switch_to && save.hard_state && save.entries.empty() &&
                        batch.hard_state == save.hard_state;
  if (switched || batch.journal_sequence > outstanding_->sequence_before) note_durable();
}

void SimulatedDisk::before_switch(raft::SnapshotId snapshot_id, const store::Switch& to) {
  const std::uint64_t chain =
      simulation_.oracle.installing(process_.index(), snapshot_id, SnapshotContent{to.state});
  require(chain == to.chain, durable_.member(), " installs a snapshot at index ", snapshot_id.index,
          " whose log hash is wrong");
  ++simulation_.statistics.snapshots_installed;
}

/// Checks whether a save that was too large for the journal has now reached the database.
void SimulatedDisk::after_store() {
  if (outstanding_ && !outstanding_->durable && !journal_.can_hold(outstanding_->save)) {
    (void)recover_and_compare();
  }
}

void SimulatedDisk::fetch(const raft::FetchEntries& request,
                          std::function<void(raft::Entries)> done) {
  ++simulation_.statistics.fetches;
  disk_.fetch(request, std::move(done));
}

}  // namespace ticketd::sim
