// Waits for space, and frees it, while the disk or the database is nearly full.
#include <chrono>

#include "store/files/durable.h"
#include "store/journaled_disk.h"

namespace ticketd::store {
namespace {

/// Delay before a checkpoint is retried on a full disk.
constexpr std::chrono::milliseconds kFullRetry(200);
/// Interval at which space is measured while it is low.
constexpr std::chrono::milliseconds kWatchInterval(1000);

}  // namespace

void JournaledDisk::space_freed(const CommitResult& committed) {
  checkpoints_ = committed.record.journal.checkpoint;
  overlay_->renew();
  note_compacted(committed);
}

void JournaledDisk::full() {
  space_.full = true;
  space_.low = true;
  // Renew the view, because LMDB cannot reuse freed pages while an old view refers to them.
  overlay_->renew();
  checkpoint_due_ = true;
  alarm_armed_ = false;
  start_waiting_save();
  post_prefetch();
  checkpointer_.set_alarm(kFullRetry, [this] { post_to_loop([this] { submit(true); }); });
}

void JournaledDisk::measured(const SpaceReport& space) {
  const bool full = space_.full;  // only a successful checkpoint clears `full`
  space_ = space;
  space_.full = full;
  space_.low = space.low || full;
  arm_watch();
}

void JournaledDisk::arm_watch() {
  if (watch_armed_ || !space_.low || space_.full) {
    return;
  }
  watch_armed_ = true;
  // Each executor has only one alarm. The checkpointer and the writer already use theirs, so use
  // the prefetcher's. The alarm may fire late if the prefetcher has thousands of records to load.
  prefetcher_.set_alarm(kWatchInterval, [this] { post_to_loop([this] { watch_space(); }); });
}

void JournaledDisk::watch_space() {
  checkpointer_.post([this] {
    try {
      const CommitResult looked = engine_.compact_backlog();
      post_to_loop([this, looked] {
        space_freed(looked);
        if (looked.compacted) {
          measured(looked.space);
          watch_space();  // there may be more to compact
        } else {
          watch_armed_ = false;
          measured(looked.space);
        }
      });
    } catch (const NoRoom&) {
      post_to_loop([this, space = engine_.space()] {
        watch_armed_ = false;
        measured(space);
      });
    }
  });
}

}  // namespace ticketd::store
