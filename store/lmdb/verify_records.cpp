#include "store/lmdb/verify_records.h"

#include <optional>
#include <utility>

#include "base/text/format.h"
#include "store/files/file.h"
#include "store/files/layout.h"
#include "store/files/seal.h"
#include "store/journaling/journal_format.h"
#include "store/journaling/recovery.h"
#include "store/lmdb/lmdb_engine.h"
#include "store/lmdb/log_table.h"
#include "store/lmdb/record_walk.h"
#include "store/lmdb/schema.h"
#include "store/lmdb/verify.h"
#include "store/records/segments.h"

namespace ticketd::store {
namespace {

constexpr std::uint64_t kRecordsBetweenReports = 1 << 16;

/// Counts checked items and reports the progress periodically.
class Count {
 public:
  Count(const OnProgress& on_progress, const char* what, std::uint64_t all)
      : on_progress_(on_progress), what_(what), all_(all) {}
  void add() {
    if (++done_ % kRecordsBetweenReports == 0 && on_progress_) on_progress_(what_, done_, all_);
  }

 private:
  const OnProgress& on_progress_;
  const char* what_;
  std::uint64_t all_;
  std::uint64_t done_ = 0;
};

Result<std::string> get_required(const Transaction& transaction, const Tables& tables,
                                 std::string_view key) {
  Result<std::optional<std::string>> value = get_value(transaction, tables.meta, key);
  if (!value) {
    return value.error();
  }
  if (!*value) {
    // Do not treat a missing value as empty: a node that forgets its term could vote twice.
    return Error{formatted("its value \"{}\" is missing", key)};
  }
  return **std::move(value);
}

Error bad_entry(raft::Index index, const std::string& what) {
  return Error{formatted("log entry {} {}", index.value, what)};
}

Status verify_log(const Transaction& transaction, const Tables& tables, const MetaRecord& record,
                  raft::Index from, const OnProgress& on_progress) {
  Count count(on_progress, "log entries", record.last_index.value - record.compacted.index.value);
  LogReader reader(transaction, tables.log(record.generation));
  reader.seek(from);
  raft::Index index = record.compacted.index;
  raft::Term term = record.compacted.term;
  std::uint64_t chain = record.compacted_chain;
  std::uint64_t bytes = 0;
  while (true) {
    Result<std::optional<StoredEntry>> stored = reader.next();
    if (!stored) {
      return stored.error();
    }
    if (!*stored) {
      break;
    }
    const raft::Entry& entry = (*stored)->entry;
    ++index;
    if (entry.index != index) {
      return bad_entry(index, "is missing");
    }
    chain = chain_hash(chain, entry);
    if (chain != (*stored)->chain) {
      return bad_entry(index, "does not match its hash");
    }
    if (entry.term < term || entry.term > record.hard_state.current_term) {
      return bad_entry(index, "has an impossible term");
    }
    if (entry.type == raft::EntryType::kConfiguration &&
        !raft::Configuration::decode(entry.payload.view()).ok()) {
      return bad_entry(index, "holds a malformed configuration");
    }
    term = entry.term;
    bytes += entry.charge();
    count.add();
  }
  if (index != record.last_index || chain != record.last_chain) {
    return bad_entry(index + 1,
                     formatted("is missing: the log should end at {}", record.last_index.value));
  }
  if (bytes != record.log_bytes) {
    return Error{"the size of the log does not match its record"};
  }
  return {};
}

bool is_unapplied_log_intact(const Transaction& transaction, const Tables& tables,
                             const MetaRecord& record) try {
  return record.position.index == record.last_index ||
         verify_log(transaction, tables, without_applied_log(transaction, tables, record),
                    record.position.index + 1, nullptr)
             .ok();
} catch (const DatabaseError&) {
  return false;
}

Status verify_segments(const StateView& table, const MetaRecord& record) {
  const Result<Segments> segments = Segments::load(table, record.segments);
  if (!segments) return segments.error();
  std::string records;
  for (auto segment = segments->after({}); segment; segment = segments->after(segment->last)) {
    if (Status intact = segment->read(table, records); !intact) return intact;
  }
  return {};
}

Status verify_state(const Transaction& transaction, const Tables& tables, const MetaRecord& record,
                    const services::StateMachines& machines, const OnProgress& on_progress) {
  const Table table = tables.state(record.generation);
  Count count(on_progress, "records", transaction.stat(table).ms_entries);
  services::Census census;
  Result<MergedWalk> state = walk_state(transaction, table);
  if (!state) {
    return state.error();
  }
  while (const std::optional<RecordView> each = state->next_record()) {
    if (!machines.accept(each->key, each->value)) {
      return Error{
          formatted("record {} of the state, in key order, is malformed", census.records())};
    }
    machines.count(each->key, each->value, census);
    count.add();
  }
  return machines.match(census, record.position);
}

}  // namespace

Result<Environment::Options> options_to_read(const std::string& path) {
  const Result<File> file = File::open(path, File::Mode::kRead);
  if (!file) {
    return file.error();
  }
  return Environment::Options{
      .path = path, .map_bytes = file->size(), .read_only = true, .bare_file = true};
}

std::optional<Tables> open_tables_to_read(const Transaction& transaction) {
  Tables tables;
  const std::pair<const char*, Table*> names[] = {{"meta", &tables.meta},
                                                  {"log.0", &tables.logs[0]},
                                                  {"log.1", &tables.logs[1]},
                                                  {"state.0", &tables.states[0]},
                                                  {"state.1", &tables.states[1]}};
  for (const auto& [name, table] : names) {
    if (mdb_dbi_open(transaction.handle(), name, 0, table) != MDB_SUCCESS) {
      return std::nullopt;
    }
  }
  return tables;
}

Result<Recovered> read_journal(const std::string& directory, const Transaction& view,
                               const Tables& tables) {
  const MetaRecord record = read_record(view, tables);
  const std::string path = in_directory(directory, kJournalFile);
  if (!exists(path)) {
    if (record.journal.epoch == 0) return Recovered{};
    return damage_error(formatted("the journal {} is missing", path));
  }
  const Result<File> journal = File::open(path, File::Mode::kRead);
  if (!journal) {
    return journal.error();
  }
  const Result<std::optional<std::string>> unflushed = get_value(view, tables.meta, kUnflushedKey);
  if (!unflushed) {
    return damage_error(unflushed.error().message);
  }
  const bool lost_some = *unflushed && (**unflushed != running_boot() ||
                                        exists(in_directory(directory, kFlushFailedFile)));
  Result<Recovered> recovered =
      recover(*journal, record, lost_some ? Ending::kPower : Ending::kProcess);
  if (!recovered) return damage_error(recovered.error().message);
  return recovered;
}

Status verify_schema(const Transaction& transaction) {
  Table meta = 0;
  if (mdb_dbi_open(transaction.handle(), "meta", 0, &meta) != MDB_SUCCESS) {
    return Error{"the table \"meta\" is missing"};
  }
  Tables tables;
  tables.meta = meta;
  Result<std::string> schema = get_required(transaction, tables, kSchemaKey);
  if (!schema) {
    return schema.error();
  }
  if (Status known = check_schema(*schema); !known) {
    throw Refused{known.error()};
  }
  return {};
}

Result<MetaRecord> verify_values(const Transaction& transaction, const Tables& tables) {
  for (std::string_view key : {kConfigurationKey, kLogConfigurationKey}) {
    Result<std::string> value = get_required(transaction, tables, key);
    if (!value) {
      return value.error();
    }
    if (Result<raft::ConfigurationAt> decoded = decode_configuration(*value); !decoded) {
      return decoded.error();
    }
  }
  if (Status intact = check_values(transaction, tables.meta); !intact) return intact.error();
  Result<std::optional<std::string>> identity = get_value(transaction, tables.meta, kIdentityKey);
  if (!identity) {
    return identity.error();
  }
  if (*identity) {
    if (Result<Identity> decoded = decode_identity(**identity); !decoded) {
      return decoded.error();
    }
  }
  Result<std::string> record = get_required(transaction, tables, kRecordKey);
  if (!record) {
    return record.error();
  }
  return decode_meta_record(*record);
}

Result<Verified> verify_records(const std::string& path, const services::StateMachines& machines,
                                const Status& log_pages, const OnProgress& on_progress) {
  const Result<Environment::Options> options = options_to_read(path);
  if (!options) {
    throw Refused{options.error()};
  }
  Environment environment(*options);
  ReadTransaction opening(environment);
  if (Status schema = verify_schema(opening); !schema) {
    return schema.error();
  }
  const std::optional<Tables> tables = open_tables_to_read(opening);
  if (!tables) {
    return Error{"a table is missing"};
  }
  opening.commit();
  const ReadTransaction transaction(environment);
  const Result<MetaRecord> record = verify_values(transaction, *tables);
  if (!record) {
    return record.error();
  }
  const Status log = log_pages
                         ? verify_log(transaction, *tables, *record, raft::Index(0), on_progress)
                         : log_pages;
  if (!log && !is_unapplied_log_intact(transaction, *tables, *record)) return log.error();
  const LmdbStateView state(environment, *tables, record->generation);
  if (Status segments = verify_segments(state, *record); !segments) {
    return segments.error();
  }
  const Status records = verify_state(transaction, *tables, *record, machines, on_progress);
  if (!records) return records.error();
  return Verified{.log_damage = log ? "" : log.error().message};
}

Result<Verified> verify_journal(const std::string& directory, const Environment& environment,
                                const services::StateMachines& machines, Verified verified) {
  ReadTransaction view(environment);
  const Tables tables = open_tables_to_read(view).value();
  const MetaRecord record = read_record(view, tables);
  const Result<Recovered> journal = read_journal(directory, view, tables);
  if (!journal) return journal.error();
  if (journal->end == JournalEnd::kLost) verified.journal_damage = journal->describe_end();
  verified.contents = formatted("{}, and the log up to entry {}", machines.summary(record.position),
                                record.last_index.value);
  return verified;
}

}  // namespace ticketd::store
