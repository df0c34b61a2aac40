#include "store/lmdb/lmdb_engine.h"

#include <utility>

#include "base/text/format.h"
#include "store/files/durable.h"
#include "store/files/layout.h"
#include "store/lmdb/log_table.h"
#include "store/lmdb/record_walk.h"
#include "store/worker.h"

namespace ticketd::store {
namespace {

/// A snapshot may take this share of --db-size, because the sender may have outgrown it a little.
constexpr double kSnapshotShare = 1.5;

/// Runs `read`. An error is fatal, because no caller could continue.
template <class Read>
auto or_fatal(Read read) {
  try {
    return read();
  } catch (const DatabaseError& error) {
    error.end_process();
  }
}

}  // namespace

LmdbEngine::LmdbEngine(const Environment& environment, const Tables& tables,
                       Checkpointer& checkpointer, Worker& writer, std::string path,
                       const StepSizes& steps)
    : environment_(environment),
      tables_(tables),
      checkpointer_(checkpointer),
      writer_(writer),
      path_(std::move(path)),
      scrubber_(environment, tables, path_, steps),
      log_view_(environment) {
  log_view_.reset();
}

// --- Transactions --------------------------------------------------------------------------------

template <class Transaction>
auto LmdbEngine::unless_full(Transaction transaction) {
  try {
    try {
      return transaction();
    } catch (const LogDamage& damage) {
      drop_log(damage);
      return transaction();
    }
  } catch (const DatabaseError& error) {
    if (is_full(error, path_)) {
      throw NoRoom(error.what());
    }
    error.end_process();
  }
}

/// A damaged page may lead into another table. Only the check after a restart can rule that out.
void LmdbEngine::drop_log(const DatabaseError& damage) {
  const Result<File> file = File::open(in_directory(path_, kDatabaseFile), File::Mode::kRead);
  if (!file || !verify_log_pages(*file)) damage.end_process();
  checkpointer_.drop_log(damage.what());
}

CommitResult LmdbEngine::store(Batch& batch) {
  if (!environment_.has_name()) {
    fatal(formatted(
        "data.mdb in {} was deleted while the node was running, so all writes since then are lost",
        path_));
  }
  return unless_full([&] { return checkpointer_.store(batch); });
}

CommitResult LmdbEngine::free_space() {
  return unless_full([&] { return checkpointer_.free_space(); });
}

CommitResult LmdbEngine::compact_backlog() {
  return unless_full([&] { return checkpointer_.compact_backlog(); });
}

bool LmdbEngine::clear_other_generation() {
  return unless_full([&] { return checkpointer_.clear_other_generation(); });
}

void LmdbEngine::load(const Records& records) {
  unless_full([&] { checkpointer_.load(records, kSnapshotShare); });
}

bool LmdbEngine::verify_step() try {
  (void)checkpointer_.space();  // notices a lost checkpoint
  return unless_full([&] { return scrubber_.step(); });
} catch (const NoRoom&) {
  return false;  // the next step meets the damage again
}

// --- Reading -------------------------------------------------------------------------------------

LogRead LmdbEngine::read_log(raft::Index from, raft::Index to, std::size_t max_bytes) try {
  return read_checked_log(from, to, max_bytes);
} catch (const LogDamage&) {
  // Read again on the thread that may drop the log.
  LogRead read;
  writer_.run([&] {
    try {
      read = unless_full([&] { return read_checked_log(from, to, max_bytes); });
    } catch (const NoRoom&) {
      log_view_.reset();
      read.compacted = from;
    }
  });
  return read;
}

LogRead LmdbEngine::read_checked_log(raft::Index from, raft::Index to, std::size_t max_bytes) {
  log_view_.renew();
  const MetaRecord record = read_record(log_view_, tables_);
  LogRead read{record.compacted.index,
               read_entries(log_view_, tables_, record, from, to, max_bytes)};
  log_view_.reset();
  return read;
}

std::unique_ptr<StateView> LmdbEngine::view(std::uint64_t generation) {
  return or_fatal(
      [&] { return std::make_unique<LmdbStateView>(environment_, tables_, generation); });
}

std::optional<std::string_view> LmdbStateView::get(std::string_view key) const {
  return or_fatal([&] { return view_.get(tables_.state(generation_), key); });
}

std::unique_ptr<RecordWalk> LmdbStateView::walk(const services::Range& range) const {
  return or_fatal([&]() -> std::unique_ptr<RecordWalk> {
    return std::make_unique<StoredWalk>(view_, tables_.state(generation_), range);
  });
}

void LmdbStateView::renew(std::uint64_t generation) {
  generation_ = generation;
  or_fatal([&] { view_.renew(); });
}

std::optional<std::uint64_t> LmdbStateView::checksum() const {
  const MetaRecord record = or_fatal([&] { return read_record(view_, tables_); });
  return record.generation == generation_ ? std::optional(record.segments) : std::nullopt;
}

}  // namespace ticketd::store
