// Lists of sequences, with a key and the last number of that sequence on each line. They come from
// `export` and `list`, or from databases and spreadsheets.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace ticketd::cli {

using Numbers = std::map<std::string, std::uint64_t>;

struct NumberList {
  Numbers numbers;
  /// Messages about lines that the user should check, such as a skipped header.
  std::vector<std::string> warnings;
};

std::string number_line(std::string_view key, std::uint64_t last);

/// Returns a key for messages: in quotes, and with invisible characters as \xHH.
std::string shown_key(std::string_view key);

/// Parses a table with two columns in any common form (docs/ids/moving-in.md). A list that starts
/// with the unnamed sequence is an export, and its keys are taken literally. If a key occurs twice,
/// uses the higher number. Fails if the list is empty or ambiguous, and names the line.
/// `encoding` is the value of --encoding.
Result<NumberList> parse_numbers(std::string_view saved, const std::string& encoding = "");

/// Like parse_numbers(), but never advises adding a line for the unnamed sequence.
Result<NumberList> parse_floors(std::string_view saved, const std::string& encoding = "");

/// Reads a file, and prints the warnings. "-" means standard input.
Result<Numbers> read_numbers(const std::string& path, const std::string& encoding);
Result<Numbers> read_floors(const std::string& path, const std::string& encoding);

}  // namespace ticketd::cli
