// Generates files for packages from the tables of options and commands.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace ticketd::cli {

/// The manual pages ticketd(1) and ticketd.conf(5), in man(7) format.
std::string man_page();
std::string config_man_page();
/// A sample configuration file, with every option as a comment.
std::string sample_config();
/// Completion scripts for shells.
std::string bash_completion();
std::string zsh_completion();
std::string fish_completion();

/// Wraps a text. All lines after the first begin with `indent`.
std::string wrapped(std::string_view text, const std::string& indent);

/// Returns the file that `ticketd --print NAME` prints.
Result<std::string> package_file(const std::string& name);

}  // namespace ticketd::cli
