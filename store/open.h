// Opens a data directory: creates missing files, verifies the database, and replays the journal.
#pragma once

#include <memory>

#include "base/result.h"
#include "store/disk.h"
#include "store/journaling/journal.h"
#include "store/journaling/journal_file.h"
#include "store/lmdb/checkpoint.h"
#include "store/lmdb/database.h"
#include "store/lmdb/schema.h"
#include "store/lmdb_disk.h"

namespace ticketd::store {

/// An open directory. The members are destroyed in reverse order.
struct OpenStore {
  std::unique_ptr<Environment> environment;
  Tables tables;
  std::unique_ptr<JournalFile> journal_file;
  std::unique_ptr<Journal> journal;
  std::unique_ptr<Checkpointer> checkpointer;
  MetaRecord record;
  SpaceReport space;
  Opened opened;
};

/// Opens the directory, moves the contents of the journal to LMDB, and starts a new epoch. Requires
/// the directory's lock. Blocks.
Result<OpenStore> open_store(const DiskOptions& options);

}  // namespace ticketd::store
