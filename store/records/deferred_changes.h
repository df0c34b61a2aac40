// Changes that are durable, but not yet in their place in the state table.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "raft/log_format.h"
#include "services/records.h"
#include "store/changes.h"
#include "store/records/hashed_key.h"
#include "store/records/merged_walk.h"
#include "store/records/sorted_run.h"
#include "store/state_view.h"

namespace ticketd::store {

/// A B-tree rewrites a page for each changed record, unless many changes share a page. So
/// checkpoints defer scattered changes: they append them to the table as a sorted run, in rows of
/// kReservedKind. When enough have been collected, later checkpoints merge them into the table in
/// key order, a slice each, and the last one deletes their rows. docs/internals/formats.md has the
/// format.
///
/// The state is the table, overlaid with the runs from the oldest to the newest. This holds after
/// every checkpoint, because merging a change does not alter the overlaid result.
///
/// All runs are also in memory. Copies share them, so the checkpointer advances a copy while the
/// event loop reads the original.
class DeferredChanges {
 public:
  /// The range of the rows.
  static services::Range rows() { return {std::string(1, kReservedKind), {}}; }
  /// Fails if the rows are damaged.
  static Result<DeferredChanges> load(RecordWalk& rows);

  /// Size of the runs in the table.
  std::uint64_t bytes() const { return merging_.bytes + collecting_.bytes; }
  bool is_merging() const { return !merging_.runs.empty(); }
  /// Returns true if the merge needs further checkpoints now, to keep up with the new changes.
  bool has_backlog() const { return backlog_bytes_ > 0; }
  /// Returns the newest change of the key.
  std::optional<Change> find(const HashedKey& key) const;
  /// Returns `table`, which must walk the same range, followed by a walk for each run.
  Walks on_top_of(std::unique_ptr<RecordWalk> table, const services::Range& range) const;

  struct Policy {
    /// Merging begins at this size, and ends when about half as much is added. 0 defers nothing.
    std::uint64_t bytes_max = 0;
    /// Begin merging now.
    bool hurry = false;
  };
  /// Adds the changes of a checkpoint. Returns what it must write into `table` (write_change()).
  std::string advance(const Changes& changes, const StateView& table, const Policy& policy);

 private:
  /// The runs of consecutive checkpoints.
  struct Round {
    /// Oldest first. Small runs are combined, but only in memory.
    std::vector<std::shared_ptr<const SortedRun>> runs;
    std::uint64_t bytes = 0;
    std::uint64_t first_row = 0;
    /// If no further run comes during a merge, that merge takes along this round's changes after
    /// this key, so that their pages are written only once. Not stored: a restart only repeats
    /// work.
    std::optional<std::string> merged_after{};

    void add(std::shared_ptr<const SortedRun> run);
    void add_walks(const services::Range& range, Walks& walks) const;
  };

  bool has_key_between(std::string_view first, std::string_view last) const;
  std::uint64_t plan_slice(std::uint64_t run_bytes, std::uint64_t bytes_max, bool is_eager);
  bool merge_slice(std::uint64_t bytes, ByteWriter& writes);
  void write_run(std::string_view run, ByteWriter& writes);

  /// The rows of merging_ end before collecting_.first_row.
  Round merging_;
  Round collecting_;
  /// The last key of merging_ that is in the table.
  std::string merged_until_;
  std::uint64_t next_row_ = 0;
  std::uint64_t backlog_bytes_ = 0;
  bool was_quiet_ = true;
};

}  // namespace ticketd::store
