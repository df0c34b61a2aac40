// Recognizes the data of the two other servers that are called ticketd.
#pragma once

#include "base/result.h"
#include "cli/options/options.h"

namespace ticketd::cli {

/// Fails if the command may found a cluster on such data, which would repeat its tickets. Writes
/// nothing, so call this before the directory gets a lock or a log.
Status check_for_foreign_data(const RunCommand& command);

}  // namespace ticketd::cli
