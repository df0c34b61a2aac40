// A simulated disk. Runs the real store::JournaledDisk, including its journal and checkpoints, and
// the real store::CheckedEngine, on top of a simulated file and a simulated database. Its threads
// run in virtual time. A crash may lose data that was not synced.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "store/disk.h"
#include "store/journaled_disk.h"
#include "store/journaling/journal.h"
#include "store/records/checked_engine.h"
#include "tests/sim/node/durable_state.h"
#include "tests/sim/node/engine.h"
#include "tests/sim/node/executor.h"
#include "tests/sim/node/snapshots.h"
#include "tests/sim/plan.h"

namespace ticketd::sim {

class Process;
class Simulation;

class SimulatedDisk : public store::Disk {
 public:
  /// Each start of the process creates a new SimulatedDisk. `durable` must outlive it.
  SimulatedDisk(Simulation& simulation, Process& process, DurableState& durable);

  // --- Faults ------------------------------------------------------------------------------------
  /// No operation completes before this moment.
  void hang_until(Micros moment);
  /// Each write takes this much longer.
  void slow_down(Micros by) { slowed_by_ = by; }
  /// Ends all faults of this disk.
  void heal();
  bool hangs() const { return hangs_for() > 0; }
  /// When the last hang ended or will end.
  Micros hung_until() const { return hung_until_; }
  /// When the last hang began.
  Micros hung_since() const { return hung_since_; }
  Micros hangs_for() const;
  /// Makes the next operation fail with an I/O error, which must terminate the process.
  void fail_next_job(SimulatedFile::Failing of_journal = SimulatedFile::Failing::kSync) {
    fails_ = true;
    failing_ = of_journal;
  }
  /// Sets whether the disk is low on space. If `full` is set, every transaction fails too.
  void set_space(bool low, bool full) { engine_.set_space(low, full); }
  /// Simulates a crash of the process. Writes in progress may survive or be lost. With high
  /// durability, the crash includes a power cut, which must not lose acknowledged data. Checks that
  /// a restart would find the acknowledged data and at most one unfinished save.
  void crash(Fate fate);
  /// Like crash(), but any unflushed write may be lost. With medium or low durability, this may
  /// lose acknowledged entries, so do not start a node from this disk again. The term, the vote and
  /// the membership must still survive.
  void cut_power();
  bool writing() const { return outstanding_.has_value(); }
  Micros writing_since() const { return outstanding_.value().since; }
  /// Returns true while the disk is reading data for followers.
  bool reads() const { return reader_.busy(); }

  // --- store::Disk -------------------------------------------------------------------------------
  void save(raft::Save save, Done done) override;
  void ping(Done done) override { disk_.ping(std::move(done)); }
  services::Records& state() override { return disk_.state(); }
  void prefetch(std::vector<std::string> keys, Done done) override {
    disk_.prefetch(std::move(keys), std::move(done));
  }
  void prefetch(services::Range range, Done done) override {
    disk_.prefetch(std::move(range), std::move(done));
  }
  void applied(const store::AppliedState& applied) override;
  bool has_backlog() const override { return disk_.has_backlog(); }
  bool is_busy() const override { return disk_.is_busy(); }
  bool is_behind() const override { return disk_.is_behind(); }
  std::uint64_t running_checkpoint() const override { return disk_.running_checkpoint(); }
  void on_checkpoint(Done callback) override { disk_.on_checkpoint(std::move(callback)); }
  void fetch(const raft::FetchEntries& request, std::function<void(raft::Entries)> done) override;
  void fetch(const raft::FetchChunk& request,
             std::function<void(std::optional<raft::SnapshotChunk>)> done) override {
    disk_.fetch(request, std::move(done));
  }
  void stage(raft::SnapshotChunk chunk, std::function<void(std::uint64_t)> done) override {
    disk_.stage(std::move(chunk), std::move(done));
  }
  void install(raft::SnapshotId snapshot_id,
               std::function<void(Result<store::AppliedState>)> done) override;
  void on_compacted(std::function<void(raft::Index)> callback) override {
    disk_.on_compacted(std::move(callback));
  }
  void make_snapshot(std::function<void(Result<bool>)> done) override {
    disk_.make_snapshot(std::move(done));
  }
  void verify_step(std::function<void(bool finished)> done) override {
    disk_.verify_step(std::move(done));
  }
  raft::SnapshotId newest_snapshot() const override { return disk_.newest_snapshot(); }
  store::SpaceReport space() const override { return disk_.space(); }
  store::DiskCounters counters() const override { return disk_.counters(); }
  void close() override;

  // --- For SimulatedExecutor ---------------------------------------------------------------------
  /// Draws how long the next job takes.
  Micros duration(SimulatedExecutor::Duty duty);
  /// Runs the job after the delay, unless the process has died. A pause does not delay the job.
  void after(Micros delay, std::function<void()> job);
  void perform(const store::Executor::Job& job);
  /// Like perform(), but makes the job's I/O fail if fail_next_job() was called. Returns false if
  /// the I/O error or damage terminated the process.
  bool perform_or_fail(const store::Executor::Job& job, SimulatedExecutor::Duty duty);
  /// Runs the callbacks of completed jobs on the event loop, in order.
  void run_callbacks();
  /// Call this after each job of the journal's thread. Marks the outstanding save as durable if the
  /// job wrote it, because the node may then acknowledge the save even without a flush.
  void record_written();

  // --- For SimulatedEngine, around each transaction ----------------------------------------------
  void before_store(const store::Batch& batch);
  void before_switch(raft::SnapshotId snapshot_id, const store::Switch& to);
  void after_store();

 private:
  /// The save that the replica is waiting for.
  struct Outstanding {
    raft::Save save;
    Micros since = 0;
    /// The journal's last sequence number and its number of writes when this save began.
    std::uint64_t sequence_before = 0;
    std::uint64_t writes_before = 0;
    /// True once the oracle has been told that this save is durable.
    bool durable = false;
  };

  void count_overlaps(const raft::Save& save);
  Micros write_delay();
  Micros read_delay();
  /// Draws a delay of at most `longest`, or 0 once all faults have ended.
  Micros draw_up_to(Micros longest);
  void maybe_crash_during(Micros delay, unsigned times);
  void post(std::function<void()> function);
  void note_durable();
  /// Ends the writes in progress. `fate` determines how much of them survives.
  void finish_writes(Fate fate);
  /// Throws a Violation unless term, vote and membership survived the power cut.
  void check_promises(const store::Batch& recovered) const;
  /// Returns what a restart would find, and checks that nothing acknowledged is missing. If the
  /// outstanding save has survived, tells the oracle that it is durable.
  store::Recovered recover_and_compare();

  Simulation& simulation_;
  Process& process_;
  DurableState& durable_;
  const std::uint32_t life_;
  SimulatedEngine engine_;
  store::CheckedEngine checked_engine_;
  SimulatedSnapshots snapshots_;
  SimulatedExecutor writer_;
  SimulatedExecutor checkpointer_;
  SimulatedExecutor reader_;
  SimulatedExecutor prefetcher_;
  store::Journal journal_;
  store::JournaledDisk disk_;

  std::optional<Outstanding> outstanding_;
  /// Index of the last entry of the previous save. Set only if the node overwrote that entry before
  /// the save had completed.
  std::optional<raft::Index> replaced_tail_;
  /// Functions that jobs have posted to the event loop.
  std::vector<std::function<void()>> callbacks_;
  std::vector<std::function<void()>> running_callbacks_;
  bool performing_ = false;
  bool ended_ = false;
  Micros hung_until_ = 0;
  Micros hung_since_ = 0;
  Micros slowed_by_ = 0;
  bool fails_ = false;
  SimulatedFile::Failing failing_ = SimulatedFile::Failing::kSync;
};

}  // namespace ticketd::sim
