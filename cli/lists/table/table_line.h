// Splits the lines of tables, as database clients and spreadsheets write them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace ticketd::cli {

struct Cell {
  /// Without quotes. An unquoted cell keeps the blanks around it.
  std::string text;
  bool is_quoted = false;

  bool is_blank() const;
};

/// Splits a line at `separator`. A cell may be in double or single quotes, within which two quotes
/// stand for one. If the separator is a space, several of them count as one.
Result<std::vector<Cell>> cells_of(std::string_view line, std::string_view separator,
                                   bool allows_single_quotes = true);

/// Returns the separator of a table with numbers: a tab, a bar, a semicolon or a comma, whichever
/// splits the most lines. Returns a space if there is none of them.
std::string_view separator_of(std::string_view table);

/// Returns true for a horizontal line of a table, a footer such as "(3 rows)", and Excel's "sep=;".
bool is_decoration(std::string_view line);

/// Returns true if the line begins with "# ", or is only "#".
bool is_comment(std::string_view line);

/// Returns true if the cell says that its value is missing, as NULL does.
bool is_missing(std::string_view cell);

/// Removes the decimals of 7.0 and 7,00, but not of 7.000, which may mean seven thousand.
std::string_view without_zero_places(std::string_view cell);

/// Removes the first line from `text`, and returns it without its newline.
std::string_view take_line(std::string_view& text);

/// Removes spaces, no-break spaces and tabs at both ends.
std::string_view without_padding(std::string_view text);

/// Replaces each run of digits with one zero.
std::string shape_of(std::string_view text);

bool has_digit(std::string_view text);
/// Returns true for one or more digits, and nothing else.
bool is_digits(std::string_view text);

}  // namespace ticketd::cli
