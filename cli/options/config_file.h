// Parses configuration files. Lines have the form NAME = VALUE, and comments begin with `#`.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "cli/options/option_table.h"

namespace ticketd::cli {

struct ConfigLine {
  const OptionRow* row;
  std::string value;
  /// Line number, from 1.
  std::size_t number;
};

/// Returns all lines that set options, in their order in the file. Errors contain the file name
/// `name` and the line number. Does not validate values.
Result<std::vector<ConfigLine>> parse_config(std::string_view text, const std::string& name);

/// Returns a line that parse_config() can read, without a newline. If the value cannot be written
/// in a file, the line is a comment.
std::string config_line(const OptionRow& row, const std::string& value);

/// Fails if a value from a file or the environment has syntax that only a shell or another file
/// format would remove, such as quotes or $HOME. It would silently become part of the value.
Status check_plain(const OptionRow& row, std::string_view value);
/// Fails for a path that begins with ~. Even a shell leaves the one in --path=~/data.
Status check_tilde(const OptionRow& row, std::string_view value);

}  // namespace ticketd::cli
