// Checks the permissions of a data directory.
#pragma once

#include <string>

#include "base/result.h"

namespace ticketd::store {

/// Fails if this process's user lacks permission to enter the directory, or to read and write the
/// node's files in it. Without this check, an inaccessible directory would look empty. The error
/// includes a command that grants access. Succeeds if the directory does not exist.
Status check_access(const std::string& path);

}  // namespace ticketd::store
