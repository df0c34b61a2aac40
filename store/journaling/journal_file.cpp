#include "store/journaling/journal_file.h"

#include <cerrno>
#include <chrono>
#include <thread>

namespace ticketd::store {

namespace {

constexpr std::chrono::milliseconds kPauseWhileFull(200);
/// Checking that the file still exists is a system call, so writes in quick succession share one
/// check. This adds little to the damage, because a deletion loses all earlier writes as well.
constexpr std::chrono::milliseconds kBetweenNameChecks(2);

}  // namespace

Status JournalFile::write(std::uint64_t offset, std::string_view bytes) {
  if (was_deleted()) {
    return lost(Error{name() + " was deleted while the node was running, so all writes since then "
                               "are lost"});
  }
  last_offset_ = offset;
  last_bytes_ = bytes;
  const int error = write_when_there_is_space(offset, bytes);
  full_ = false;
  if (error == 0) {
    return {};
  }
  const Error failed = system_error("write", name(), error);
  // A write that fails for lack of space loses no acknowledged data: only this record is missing.
  const bool refused = error == ENOSPC || error == EDQUOT || error == EFBIG;
  return refused ? failed : lost(failed);
}

Status JournalFile::sync() {
  int error = file_.try_sync();
  // On a copy-on-write file system, the sync itself can run out of space. The kernel marks the
  // pages as written anyway, so write the record again. This is safe only at durability "high". At
  // lower levels, the failed sync may have lost earlier records too.
  while (error != 0 && durability_ == Durability::kHigh && wait_for_space(error)) {
    error = write_when_there_is_space(last_offset_, last_bytes_);
    if (error == 0) error = file_.try_sync();
  }
  full_ = false;
  return error == 0 ? Status() : lost(system_error("sync", name(), error));
}

bool JournalFile::was_deleted() {
  const auto now = std::chrono::steady_clock::now();
  if (now < next_name_check_) return false;
  next_name_check_ = now + kBetweenNameChecks;
  return !file_.has_name();
}

int JournalFile::write_when_there_is_space(std::uint64_t offset, std::string_view bytes) {
  int error = file_.try_write(offset, bytes);
  while (error != 0 && wait_for_space(error)) {
    error = file_.try_write(offset, bytes);
  }
  return error;
}

/// Sleeps briefly and returns true if `error` means that the disk is full. Returns false for other
/// errors, and after give_up().
bool JournalFile::wait_for_space(int error) {
  full_ = (error == ENOSPC || error == EDQUOT) && !giving_up_;
  if (full_) std::this_thread::sleep_for(kPauseWhileFull);
  return full_;
}

/// Leaves evidence for the next startup that acknowledged data may be missing. Clears the kernel's
/// note (File::note_intact()), and tries to create the file `failure_mark_`.
Error JournalFile::lost(Error why) {
  if (durability_ != Durability::kHigh) {
    file_.note_intact(false);
    (void)File::open(failure_mark_, File::Mode::kCreate);
  }
  return why;
}

}  // namespace ticketd::store
