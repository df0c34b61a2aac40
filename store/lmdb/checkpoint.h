// Writes journaled entries and applied changes to LMDB.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "store/engine.h"
#include "store/lmdb/database.h"
#include "store/lmdb/schema.h"
#include "store/snapshot/snapshot_format.h"
#include "store/step_sizes.h"

namespace ticketd::store {

/// Writes checkpoints to LMDB and compacts the log. Not thread-safe. Throws DatabaseError. A call
/// that fails for lack of space changes nothing.
class Checkpointer {
 public:
  struct Options {
    std::string path;
    std::uint64_t map_bytes = 0;
    std::uint64_t log_tail_bytes = 0;
    StepSizes steps{};
  };

  Checkpointer(const Environment& environment, const Tables& tables, Options options);

  CommitResult store(const Batch& batch);
  /// Compacts the log more than usual, to free space when the LMDB map is full.
  CommitResult free_space();
  /// Compacts the log if it is larger than `log_tail_bytes`, the amount that is kept for lagging
  /// followers. Always measures the free space.
  CommitResult compact_backlog();
  /// Removes all applied entries, and logs `damage` as the reason. Throws LogDamage if another
  /// entry is damaged. Requires that the log's branch pages have been verified.
  CommitResult drop_log(const std::string& damage);
  /// Deletes a limited amount of data from the inactive generation of tables. Returns true once
  /// that generation is empty.
  bool clear_other_generation();
  /// Appends snapshot records to the next generation's state table. Requires ascending keys. Unlike
  /// a checkpoint, a snapshot can be refused, so it must fit into this share of `map_bytes`. The
  /// current generation does not count, because the snapshot replaces it.
  void load(const Records& records, double share = 1);

  SpaceReport space();

 private:
  MetaRecord current_record(const Transaction& transaction) const;
  void compact(WriteTransaction& transaction, MetaRecord& record, raft::Index limit,
               std::uint64_t tail_bytes, std::uint64_t added_bytes);
  CommitResult commit(WriteTransaction& transaction, MetaRecord record,
                      raft::Index compacted_before);

  const Environment& environment_;
  const Tables tables_;
  const Options options_;
  ReadTransaction reader_;
  /// JournalMark::checkpoint of the last transaction. The disk must not go back before it.
  std::uint64_t checkpoints_ = 0;
  /// Free bytes on the file system at the last measurement. Unset if not known.
  std::optional<std::uint64_t> available_bytes_;
};

/// Switches to the other generation of tables, and starts with an empty log.
void put_switch(WriteTransaction& transaction, const Tables& tables, MetaRecord& record,
                const Switch& to);

/// Returns true if the map or the disk is full. LMDB reports a short write on a full disk as EIO.
bool is_full(const DatabaseError& error, const std::string& path);

}  // namespace ticketd::store
