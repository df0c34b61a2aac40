// Verifies a database before it is used.
#pragma once

#include <initializer_list>
#include <optional>
#include <string>

#include "base/result.h"
#include "services/state_machine.h"
#include "store/lmdb/verify_records.h"

namespace ticketd::store {

/// Verifies a database file that no process is writing: its pages, the values in the table `meta`,
/// the log's hash chain, and the state's digest. Runs in a child process, because LMDB may crash on
/// damaged data. Such a crash counts as damage. If the check is killed or lacks resources, it has
/// found nothing, and its error is not is_damage. Blocks.
Result<Verified> verify_database(const std::string& path, const services::StateMachines& machines,
                                 const OnProgress& on_progress = nullptr);

/// Checks everything in a node's directory, including the journal. Requires the directory's lock,
/// and changes no data. If there is damage, the next start verifies everything as well.
Result<Verified> verify_directory(const std::string& directory,
                                  const services::StateMachines& machines,
                                  const OnProgress& on_progress);

/// Fails if this program cannot read the database's schema. `path` is used in the error message.
Status verify_schema(const Environment& environment, const std::string& path);

/// Returns true if the database has a schema of any version of ticketd. Checks nothing else. Runs
/// in a child process, because the file may be damaged or belong to a different program.
bool holds_our_schema(const std::string& path);
/// Like holds_our_schema(), for the tables of another program.
bool holds_tables(const std::string& path, std::initializer_list<const char*> names);

/// Returns the identity of the node in that database, or nullopt if the database cannot be read.
/// The contacts are other members. Runs in a child process.
std::optional<Identity> identity_in(const std::string& path);

/// Returns an error that is_damage. Also makes the next start verify the whole database.
Error damage_error(const std::string& what);
/// Returns the error for a journal without a database.
Error missing_database_error(const std::string& path);

}  // namespace ticketd::store
