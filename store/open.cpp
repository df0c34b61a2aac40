#include "store/open.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "base/log/log_event.h"
#include "base/log/logger.h"
#include "base/random_id.h"
#include "base/text/format.h"
#include "store/files/durable.h"
#include "store/files/file_system.h"
#include "store/files/layout.h"
#include "store/files/page_cache.h"
#include "store/files/rlimits.h"
#include "store/files/seal.h"
#include "store/journaling/journal_file.h"
#include "store/journaling/recovery.h"
#include "store/lmdb/read_opened.h"
#include "store/lmdb/verify.h"

namespace ticketd::store {
namespace {

constexpr std::uint64_t kMapBytesMin = 1 << 20;
constexpr std::uint64_t kHalfBytesMin = 256 << 10;
constexpr std::uint64_t kLogTailDivisor = 8;

/// Returns the size of each half of the journal. A half holds several checkpoints' worth of
/// records, so that a slow checkpoint does not delay saves. If the LMDB map is small, the size is
/// limited so that one transaction can store a whole half.
std::uint64_t half_bytes(const DiskOptions& options) {
  const std::uint64_t wanted = std::min(4 * options.checkpoint_bytes, options.map_bytes / 32);
  return round_up_to_block(std::max(wanted, kHalfBytesMin));
}

/// Creates kNewDatabaseFile. If `rejoins` is set, that node must rejoin its cluster.
Status create_new_database(const DiskOptions& options, const std::optional<Identity>& rejoins) {
  const std::string unfinished = in_directory(options.path, kNewDatabaseFile);
  if (Status removed = remove_file(unfinished); !removed) {
    return removed;
  }
  durable_step("create: data.mdb.new");
  {
    Environment environment({unfinished, options.map_bytes, false, true});
    WriteTransaction transaction(environment);
    const Tables tables = open_tables(transaction);
    MetaRecord record;
    record.journal_id = random_id();
    const std::string nobody = encode_configuration({});
    put_value(transaction, tables.meta, kSchemaKey, encode_schema());
    put_record(transaction, tables.meta, record);
    put_value(transaction, tables.meta, kConfigurationKey, nobody);
    put_value(transaction, tables.meta, kLogConfigurationKey, nobody);
    if (rejoins) {
      put_value(transaction, tables.meta, kIdentityKey, encode_identity(*rejoins));
      put_doubt(transaction, tables.meta, "the data of this node was damaged");
    }
    transaction.commit();
  }
  return {};
}

/// Creates the database under a temporary name, so that data.mdb is always complete.
Status create_database(const DiskOptions& options, const std::string& path) {
  if (Status created = create_new_database(options, std::nullopt); !created) return created;
  const std::string unfinished = in_directory(options.path, kNewDatabaseFile);
  durable_step("create: data.mdb");
  if (Status renamed = rename_file(unfinished, path); !renamed) {
    return renamed;
  }
  return sync_directory(options.path);
}

/// Creates a new journal. If there is already one, replaces it.
Status replace_journal(const DiskOptions& options, std::uint64_t id) {
  const std::string unfinished = in_directory(options.path, kNewJournalFile);
  {
    Result<File> file = File::open(unfinished, File::Mode::kCreate);
    if (!file) {
      return file.error();
    }
    if (Status created = create_journal(*file, {id, half_bytes(options)}); !created) {
      const auto disk = disk_space(options.path);
      const bool too_large = disk && *disk < 2 * half_bytes(options);
      return Error{created.error().message + (too_large
                                                  ? ": free up disk space, or start with a smaller "
                                                    "--db-size, which makes the journal smaller"
                                                  : "")};
    }
  }
  durable_step("journal: rename");
  if (Status renamed = rename_file(unfinished, in_directory(options.path, kJournalFile));
      !renamed) {
    return renamed;
  }
  return sync_directory(options.path);
}

/// Creates the database if it does not exist. Otherwise verifies all of it, if another program may
/// have changed it.
Result<Verified> prepare_database(const DiskOptions& options) {
  const std::string path = in_directory(options.path, kDatabaseFile);
  if (!exists(path)) {
    if (exists(in_directory(options.path, kJournalFile))) return missing_database_error(path);
    if (Status created = create_database(options, path); !created) return created.error();
    return Verified{};
  }
  const std::string why =
      reason_to_verify(path, in_directory(options.path, kSealFile), options.boot_id);
  if (why.empty()) {
    return Verified{};
  }
  if (options.on_check) {
    options.on_check(why);
  }
  return verify_database(path, *options.machines);
}

/// Fails if --db-size is too small for the database. The log does not count, because it can be
/// compacted, and a node may have stored more of it than --db-size allows. A node that has outgrown
/// --db-size by itself may start with that size or more, and then refuses new data.
Status check_map(const OpenStore& store, const DiskOptions& options) {
  ReadTransaction view(*store.environment);
  const MapUse use = store.environment->map_use(view);
  const std::uint64_t needed = use.pages * use.page_bytes;
  const std::uint64_t state_bytes = view.bytes_of(store.tables.state(store.record.generation));
  const Result<File> file = File::open(in_directory(options.path, kDatabaseFile), File::Mode::kRead);
  if (state_bytes > needed || (file && needed > 2 * file->size() + kMapBytesMin * 4)) {
    throw DatabaseError(MDB_CORRUPTED, "counting the pages");
  }
  const auto outgrown = get_value(view, store.tables.meta, kOutgrownKey);
  const bool fits =
      state_bytes <= options.map_bytes ||
      (outgrown && *outgrown && ByteReader(**outgrown).u64() <= options.map_bytes);
  if (!fits || needed > file_bytes_max(options.map_bytes)) {
    constexpr std::uint64_t kMegabyte = 1 << 20;
    return Error{formatted(
        "the database in {} is larger than --db-size {} allows: start with at least --db-size {}",
        options.path, options.map_bytes / kMegabyte, (needed + kMegabyte - 1) / kMegabyte)};
  }
  return {};
}

Result<File> open_journal(const DiskOptions& options, const MetaRecord& record) {
  const std::string path = in_directory(options.path, kJournalFile);
  if (!exists(path)) {
    if (record.journal.epoch > 0) {
      return damage_error(formatted("the journal {} is missing", path));
    }
    if (Status created = replace_journal(options, record.journal_id); !created) {
      return created.error();
    }
  }
  return File::open(path, File::Mode::kReadWrite);
}

/// Stores the contents of the journal. If the map is full, compacts the log to make room.
CommitResult store_replayed(Checkpointer& checkpointer, const Batch& batch, const std::string& path) {
  bool moved = true;
  while (true) {
    try {
      return checkpointer.store(batch);
    } catch (const DatabaseError& error) {
      // LMDB can reuse a freed page only two transactions later. So give up only if two consecutive
      // calls of free_space() find nothing to compact.
      if (!is_full(error, path)) {
        throw;
      }
      const bool moved_before = std::exchange(moved, checkpointer.free_space().compacted);
      if (!moved && !moved_before) {
        throw;
      }
    }
  }
}

/// Call this before the new epoch begins, which erases the evidence.
void note_dropped_record(const OpenStore& store, const Recovered& recovered) {
  const LogEvent event("journal_record_dropped");
  logger::warn("{}: dropping it", recovered.describe_end());
  if (recovered.end != JournalEnd::kLost) return;
  WriteTransaction transaction(*store.environment);
  put_doubt(transaction, store.tables.meta, recovered.describe_end());
  durable_step("lost record: commit");
  transaction.commit();
}

/// Moves the contents of the journal into the database, and begins a new epoch, so that old records
/// are never mistaken for new ones.
Status replay(OpenStore& store, const DiskOptions& options, Ending ending) {
  Result<File> file = open_journal(options, store.record);
  if (!file) {
    return file.error();
  }
  Result<Recovered> recovered = recover(*file, store.record, ending);
  if (!recovered) {
    return damage_error(recovered.error().message);
  }
  if (recovered->end != JournalEnd::kNothing) note_dropped_record(store, *recovered);
  const Batch& batch = recovered->batch;
  JournalShape& shape = recovered->shape;
  const CommitResult committed = store_replayed(*store.checkpointer, batch, options.path);
  store.record = committed.record;
  store.space = committed.space;
  if (shape.half_bytes != half_bytes(options)) {
    if (Status replaced = replace_journal(options, shape.id); !replaced) {
      return replaced;
    }
    shape.half_bytes = half_bytes(options);
    file = File::open(file->name(), File::Mode::kReadWrite);
    if (!file) {
      return file.error();
    }
  }
  // After large reads and writes, Linux caches a file in large units (folios). Writing one block
  // then visits every block of its folio, which makes a save use up to a third more CPU on ext4.
  evict_from_cache(file->name());
  store.journal_file = std::make_unique<JournalFile>(
      *std::move(file), options.durability, in_directory(options.path, kFlushFailedFile));
  store.journal = std::make_unique<Journal>(*store.journal_file, shape, batch.journal_epoch.value(),
                                            batch.journal_sequence + 1);
  return {};
}

File journal_of(const DiskOptions& options) {
  Result<File> file = File::open(in_directory(options.path, kJournalFile), File::Mode::kReadWrite);
  if (!file) {
    throw DatabaseError(EIO, file.error().message);
  }
  return *std::move(file);
}

/// Determines whether unflushed journal writes of the previous process may have been lost. That is
/// possible after a reboot, a remount, or a failed write or flush. Also flushes the journal now,
/// and assumes a loss if this flush fails.
Ending last_ending(const DiskOptions& options, const std::optional<std::string>& unflushed,
                   bool noted) {
  if (!unflushed) {
    return Ending::kProcess;
  }
  const std::string failed = in_directory(options.path, kFlushFailedFile);
  const bool same_boot = *unflushed == options.boot_id && !options.boot_id.empty();
  if (same_boot && !exists(failed) && exists(in_directory(options.path, kJournalFile))) {
    File journal = journal_of(options);
    if ((!noted || journal.is_noted_intact()) && journal.try_sync() == 0) {
      return Ending::kProcess;
    }
    // Record the failure for later starts, because the kernel reports an error only once. The lost
    // data stays missing until the node has rejoined.
    journal.note_intact(false);
    (void)File::open(failed, File::Mode::kCreate);
  }
  return Ending::kPower;
}

/// If the durability is below "high", sets a marker in the database: from now on, saves may be
/// acknowledged before they are flushed. Earlier saves are safe, because they are already in the
/// database.
void mark_unflushed(const OpenStore& store, const DiskOptions& options) {
  const bool loose = options.durability != Durability::kHigh;
  const File journal = journal_of(options);
  journal.note_intact(loose);
  WriteTransaction transaction(*store.environment);
  const Table meta = store.tables.meta;
  if (loose) {
    put_value(transaction, meta, kUnflushedKey, options.boot_id);
  } else {
    transaction.remove(meta, kUnflushedKey);
  }
  if (loose && journal.is_noted_intact()) {
    put_value(transaction, meta, kNotedKey, std::to_string(store.record.journal.epoch));
  } else {
    transaction.remove(meta, kNotedKey);
  }
  durable_step("unflushed: commit");
  transaction.commit();
}

Result<OpenStore> open_prepared(const DiskOptions& options, const Verified& verified) {
  OpenStore store;
  store.environment = std::make_unique<Environment>(
      Environment::Options{options.path, file_bytes_max(options.map_bytes)});
  if (Status known = verify_schema(*store.environment, in_directory(options.path, kDatabaseFile));
      !known) {
    return known.error();
  }
  store.environment->keep_seal(in_directory(options.path, kSealFile), options.boot_id);
  std::optional<std::string> unflushed;
  bool noted = false;
  {
    WriteTransaction transaction(*store.environment);
    store.tables = open_tables(transaction);
    if (Status intact = check_values(transaction, store.tables.meta); !intact) {
      return damage_error("the database is damaged: " + intact.error().message);
    }
    store.record = read_record(transaction, store.tables);
    Result<std::optional<std::string>> mark =
        get_value(transaction, store.tables.meta, kUnflushedKey);
    if (!mark) {
      return damage_error("the database is damaged: " + mark.error().message);
    }
    unflushed = *std::move(mark);
    const auto noted_epoch = get_value(transaction, store.tables.meta, kNotedKey);
    noted = noted_epoch && *noted_epoch == std::to_string(store.record.journal.epoch);
    transaction.commit();
  }
  const Ending ending = last_ending(options, unflushed, noted);
  if (Status enough = check_map(store, options); !enough) {
    return enough.error();
  }
  const std::uint64_t tail =
      options.log_tail_bytes > 0 ? options.log_tail_bytes : options.map_bytes / kLogTailDivisor;
  store.checkpointer = std::make_unique<Checkpointer>(
      *store.environment, store.tables,
      Checkpointer::Options{options.path, options.map_bytes, tail, options.steps});
  // The journal must be compared with the database as it was, so leave store.record alone.
  if (!verified.log_damage.empty()) store.checkpointer->drop_log(verified.log_damage);
  if (Status replayed = replay(store, options, ending); !replayed) {
    return replayed.error();
  }
  Result<Opened> opened = read_opened(*store.environment, store.tables);
  if (!opened) {
    return opened.error();
  }
  store.opened = *std::move(opened);
  // A node that never joined a cluster has acknowledged nothing.
  const bool promised = store.opened.identity && store.opened.identity->is_admitted();
  store.opened.must_rejoin = (ending == Ending::kPower || !store.opened.doubt.empty()) && promised;
  if (!store.opened.must_rejoin) {
    if (Status removed = remove_file(in_directory(options.path, kFlushFailedFile)); !removed) {
      return removed.error();
    }
    mark_unflushed(store, options);
  }
  return store;
}

}  // namespace

Status LmdbDisk::begin_repair(const DirectoryLock& lock, const DiskOptions& options,
                              const Identity& identity) try {
  const Status created =
      create_new_database(options, identity.is_admitted() ? std::optional(identity) : std::nullopt);
  return created ? replace_damaged(lock) : created;
} catch (const DatabaseError& error) {
  return Error{formatted("cannot create a new database in {}: {}", options.path, error.what())};
}

Result<OpenStore> open_store(const DiskOptions& options) {
  if (options.map_bytes < kMapBytesMin) {
    return Error{
        formatted("--db-size is {} bytes; the minimum is {}", options.map_bytes, kMapBytesMin)};
  }
  if (Status allowed = check_limits(options.map_bytes); !allowed) {
    return allowed.error();
  }
  const std::string reserve = in_directory(options.path, kReserveFile);
  bool drops_log = false;
  try {
    const Result<Verified> prepared = prepare_database(options);
    if (!prepared) return prepared.error();
    drops_log = !prepared->log_damage.empty();
    Result<OpenStore> store = open_prepared(options, *prepared);
    if (store) {
      // Reserve enough space to move a full journal into the database: both halves, plus the
      // database pages that change as a result.
      keep_reserve(reserve, 3 * half_bytes(options));
    }
    return store;
  } catch (const DatabaseError& error) {
    if (is_full(error, options.path)) {
      if (exists(reserve) && remove_file(reserve)) {
        return open_store(options);
      }
      return Error{formatted(
          "no space to open {} ({}): {}", options.path, error.what(),
          error.code() == MDB_MAP_FULL ? "start with a larger --db-size" : "free up disk space")};
    }
    // Damage can cause almost any error.
    const Result<Verified> whole =
        verify_database(in_directory(options.path, kDatabaseFile), *options.machines);
    if (!whole && whole.error().is_damage) return whole.error();
    if (whole && !whole->log_damage.empty()) {
      const bool retries = !drops_log && remove_file(in_directory(options.path, kSealFile));
      return retries ? open_store(options) : damage_error(whole->log_damage);
    }
    return Error{formatted("cannot open the database in {}: {}", options.path, error.what())};
  }
}

}  // namespace ticketd::store
