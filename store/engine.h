// The interface between a JournaledDisk and its database.
#pragma once

#include <cstdint>
#include <memory>
#include <stdexcept>

#include "store/batch.h"
#include "store/disk.h"
#include "store/meta_record.h"
#include "store/snapshot/snapshot_format.h"
#include "store/state_view.h"

namespace ticketd::store {

/// Thrown if a transaction was aborted for lack of space. Nothing has changed, and the transaction
/// may be retried.
class NoRoom : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
};

/// Result of a write transaction.
struct CommitResult {
  MetaRecord record;
  bool compacted = false;
  SpaceReport space;
  /// Number of bytes that the transaction wrote to the file system, including metadata.
  std::uint64_t bytes_written = 0;
};

/// Result of reading the log.
struct LogRead {
  raft::Index compacted;
  raft::Entries entries;
};

/// The transactional database of a JournaledDisk. Stores the log, the records and their metadata.
///
/// All functions block, so JournaledDisk calls them on its executors. The event loop only reads
/// through a StateView. An I/O error ends the process.
///
/// LmdbEngine implements it for the server, and the simulator has an implementation in memory. An
/// engine must outlive its JournaledDisk and all of its views.
class Engine {
 public:
  /// How much of the state table has checksums. While they are being added, each store() adds more.
  enum class Checksums : std::uint8_t { kNone, kBeingAdded, kComplete };

  virtual ~Engine() = default;

  /// Thread-safe.
  virtual Checksums checksums() const { return Checksums::kNone; }

  // --- On the checkpointer: each runs one atomic and durable transaction -------------------------
  /// All functions that write throw NoRoom if the map or the disk is full. Then nothing has
  /// changed, and the call may be retried.
  virtual CommitResult store(Batch& batch) = 0;
  /// Compacts the log more than usual, to free space.
  virtual CommitResult free_space() = 0;
  /// Compacts the log if it is larger than the amount that is kept for lagging followers. Measures
  /// the free space even if there is nothing to compact.
  virtual CommitResult compact_backlog() = 0;
  /// Deletes a limited amount of data from the inactive generation of tables. Returns true once
  /// that generation is empty.
  virtual bool clear_other_generation() = 0;
  /// Appends snapshot records to the next generation's state table. Requires ascending keys.
  virtual void load(const Records& records) = 0;
  virtual SpaceReport space() = 0;
  /// See Disk::verify_step().
  virtual bool verify_step() = 0;

  // --- Reading -----------------------------------------------------------------------------------
  /// Runs on the reader. Returns the entries [from, to], limited to max_bytes.
  virtual LogRead read_log(raft::Index from, raft::Index to, std::size_t max_bytes) = 0;
  /// May run on any thread. The engine must outlive the view.
  virtual std::unique_ptr<StateView> view(std::uint64_t generation) = 0;
};

}  // namespace ticketd::store
