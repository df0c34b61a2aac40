// Verifies the whole contents of a database.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "base/result.h"
#include "services/state_machine.h"
#include "store/journaling/recovery.h"
#include "store/lmdb/database.h"
#include "store/lmdb/schema.h"

namespace ticketd::store {

/// Called periodically during a check, in the process that runs the check. `what` is "pages", "log
/// entries" or "records".
using OnProgress = std::function<void(const char* what, std::uint64_t done, std::uint64_t all)>;

/// Thrown if this program cannot read the database, although the database may be intact.
struct Refused {
  Error why;
};

/// The result of a check that found the state intact.
struct Verified {
  /// Describes damage to applied log entries, if there is any. A starting node drops them.
  std::string log_damage{};
  /// Describes a lost record at the end of the journal, if there is one. The node is in doubt.
  std::string journal_damage{};
  std::string contents{};
};

Result<Environment::Options> options_to_read(const std::string& path);
/// Returns nullopt if a table is missing.
std::optional<Tables> open_tables_to_read(const Transaction& transaction);
/// Returns the saves that a starting node would move from the journal into the database.
Result<Recovered> read_journal(const std::string& directory, const Transaction& view,
                               const Tables& tables);

/// Checks only the schema, which determines the format of everything else.
Status verify_schema(const Transaction& transaction);

/// Checks the values in the table `meta`.
Result<MetaRecord> verify_values(const Transaction& transaction, const Tables& tables);

/// Checks the whole database. Call this in a child process, because LMDB may crash on damaged data.
/// `log_pages` is the result of checking the log's leaves. All other pages must be intact.
Result<Verified> verify_records(const std::string& path, const services::StateMachines& machines,
                                const Status& log_pages, const OnProgress& on_progress);

/// Verifies the journal by reading it as a starting node would, and completes the result of
/// verifying the database.
Result<Verified> verify_journal(const std::string& directory, const Environment& environment,
                                const services::StateMachines& machines, Verified verified);

}  // namespace ticketd::store
