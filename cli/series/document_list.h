// An application's own list of its documents, with a reference and a number on each line. It comes
// from a database client or a spreadsheet, in the forms that `import` reads.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "services/series/format.h"
#include "services/series/request.h"

namespace ticketd::cli {

struct Listed {
  series::Place place;
  /// Empty if the line has only a number.
  std::string reference;
  std::size_t line = 0;
};

struct DocumentList {
  /// In the order of the register, without repeated lines.
  std::vector<Listed> documents;
  /// Messages about lines that the user should check, such as a skipped header.
  std::vector<std::string> warnings;
};

struct ListRules {
  series::Definition definition;
  /// If not empty, bare digits are numbers of this period, and other periods are left out.
  std::string period{};
  /// If true, a missing final newline is an error, not a warning.
  bool must_be_complete = false;
};

/// A number is its text, or bare digits if its period is clear. Fails, and names the line, if it
/// would have to guess. A list without documents must have a header.
Result<DocumentList> parse_documents(std::string_view saved, const ListRules& rules);

/// Reads a file, and prints the warnings. "-" means standard input.
Result<std::vector<Listed>> read_documents(const std::string& path, const ListRules& rules);

}  // namespace ticketd::cli
