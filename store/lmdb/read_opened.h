// Reads what a node needs in order to start.
#pragma once

#include "base/result.h"
#include "store/disk.h"
#include "store/lmdb/database.h"
#include "store/lmdb/schema.h"

namespace ticketd::store {

/// Reads the initial state of a node from a database whose journal is empty.
Result<Opened> read_opened(const Environment& environment, const Tables& tables);

}  // namespace ticketd::store
