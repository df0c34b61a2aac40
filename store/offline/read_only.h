// Reads the data of a stopped node without changing its directory.
#pragma once

#include <functional>
#include <string>

#include "base/result.h"
#include "services/records.h"
#include "services/state_machine.h"
#include "store/disk.h"

namespace ticketd::store {

/// Verifies the database, then calls `use` with the log, including the entries that are only in the
/// journal, and with the records. Changes to the records stay in memory.
Status read_directory(const std::string& directory, const services::StateMachines& machines,
                      const std::function<void(const Opened&, services::Records&)>& use);

/// Like read_directory(), but requires a database that has been verified. Skips applied entries.
Status read_verified_directory(const std::string& directory,
                               const std::function<void(const Opened&, services::Records&)>& use);

}  // namespace ticketd::store
