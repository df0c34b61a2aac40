// Generates the help texts from the tables of commands and options.
#pragma once

#include <string>
#include <string_view>

#include "cli/options/command_table.h"

namespace ticketd::cli {

/// Returns the command as the user types it, such as "ticketd join HOST:PORT --id ID".
std::string command_line(const CommandRow& row);
/// The text of the help after the options: paragraphs, and indented examples.
std::string_view help_notes();
/// Returns an overview of the commands, which fits on a screen of 80 by 24 characters.
std::string help();
/// Returns the help of the program, with all options.
std::string help_all();
/// Returns the help of one command, with only its own options.
std::string help(CommandName command);

}  // namespace ticketd::cli
