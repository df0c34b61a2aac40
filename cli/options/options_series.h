// The command `ticketd series`, whose first argument selects an action.
#pragma once

#include "cli/options/option_values.h"

namespace ticketd::cli {

SeriesCommand series_command(Values& values, Target target);

}  // namespace ticketd::cli
