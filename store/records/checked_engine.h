// A database whose records are checked whenever they are read.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>

#include "base/bytes.h"
#include "store/engine.h"
#include "store/records/segments.h"
#include "store/step_sizes.h"

namespace ticketd::store {

/// Adds checksums (Segments) to the state table of another engine. Its views return only what was
/// stored: if the disk returns anything else, they call fatal_damage(). A table from an older
/// release gets its segments with the next checkpoints, once the log format allows it. Until a
/// record has a segment, it is read unchecked.
class CheckedEngine final : public Engine {
 public:
  /// `record` describes the database, whose state has `log_format`. Reads all segments.
  /// `inner` must outlive this object.
  CheckedEngine(Engine& inner, const MetaRecord& record, raft::LogFormat log_format,
                const StepSizes& steps);

  CommitResult store(Batch& batch) override;
  CommitResult free_space() override { return inner_.free_space(); }
  CommitResult compact_backlog() override { return inner_.compact_backlog(); }
  bool clear_other_generation() override;
  void load(const Records& records) override;
  SpaceReport space() override { return inner_.space(); }
  bool verify_step() override;
  Checksums checksums() const override { return checksums_; }

  LogRead read_log(raft::Index from, raft::Index to, std::size_t max_bytes) override {
    return inner_.read_log(from, to, max_bytes);
  }
  std::unique_ptr<StateView> view(std::uint64_t generation) override;

 private:
  class View;
  /// The segments of a snapshot that is being loaded.
  struct Loading {
    Segments segments;
    ByteWriter rows;
    /// The last records, which have no segment yet.
    std::string rest;
  };

  Segments after_switch(const Switch& to, ByteWriter& rows) const;
  Segments after_changes(const Batch& batch, ByteWriter& rows);
  /// Returns the segments that belong to a new or renewed view. Requires mutex_.
  std::shared_ptr<const Segments> segments_of(const StateView& table) const;

  Engine& inner_;
  const StepSizes steps_;
  std::atomic<Checksums> checksums_;
  // Only the checkpointer uses these two fields.
  std::uint64_t generation_;
  Loading loading_;

  /// Held to open a view, and to change the following fields, but never while writing.
  std::mutex mutex_;
  std::shared_ptr<const Segments> stored_;
  /// The segments of the running transaction, which a new view may see already.
  std::shared_ptr<const Segments> storing_;
};

}  // namespace ticketd::store
