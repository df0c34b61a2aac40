// Shows the columns of an export, and suggests the command that reads it.
#pragma once

#include <string>

#include "cli/lists/guesses/profile.h"

namespace ticketd::cli {

inline constexpr std::string_view kAdviceForMixedSeries =
    "\nIf the file mixes several series, select the lines of one with --where TITLE=VALUE.";

/// Returns the columns and the command, on lines that each begin with a newline. Returns nothing if
/// that is the user's own command.
std::string advice_on_columns(const ListProfile& profile);

}  // namespace ticketd::cli
