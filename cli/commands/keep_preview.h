// What `keep` has found on both sides, and what it will do.
#pragma once

#include <string>

#include "cli/options/options.h"
#include "replica/keep.h"

namespace ticketd::cli {

std::string keep_preview(const replica::KeepPlan& plan, const KeepCommand& command);

}  // namespace ticketd::cli
