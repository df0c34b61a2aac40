// The database of a real node: LMDB.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "store/engine.h"
#include "store/lmdb/checkpoint.h"
#include "store/lmdb/database.h"
#include "store/lmdb/schema.h"
#include "store/lmdb/scrubber.h"

namespace ticketd::store {

class Worker;

/// A function that meets a damaged log entry drops all applied entries, and tries again.
class LmdbEngine final : public Engine {
 public:
  /// All arguments must outlive the engine. `path` is the data directory. `writer` is the
  /// checkpointer's thread, and must run as long as the log is read.
  LmdbEngine(const Environment& environment, const Tables& tables, Checkpointer& checkpointer,
             Worker& writer, std::string path, const StepSizes& steps);

  CommitResult store(Batch& batch) override;
  CommitResult free_space() override;
  CommitResult compact_backlog() override;
  bool clear_other_generation() override;
  void load(const Records& records) override;
  SpaceReport space() override { return checkpointer_.space(); }
  bool verify_step() override;

  LogRead read_log(raft::Index from, raft::Index to, std::size_t max_bytes) override;
  std::unique_ptr<StateView> view(std::uint64_t generation) override;

 private:
  template <class Transaction>
  auto unless_full(Transaction transaction);
  void drop_log(const DatabaseError& damage);
  LogRead read_checked_log(raft::Index from, raft::Index to, std::size_t max_bytes);

  const Environment& environment_;
  const Tables tables_;
  Checkpointer& checkpointer_;
  Worker& writer_;
  const std::string path_;
  Scrubber scrubber_;
  ReadTransaction log_view_;  // used by the reader
};

/// A view of the records in one generation's state table.
class LmdbStateView final : public StateView {
 public:
  LmdbStateView(const Environment& environment, const Tables& tables, std::uint64_t generation)
      : view_(environment), tables_(tables), generation_(generation) {}

  std::optional<std::string_view> get(std::string_view key) const override;
  std::unique_ptr<RecordWalk> walk(const services::Range& range) const override;
  void renew(std::uint64_t generation) override;
  std::optional<std::uint64_t> checksum() const override;

 private:
  ReadTransaction view_;
  const Tables tables_;
  std::uint64_t generation_;
};

}  // namespace ticketd::store
