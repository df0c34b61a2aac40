// Parses the lists of sequences that `list` and `export` print. Each line has a key, a tab and the
// last number of that sequence.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "base/result.h"

namespace ticketd::cli {

using Numbers = std::map<std::string, std::uint64_t>;

std::string number_line(std::string_view key, std::uint64_t last);

/// Parses lines in the format of number_line(), with any style of line ending (see plain_text()).
/// Accepts empty lines and a missing final newline. If a key occurs twice, uses the higher number.
/// The error contains the line number.
Result<Numbers> parse_numbers(std::string_view text);

/// Like parse_numbers(), but requires a final newline, which proves that the list is complete.
Result<Numbers> parse_floors(std::string_view text);

/// Reads a file. "-" means standard input.
Result<Numbers> read_numbers(const std::string& path);
Result<Numbers> read_floors(const std::string& path);

}  // namespace ticketd::cli
