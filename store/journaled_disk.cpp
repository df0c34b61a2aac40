// Implements saves and checkpoints.
#include "store/journaled_disk.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/check.h"
#include "store/files/durable.h"

namespace ticketd::store {
namespace {

/// Maximum time from a write to the end of the next flush, at durability medium.
constexpr std::chrono::milliseconds kFlushInterval(200);
/// Options::changes_max is this many times the changes that make a checkpoint due.
constexpr std::size_t kDueDivisor = 4;
/// Like Options::changes_max, for the size of the changed records.
constexpr std::size_t kChangeBytesMax = 16 << 20;
/// A page of 4 KiB for a change of 16 bytes.
constexpr std::uint64_t kGrowthPerDeferredByte = 256;

}  // namespace

JournaledDisk::JournaledDisk(Options options, Post post, Parts parts, const MetaRecord& record,
                             const SpaceReport& space)
    : options_(options),
      post_(std::move(post)),
      journal_(parts.journal),
      engine_(parts.engine),
      snapshots_(parts.snapshots),
      incoming_(parts.incoming),
      writer_(parts.writer),
      checkpointer_(parts.checkpointer),
      reader_(parts.reader),
      prefetcher_(parts.prefetcher),
      overlay_(std::in_place, engine_.view(record.generation), record.generation,
               options.cache_bytes),
      hard_state_(record.hard_state),
      checkpoints_(record.journal.checkpoint),
      compacted_(record.compacted.index),
      last_index_(record.last_index),
      applied_index_(record.position.index),
      stored_index_(record.position.index),
      space_(space) {}

void JournaledDisk::start() {
  newest_snapshot_ = snapshots_.newest_id();
  maintain();
  arm_watch();
}

void JournaledDisk::stored_elsewhere(raft::Index last_index, std::uint64_t checkpoints) {
  ENSURE(!save_outstanding_);
  last_index_ = last_index;
  checkpoints_ = checkpoints;
}

void JournaledDisk::save(raft::Save save, Done done) {
  ENSURE(!lifetime_.has_ended());
  ENSURE(!save_outstanding_);
  save_outstanding_ = true;
  waiting_save_ = WaitingSave{std::move(save), std::move(done)};
  start_waiting_save();
}

void JournaledDisk::ping(Done done) {
  writer_.post([this, done = std::move(done)] { post_to_loop(done); });
}

void JournaledDisk::start_waiting_save() {
  if (!waiting_save_) {
    return;
  }
  if (!journal_.can_hold(waiting_save_->save)) {
    // The save bypasses the journal, and becomes durable with the next checkpoint.
    checkpoint_due_ = true;
    if (can_begin_checkpoint()) {
      WaitingSave waiting = *std::exchange(waiting_save_, std::nullopt);
      remember(std::move(waiting.save));
      begin_checkpoint(std::move(waiting.done));
    }
    return;
  }
  if (!journal_.fits(waiting_save_->save)) {
    checkpoint_due_ = true;
    begin_if_due();
  }
  if (journal_.fits(waiting_save_->save)) {
    write_waiting_save();
  }
}

void JournaledDisk::write_waiting_save() {
  WaitingSave waiting = *std::exchange(waiting_save_, std::nullopt);
  const bool flush = options_.durability == Durability::kHigh || promises(waiting.save);
  writing_.placed = journal_.place(waiting.save, checkpoints_);
  writing_.done = std::move(waiting.done);
  writing_.sequence = journal_.last_sequence();
  remember(std::move(waiting.save));
  // Each system call of a save protects data. Beside the record's pwrite() and fdatasync(), a
  // second pwrite() leaves the receipt, without which a damaged record would pass for an unfinished
  // one. It must follow the flush, and precede the acknowledgment. Every 2 ms, statx() checks that
  // the journal was not deleted. Every 5 ms, timerfd_settime() renews the alarm for a hung disk.
  auto job = [this, flush] {
    journal_.write(writing_.placed);
    if (flush) writing_.flush_time = this->flush();
    journal_.confirm(writing_.placed);
    post_to_loop([this, flush] { written(flush); });
  };
  writer_.post(job);
  if (!flush) {
    arm_flush();
  }
  if (journal_.bytes_in_half() >= options_.checkpoint_bytes) {
    checkpoint_due_ = true;
  }
  begin_if_due();
  arm_alarm();
}

bool JournaledDisk::promises(const raft::Save& save) const {
  if (save.hard_state) {
    raft::HardState same = *save.hard_state;
    same.commit_index = hard_state_.commit_index;
    if (same != hard_state_) {
      return true;
    }
  }
  return std::any_of(save.entries.begin(), save.entries.end(), [](const raft::Entry& entry) {
    return entry.type == raft::EntryType::kConfiguration;
  });
}

void JournaledDisk::written(bool was_flushed) {
  counters_.journal_bytes += writing_.placed.record.size();
  journal_.reuse(std::move(writing_.placed.record));
  save_outstanding_ = false;
  if (was_flushed) {
    flushed(writing_.sequence, writing_.flush_time);
  }
  std::exchange(writing_.done, nullptr)();
}

std::chrono::nanoseconds JournaledDisk::flush() {
  const auto began = std::chrono::steady_clock::now();
  journal_.flush();
  return std::chrono::steady_clock::now() - began;
}

void JournaledDisk::flushed(std::uint64_t sequence, std::chrono::nanoseconds took) {
  ++counters_.journal_flushes;
  counters_.flush_times.add(took);
  journal_.flushed(sequence);
}

void JournaledDisk::arm_flush() {
  if (options_.durability != Durability::kMedium || flush_armed_) {
    return;
  }
  flush_armed_ = true;
  // Start the flush halfway through the interval, so that it can finish in time. Use the writer
  // thread's alarm, which slow reads cannot delay.
  writer_.set_alarm(kFlushInterval / 2, [this] { post_to_loop([this] { flush_journal(); }); });
}

void JournaledDisk::flush_journal() {
  flush_armed_ = false;
  if (!journal_.has_unflushed()) {
    return;
  }
  // The writer runs jobs in order, so all earlier records are written before this flush.
  writer_.post([this, sequence = journal_.last_sequence()] {
    const std::chrono::nanoseconds took = flush();
    post_to_loop([this, sequence, took] { flushed(sequence, took); });
  });
}

void JournaledDisk::remember(raft::Save save) {
  if (save.hard_state) {
    hard_state_ = *save.hard_state;
    pending_.hard_state = save.hard_state;
  }
  if (save.entries.empty()) {
    return;
  }
  ENSURE(loading_ == nullptr);  // no entries may be saved while a snapshot is being installed
  const raft::Index first = save.entries.front().index;
  ENSURE_GT(first, compacted_);
  ENSURE_LE(first, last_index_ + 1);
  if (first <= last_index_) {
    ++log_version_;
  }
  last_index_ = save.entries.back().index;
  append_save(pending_.entries, std::move(save.entries));
}

void JournaledDisk::applied(const AppliedState& applied) {
  ENSURE_LE(applied.position.index, last_index_);
  overlay_->settle();
  pending_.applied = applied;
  applied_index_ = applied.position.index;
  may_defer_ = applied.configuration.configuration.log_format() >= raft::kDeferringSince;
  scan_if_due();
  if (has_enough_changes()) checkpoint_due_ = true;
  begin_if_due();
  start_waiting_save();
  arm_alarm();
}

bool JournaledDisk::changes_fill(std::size_t checkpoints) const {
  return overlay_->changes() >= checkpoints * options_.changes_max ||
         overlay_->change_bytes() >= checkpoints * kChangeBytesMax;
}

/// Checkpoints stay small while the disk keeps up, because their flushes delay the journal's.
bool JournaledDisk::has_enough_changes() const {
  return changes_fill(1) || kDueDivisor * overlay_->changes() >= options_.changes_max;
}

bool JournaledDisk::has_backlog() const {
  return has_enough_changes() || overlay_->deferred().has_backlog();
}

/// A merge writes many pages for each change, so fewer changes may wait meanwhile.
bool JournaledDisk::is_busy() const {
  return (overlay_->deferred().is_merging() ? has_enough_changes() : changes_fill(1)) &&
         !space_.full;
}

/// Without this limit, a slow checkpoint would make the next one larger and still slower. On a full
/// disk no checkpoint ends, and reads must go on.
bool JournaledDisk::is_behind() const { return changes_fill(2) && !space_.full; }

void JournaledDisk::arm_alarm() {
  if (alarm_armed_ || space_.full || !has_work()) {
    return;
  }
  alarm_armed_ = true;
  wait_for_checkpoint(std::chrono::microseconds(0));
}

/// Each checkpoint rewrites some pages, and its flush delays the journal's. So while saves keep
/// coming, collect more of them. At durability low only checkpoints flush, so they cannot wait.
void JournaledDisk::wait_for_checkpoint(std::chrono::microseconds waited) {
  const std::chrono::microseconds interval(options_.checkpoint_interval_us);
  const std::chrono::microseconds wait_max(options_.checkpoint_wait_max_us);
  const bool may_wait_again =
      options_.durability != Durability::kLow && !space_.low && waited + 2 * interval <= wait_max;
  const auto ring = [=, this, sequence = journal_.last_sequence()] {
    if (may_wait_again && !space_.full && journal_.last_sequence() != sequence) {
      return wait_for_checkpoint(waited + interval);
    }
    alarm_armed_ = false;
    checkpoint_due_ = true;
    begin_if_due();
  };
  checkpointer_.set_alarm(interval, [this, ring] { post_to_loop(ring); });
}

bool JournaledDisk::has_unstored() const {
  return pending_.hard_state || !pending_.entries.empty() || pending_.applied ||
         overlay_->changes() > 0;
}

bool JournaledDisk::has_work() const {
  return has_unstored() || overlay_->deferred().bytes() > 0 ||
         engine_.checksums() == Engine::Checksums::kBeingAdded;
}

void JournaledDisk::begin_if_due() {
  if (checkpoint_due_ && can_begin_checkpoint()) {
    if (has_work()) {
      begin_checkpoint(nullptr);
    } else {
      checkpoint_due_ = false;
    }
  }
}

JournaledDisk::InFlight JournaledDisk::gather(Done done) {
  InFlight in_flight{std::exchange(pending_, Batch()), std::move(done)};
  in_flight.batch.journal_sequence = journal_.last_sequence();
  const std::uint64_t deferred_bytes = overlay_->deferred().bytes();
  // A merge may split a page for each change, and so double the database. Do not wait for it unless
  // that fits. It also frees the rows and applies removals, which helps slow lists.
  const bool may_not_fit =
      space_.free_bytes < std::min(space_.used_bytes, deferred_bytes * kGrowthPerDeferredByte);
  in_flight.policy = {may_defer_ || deferred_bytes > 0 ? options_.deferred_bytes : 0,
                      may_not_fit || space_.low || overlay_->lists_are_slow()};
  in_flight.changes = overlay_->freeze();
  in_flight.generation = overlay_->generation();
  in_flight.deferred = overlay_->deferred();
  return in_flight;
}

void JournaledDisk::prepare(InFlight& in_flight) {
  const std::shared_ptr<const Changes> changes = std::exchange(in_flight.changes, nullptr);
  if (changes == nullptr) return;
  in_flight.batch.changes =
      in_flight.deferred.advance(*changes, *engine_.view(in_flight.generation), in_flight.policy);
}

void JournaledDisk::begin_checkpoint(Done done) {
  ENSURE(can_begin_checkpoint());
  checkpoint_due_ = false;
  // The writer may still be writing a record to the journal half that we are leaving. That is safe:
  // the batch includes that record's save, and the write finishes before the next record is placed.
  journal_.turn();
  in_flight_ = std::make_shared<InFlight>(gather(std::move(done)));
  submit(false);
  post_prefetch();
}

void JournaledDisk::submit(bool free_space_first) {
  checkpoint_callback_();
  checkpointer_.post([this, in_flight = in_flight_, free_space_first] {
    run_checkpoint(in_flight, free_space_first);
  });
}

void JournaledDisk::run_checkpoint(const std::shared_ptr<InFlight>& in_flight,
                                   bool free_space_first) {
  try {
    if (free_space_first) {
      const CommitResult relief = engine_.free_space();
      post_to_loop([this, relief] { space_freed(relief); });
    }
    prepare(*in_flight);
    const auto began = std::chrono::steady_clock::now();
    const CommitResult result = engine_.store(in_flight->batch);
    const std::chrono::nanoseconds took = std::chrono::steady_clock::now() - began;
    in_flight->committed = true;
    post_to_loop([this, result, took] { committed(result, took); });
  } catch (const NoRoom&) {
    post_to_loop([this, space = engine_.space()] {
      space_ = space;
      full();
    });
  }
}

void JournaledDisk::committed(const CommitResult& committed, std::chrono::nanoseconds took) {
  const auto open = lifetime_.token();
  const std::shared_ptr<InFlight> in_flight = std::exchange(in_flight_, nullptr);
  ENSURE(in_flight != nullptr);
  journal_.give_back();
  // The batch's records are now durable in the database.
  journal_.flushed(in_flight->batch.journal_sequence);
  ++counters_.checkpoints;
  counters_.checkpoint_times.add(took);
  counters_.checkpoint_bytes += committed.bytes_written;
  counters_.last_checkpoint_bytes = committed.bytes_written;
  checkpoints_ = committed.record.journal.checkpoint;
  space_ = committed.space;
  checkpoint_callback_();
  journal_.allow(log_format_of(in_flight->batch.entries));
  if (in_flight->batch.switch_to) {
    journal_.allow(in_flight->batch.switch_to->state.configuration.configuration.log_format());
  }
  stored_index_ = committed.record.position.index;
  if (in_flight->batch.switch_to) {
    applied_index_ = stored_index_;
    switched(committed);
  } else {
    overlay_->committed(std::move(in_flight->deferred));
    // An idle node merges without pauses.
    const bool was_idle = in_flight->batch.entries.empty() && !in_flight->batch.applied;
    if ((was_idle && !has_unstored() && has_work()) || has_backlog()) checkpoint_due_ = true;
    if (in_flight->done != nullptr) {
      save_outstanding_ = false;
      in_flight->done();
    }
    if (open) {
      note_compacted(committed);
    }
  }
  if (open) {
    order_snapshots();
    maintain();
    start_waiting_save();
    begin_if_due();
    arm_alarm();
    arm_watch();
  }
}

void JournaledDisk::note_compacted(const CommitResult& committed) {
  if (committed.record.compacted.index > compacted_) {
    compacted_ = committed.record.compacted.index;
    if (compacted_callback_ != nullptr) {
      compacted_callback_(compacted_);
    }
  }
}

void JournaledDisk::verify_step(std::function<void(bool finished)> done) {
  checkpointer_.post([this, done = std::move(done)] {
    post_to_loop([done, finished = engine_.verify_step()] { done(finished); });
  });
}

DiskCounters JournaledDisk::counters() const {
  DiskCounters counters = counters_;
  counters.deferred_bytes = overlay_ ? overlay_->deferred().bytes() : 0;
  counters.has_checksums = engine_.checksums() == Engine::Checksums::kComplete;
  return counters;
}

void JournaledDisk::close() {
  if (lifetime_.has_ended()) {
    return;
  }
  lifetime_.end();
  writer_.stop();
  reader_.stop();
  prefetcher_.stop();
  checkpointer_.stop();
  store_rest();
  if (journal_.has_unflushed()) {
    journal_.flush();
  }
  overlay_.reset();
  loading_.reset();
}

void JournaledDisk::store_rest() {
  try {
    if (in_flight_ && !in_flight_->committed) {
      engine_.store(in_flight_->batch);
    }
    // Do not store the changes of a partly applied entry. The entry is in the log, so it will be
    // applied again after a restart.
    if (has_unstored() && !overlay_->unsettled() && !(in_flight_ && in_flight_->batch.switch_to)) {
      if (in_flight_) overlay_->committed(std::move(in_flight_->deferred));
      InFlight last = gather(nullptr);
      prepare(last);
      engine_.store(last.batch);
    }
  } catch (const NoRoom&) {
    // Nothing is lost, because the journal contains everything that was saved.
  }
}

}  // namespace ticketd::store
