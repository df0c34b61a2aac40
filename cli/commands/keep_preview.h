// Describes both clusters, and the changes that `keep` will make.
#pragma once

#include <string>

#include "cli/options/options.h"
#include "replica/keep.h"

namespace ticketd::cli {

std::string keep_preview(const replica::KeepPlan& plan, const KeepCommand& command);

}  // namespace ticketd::cli
