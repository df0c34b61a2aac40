#include "store/lmdb/lmdb_engine.h"

#include <utility>

#include "store/files/durable.h"
#include "store/lmdb/log_table.h"
#include "store/lmdb/record_walk.h"

namespace ticketd::store {
namespace {

/// Runs `read`. An error is fatal, because no caller could continue.
template <class Read>
auto or_fatal(Read read) {
  try {
    return read();
  } catch (const DatabaseError& error) {
    fatal(error.what());
  }
}

/// Touches each page of a long value, so that all of them are read from the disk.
void bring_into_memory(std::string_view value) {
  constexpr std::size_t kPageBytes = 4096;
  for (std::size_t at = 0; at < value.size(); at += kPageBytes) {
    (void)*static_cast<const volatile char*>(&value[at]);
  }
  if (!value.empty()) {
    (void)*static_cast<const volatile char*>(&value.back());
  }
}

}  // namespace

LmdbEngine::LmdbEngine(const Environment& environment, const Tables& tables,
                       Checkpointer& checkpointer, std::string path)
    : environment_(environment),
      tables_(tables),
      checkpointer_(checkpointer),
      path_(std::move(path)),
      log_view_(environment),
      prefetch_view_(environment) {
  log_view_.reset();
  prefetch_view_.reset();
}

// --- Transactions --------------------------------------------------------------------------------

template <class Transaction>
auto LmdbEngine::unless_full(Transaction transaction) {
  try {
    return transaction();
  } catch (const DatabaseError& error) {
    if (is_full(error, path_)) {
      throw NoRoom(error.what());
    }
    fatal(error.what());
  }
}

CommitResult LmdbEngine::store(const Batch& batch) {
  if (!environment_.has_name()) {
    fatal("data.mdb in " + path_ +
          " was deleted while the node was running, so all writes since then are lost");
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
  unless_full([&] { checkpointer_.load(records); });
}

// --- Reading -------------------------------------------------------------------------------------

LogRead LmdbEngine::read_log(raft::Index from, raft::Index to, std::size_t max_bytes) {
  log_view_.renew();
  const MetaRecord record = read_record(log_view_, tables_);
  LogRead read{record.compacted.index, record.last_index,
               read_entries(log_view_, tables_, record, from, to, max_bytes)};
  log_view_.reset();
  return read;
}

void LmdbEngine::page_in(const std::vector<std::string>& keys,
                         const std::optional<services::Range>& range, std::uint64_t generation) {
  const Table state = tables_.state(generation);
  prefetch_view_.renew();
  for (const std::string& key : keys) {
    bring_into_memory(prefetch_view_.get(state, key).value_or(""));
  }
  if (range) {
    StoredWalk walk(prefetch_view_, state, *range);
    for (std::size_t i = 0; i < range->limit; ++i) {
      const std::optional<Change> record = walk.next();
      if (!record) break;
      bring_into_memory(*record->value);
    }
  }
  prefetch_view_.reset();  // an open view keeps LMDB from reusing pages
}

std::unique_ptr<StateView> LmdbEngine::view(std::uint64_t generation) {
  return std::make_unique<LmdbStateView>(environment_, tables_, generation);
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
  view_.renew();
}

}  // namespace ticketd::store
