#include "store/offline/restoration.h"

#include <iterator>
#include <string>
#include <utility>

#include "base/check.h"
#include "base/text/format.h"
#include "store/files/durable.h"
#include "store/files/file.h"
#include "store/files/layout.h"
#include "store/lmdb/checkpoint.h"
#include "store/lmdb/log_table.h"
#include "store/lmdb/schema.h"
#include "store/lmdb/verify.h"
#include "store/open.h"

namespace ticketd::store {
namespace {

/// Number of blocks to load in one transaction. Loading fewer would be slow, because each
/// transaction is flushed.
constexpr std::size_t kBlocksAtOnce = 128;

/// Loads the snapshot into the unused tables. Returns the number of records.
Result<std::uint64_t> load(Checkpointer& checkpointer, SnapshotReader& snapshot) {
  std::uint64_t count = 0;
  for (bool more = true; more;) {
    Records records;
    for (std::size_t i = 0; more && i < kBlocksAtOnce; ++i) {
      Result<Records> block = snapshot.next();
      if (!block) return block.error();
      more = !block->empty();
      std::move(block->begin(), block->end(), std::back_inserter(records));
    }
    checkpointer.load(records);
    count += records.size();
  }
  return count;
}

/// Writes the node's identity and log, and makes the loaded state current, in one transaction.
void found(const OpenStore& store, const Switch& to, const Founding& founding) {
  WriteTransaction transaction(*store.environment);
  MetaRecord record = read_record(transaction, store.tables);
  ENSURE_EQ(record.last_index, raft::Index(0));
  record.hard_state = founding.hard_state;
  put_switch(transaction, store.tables, record, to);
  for (const raft::Entry& entry : founding.entries) {
    append_entry(transaction, store.tables, record, entry);
  }
  ++record.journal.checkpoint;
  put_record(transaction, store.tables.meta, record);
  put_value(transaction, store.tables.meta, kIdentityKey, encode_identity(founding.identity));
  durable_step("restore: commit");
  transaction.commit();
}

Status write(const DiskOptions& options, SnapshotReader& snapshot, const Founding& founding) {
  const Result<OpenStore> store = open_store(options);
  if (!store) return store.error();
  try {
    const Result<std::uint64_t> records = load(*store->checkpointer, snapshot);
    if (!records) return records.error();
    found(*store, Switch{snapshot.header().state, snapshot.header().chain, *records}, founding);
    return {};
  } catch (const DatabaseError& error) {
    if (!is_full(error, options.path)) throw;
    return Error{formatted(
        "no space for the backup in {} ({}): choose a larger --db-size, or free up disk space",
        options.path, error.what())};
  }
}

}  // namespace

bool may_restore(const std::string& path) {
  if (!holds_data(path) || is_half_restored(path)) return true;
  const std::optional<Identity> identity = identity_in(in_directory(path, kDatabaseFile));
  return identity && !identity->is_admitted();
}

Status restore(DirectoryLock lock, const DiskOptions& options, SnapshotReader& snapshot,
               const Founding& founding) {
  ENSURE(may_restore(options.path));
  const std::string mark = in_directory(options.path, kRestoringFile);
  const auto restore_marked = [&]() -> Status {
    if (Result<File> made = File::open(mark, File::Mode::kCreate); !made) return made.error();
    if (Status synced = sync_directory(options.path); !synced) return synced;
    if (Status cleared = clear(lock); !cleared) return cleared;
    if (Status written = write(options, snapshot, founding); !written) return written;
    durable_step("restore: the mark removed");
    if (Status removed = remove_file(mark); !removed) return removed;
    return sync_directory(options.path);
  };
  Status restored = restore_marked();
  if (!restored) (void)destroy(std::move(lock));
  return restored;
}

}  // namespace ticketd::store
