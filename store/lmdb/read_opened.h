// Reads what a node needs in order to start.
#pragma once

#include "base/result.h"
#include "store/disk.h"
#include "store/lmdb/database.h"
#include "store/lmdb/schema.h"

namespace ticketd::store {

/// kSkip describes the log as if all applied entries were compacted.
enum class AppliedLog : bool { kRead, kSkip };

/// Reads the initial state of a node from a database whose journal is empty.
Result<Opened> read_opened(const Environment& environment, const Tables& tables,
                           AppliedLog applied_log = AppliedLog::kRead);

}  // namespace ticketd::store
