// The Disk of a real node: a journal and LMDB, in one directory.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/result.h"
#include "services/state_machine.h"
#include "store/directory.h"
#include "store/disk.h"
#include "store/executor.h"
#include "store/files/file.h"
#include "store/step_sizes.h"

namespace ticketd::store {

struct DiskOptions {
  std::string path;
  /// The size that log and state should not exceed together (--db-size). Checkpoints may use more:
  /// see file_bytes_max(). Fixed while the database is open.
  std::uint64_t map_bytes = 1000ull << 20;
  /// Total size of the applied entries to keep for followers that lag behind. 0 means map_bytes /
  /// 8.
  std::uint64_t log_tail_bytes = 0;
  /// A checkpoint begins once the journal has grown by `checkpoint_bytes`, or once a record has
  /// waited `checkpoint_interval_us` for a checkpoint. At low rates it may wait ten times as long.
  std::uint64_t checkpoint_bytes = 4 << 20;
  std::uint64_t checkpoint_interval_us = 100'000;
  Durability durability = Durability::kHigh;
  /// Changes with every boot of the machine. If it is empty, every exit without close() is treated
  /// as a power cut.
  std::string boot_id = running_boot();
  /// Called before the whole database is verified, which may take long. The argument is the reason
  /// for the verification.
  std::function<void(const std::string& why)> on_check{};
  /// Required. Validates the records when a snapshot is received, and when the whole database is
  /// verified.
  const services::StateMachines* machines = nullptr;
  StepSizes steps{};
};

class LmdbDisk : public Disk {
 public:
  /// Runs a function on the event loop's thread. Thread-safe.
  using Post = std::function<void(std::function<void()>)>;
  using MakeWriter = std::function<std::unique_ptr<Executor>()>;

  /// Opens the directory that `lock` holds. Creates missing files, replays the journal, and
  /// verifies the whole database if another program may have changed it (seal.h). Fails if there is
  /// damage, or if this program cannot read the data, for instance because of a newer schema.
  ///
  /// `make_writer` creates the executor that writes and flushes the journal. The default is a
  /// thread. `make_writer` is called only after the verification, because the verification forks,
  /// and forking is safest while there are no other threads.
  static Result<std::unique_ptr<LmdbDisk>> open(DirectoryLock lock, DiskOptions options, Post post,
                                                const MakeWriter& make_writer = nullptr);

  /// Sets the damaged files in the directory aside, and leaves an empty database whose node must
  /// rejoin (Opened::must_rejoin). `identity.contacts` must list the other members. If the identity
  /// is not admitted, the database gets none.
  static Status begin_repair(const DirectoryLock& lock, const DiskOptions& options,
                             const Identity& identity);

  virtual const Opened& opened() const = 0;
  /// Stops waiting for space on the disk, because the process is shutting down. Thread-safe.
  virtual void give_up() = 0;

  /// Runs a blocking job on another thread, before close() returns. Jobs run in order.
  virtual void run_later(Executor::Job job) = 0;

  /// Set Opened::doubt and Opened::exclusion for later starts, and block until that is
  /// durable. Stop the node afterwards.
  virtual Status set_doubt(const std::string& why) = 0;
  virtual Status set_exclusion(const std::string& why) = 0;

  /// Blocks until the identity is durable. Allowed only before the first save().
  virtual Status set_identity(const Identity& identity) = 0;
  /// Makes a new directory the first member of a new cluster. Writes the identity, and a log with
  /// one entry (index 1, term 1) that contains the configuration. Blocks until both are durable.
  /// Afterwards opened() returns the new state.
  virtual Status bootstrap(const Identity& identity, const raft::Configuration& configuration) = 0;

  /// set_readmission() and start_over() require Opened::must_rejoin. They block until the change is
  /// durable, and are allowed only before the first save().
  virtual Status set_readmission(const Identity& identity) = 0;
  /// Deletes log, state, term and vote, so that the node can rejoin as `identity`. Close the disk
  /// afterwards and open it again. Opened::must_rejoin is false from then on.
  virtual Status start_over(const Identity& identity) = 0;
  /// Appends entries to the log, and sets the term and the commit index. Afterwards the node need
  /// not rejoin, because the operator has declared this log authoritative. Blocks until everything
  /// is durable. Close the disk afterwards.
  virtual Status append_recovery(const Identity& identity, const raft::HardState& hard_state,
                                 const raft::Entries& entries) = 0;
};

}  // namespace ticketd::store
