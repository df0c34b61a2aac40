// Shared by the tests of the store: a temporary directory, an event loop, a small replica, and a
// simple model of its state.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "services/state_machine.h"
#include "services/state_store.h"
#include "services/ticket/state_machine.h"
#include "store/lmdb_disk.h"

namespace ticketd::store::testing {

/// Creates a directory. The destructor deletes it with its contents.
class TemporaryDirectory {
 public:
  TemporaryDirectory();
  ~TemporaryDirectory();
  TemporaryDirectory(const TemporaryDirectory&) = delete;
  TemporaryDirectory& operator=(const TemporaryDirectory&) = delete;
  const std::string& path() const { return path_; }

 private:
  std::string path_;
};

/// An event loop on the test's thread. Other threads post functions to it.
class TestLoop {
 public:
  void post(std::function<void()> function);
  /// Runs posted functions until the condition holds. Throws if that takes longer than a minute.
  void run_until(const std::function<bool()>& condition);

 private:
  std::mutex mutex_;
  std::condition_variable posted_;
  std::deque<std::function<void()>> functions_;
};

using RecordMap = std::map<std::string, std::string, std::less<>>;

/// Returns an entry with these operations. Its time is `index` milliseconds.
raft::Entry command_entry(std::uint64_t index, std::uint64_t term,
                          std::vector<ticket::Operation> operations,
                          const ticket::KeyLimits& limits = {});
raft::Entry take_entry(std::uint64_t index, std::uint64_t term,
                       const std::vector<std::string>& sequences, std::uint64_t count = 1);
/// A command of approximately `bytes` bytes.
raft::Entry large_entry(std::uint64_t index, std::uint64_t term, std::size_t bytes);
raft::Entry configuration_entry(std::uint64_t index, std::uint64_t term, std::uint64_t members,
                                raft::LogFormat format = raft::kNewestLogFormat);
raft::Configuration configuration_of(std::uint64_t members);
raft::Save save_of(raft::Entries entries);
/// A log of term 2 that takes numbers from up to `sequences` sequences.
raft::Entries log_of_sequences(std::uint64_t entries, std::uint64_t sequences);
raft::HardState hard_state_of(std::uint64_t term);

/// The state after applying the log up to an index.
struct StateAt {
  AppliedState applied;
  RecordMap records;
};
StateAt state_at(const raft::Entries& log, raft::Index index);

/// Returns all records, with several calls of list().
RecordMap records_of(services::Records& state);

/// Returns state machines with only the ticket service.
const services::StateMachines& machines();

DiskOptions small_options(const std::string& path);

/// Drives a disk and a state machine in the same way as a real replica. All calls block until they
/// are complete.
class TestReplica {
 public:
  /// Throws std::runtime_error if the directory cannot be opened.
  explicit TestReplica(const DiskOptions& options);

  LmdbDisk& disk() { return *disk_; }
  TestLoop& loop() { return loop_; }
  const Opened& opened() const { return disk_->opened(); }
  const AppliedState& applied() const { return applied_; }
  std::optional<std::uint64_t> last(std::string_view sequence) const {
    return ticket::last_number(*state_store_, sequence);
  }
  RecordMap records() { return records_of(disk_->state()); }
  void prefetch(std::vector<std::string> keys);
  void prefetch(const services::Range& range);

  void save(raft::Save save);
  /// Requires that the entries follow the ones applied before.
  void apply(const raft::Entries& entries);
  void append_and_apply(const raft::Entries& entries);
  /// Waits for a checkpoint that includes everything before this call.
  void checkpoint();
  /// Runs all steps of a background verification, and returns their number.
  int verify();
  raft::Entries fetch(std::uint64_t from, std::uint64_t to, std::size_t max_bytes = 1 << 20);
  /// Calls fetch() until it has all entries.
  raft::Entries fetch_all(std::uint64_t from, std::uint64_t to);
  std::optional<raft::SnapshotChunk> fetch_chunk(const raft::FetchChunk& request);
  /// Returns all chunks of the newest snapshot, which is made if necessary.
  std::vector<raft::SnapshotChunk> fetch_snapshot(std::size_t chunk_bytes = 32 << 10);
  Result<bool> make_snapshot();
  std::uint64_t stage(raft::SnapshotChunk chunk);
  /// Installs a received snapshot. Saves the snapshot's term first, as a node does.
  Result<AppliedState> install(raft::SnapshotId snapshot_id);
  raft::Index compacted() const { return compacted_; }
  void close() { disk_->close(); }

 private:
  const services::StateMachines& machines_;
  TestLoop loop_;
  std::unique_ptr<LmdbDisk> disk_;
  std::optional<services::StateStore> state_store_;
  AppliedState applied_;
  raft::Index compacted_;
  raft::Term term_;
};

/// Creates sequences until space is low, as clients do until they are refused. Appends the entries
/// to `log`, and returns the names.
std::vector<std::string> fill_until_low(TestReplica& replica, raft::Entries& log);
/// Appends an entry to `log` that adds no record, but changes every page of the state: it takes a
/// number from some of these sequences, or removes them. `round` selects the sequences.
const raft::Entry& touch_every_page(raft::Entries& log, const std::vector<std::string>& names,
                                    ticket::Kind kind, std::size_t round);

Result<std::unique_ptr<LmdbDisk>> open_disk(const DiskOptions& options, TestLoop& loop);

/// Compares the disk's state and records with `log`, which starts at index 1. The disk's log may be
/// shorter than `log`. Returns the difference, or an empty string if there is none.
std::string difference(LmdbDisk& disk, const raft::Entries& log);

struct Ended {
  int code = 0;  // the exit code, or a negative number if a signal ended the child
  std::string said;
};

/// Runs the function in a child process, and captures its standard error.
Ended in_a_child(const std::function<void()>& run);

/// Runs `work` on a copy of the directory, in a child that dies before its first durable step. Then
/// calls `check` with that copy, and repeats both for each later step. Returns the number of steps.
int stop_at_every_step(const DiskOptions& options,
                       const std::function<void(const DiskOptions&)>& work,
                       const std::function<void(const DiskOptions&)>& check);

/// Changes data.mdb as a disk would, which leaves the seal intact.
void rot(const std::string& directory, const std::function<void(std::string& bytes)>& damage);

inline bool contains(std::string_view text, std::string_view part) {
  return text.find(part) != std::string_view::npos;
}

std::string read_text(const std::string& path);
/// Returns the names of a directory's snapshot files, including unfinished ones.
std::vector<std::string> snapshot_files(const std::string& path);
void flip_byte(const std::string& path, std::uint64_t offset);

}  // namespace ticketd::store::testing
