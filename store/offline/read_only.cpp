#include "store/offline/read_only.h"

#include <memory>
#include <utility>

#include "store/files/layout.h"
#include "store/lmdb/lmdb_engine.h"
#include "store/lmdb/read_opened.h"
#include "store/lmdb/verify.h"
#include "store/lmdb/verify_records.h"
#include "store/overlay.h"

namespace ticketd::store {
namespace {

/// Updates the log of the database as if `journal` had been stored.
Status add_journal(Batch journal, raft::Restored& log) {
  log.hard_state = journal.hard_state.value_or(log.hard_state);
  if (journal.entries.empty()) return {};
  const raft::Index first = journal.entries.front().index;
  std::erase_if(log.term_starts, [&](const auto& start) { return start.first >= first; });
  std::erase_if(log.configurations, [&](const auto& each) { return each.index >= first; });
  for (const raft::Entry& entry : journal.entries) {
    if (log.term_starts.empty() || log.term_starts.back().term != entry.term) {
      log.term_starts.push_back({entry.index, entry.term});
    }
    if (entry.type != raft::EntryType::kConfiguration) continue;
    Result<raft::Configuration> members = raft::Configuration::decode(entry.payload.view());
    if (!members) return members.error();
    log.configurations.push_back({entry.index, *std::move(members)});
  }
  log.last_index = journal.entries.back().index;
  append_save(log.entries, std::move(journal.entries));
  return {};
}

Status read_contents(const std::string& directory, AppliedLog applied_log,
                     const std::function<void(const Opened&, services::Records&)>& use) try {
  const std::string path = in_directory(directory, kDatabaseFile);
  const Result<Environment::Options> options = options_to_read(path);
  if (!options) return options.error();
  const Environment environment(*options);
  ReadTransaction opening(environment);
  const Tables tables = open_tables_to_read(opening).value();
  const std::uint64_t generation = read_record(opening, tables).generation;
  Result<Recovered> journal = read_journal(directory, opening, tables);
  if (!journal) return journal.error();
  opening.commit();
  Result<Opened> opened = read_opened(environment, tables, applied_log);
  if (!opened) return opened.error();
  Status added = add_journal(std::move(journal->batch), opened->restored);
  if (!added) return added;
  Overlay records(std::make_unique<LmdbStateView>(environment, tables, generation), generation);
  use(*opened, records);
  return {};
} catch (const DatabaseError& error) {
  return Error{error.what()};
}

}  // namespace

Status read_directory(const std::string& directory, const services::StateMachines& machines,
                      const std::function<void(const Opened&, services::Records&)>& use) {
  const Result<Verified> found = verify_database(in_directory(directory, kDatabaseFile), machines);
  if (!found && !found.error().is_damage) return found.error();
  if (!found) return Error{"its database is damaged, or needs a newer ticketd"};
  return read_contents(directory, found->log_damage.empty() ? AppliedLog::kRead : AppliedLog::kSkip,
                       use);
}

Status read_verified_directory(const std::string& directory,
                               const std::function<void(const Opened&, services::Records&)>& use) {
  return read_contents(directory, AppliedLog::kSkip, use);
}

}  // namespace ticketd::store
