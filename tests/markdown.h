// Reads sections and tables of the documentation, so that tests can compare them with the program.
#pragma once

#include <doctest/doctest.h>

#include <cstddef>
#include <fstream>
#include <sstream>
#include <string>
#include <vector>

namespace ticketd::markdown {

/// The cells of a row, without the blanks around them.
using Row = std::vector<std::string>;

/// Returns the text of a page. Fails the test if the file cannot be opened.
inline std::string read(const std::string& path) {
  const std::ifstream file(path);
  REQUIRE_MESSAGE(file.good(), "cannot open ", path);
  std::ostringstream text;
  text << file.rdbuf();
  return text.str();
}

/// Returns the section below `heading`, such as "## Limits", including its subsections. Fails the
/// test if there is no such heading.
inline std::string section(const std::string& text, const std::string& heading) {
  const std::size_t begin = text.find("\n" + heading + "\n");
  REQUIRE_MESSAGE(begin != std::string::npos, "the page lacks the heading ", heading);
  const std::string deeper = "\n" + heading.substr(0, heading.find(' ')) + "#";
  std::size_t end = text.find("\n#", begin + 1);
  while (end != std::string::npos && text.compare(end, deeper.size(), deeper) == 0) {
    end = text.find("\n#", end + 1);
  }
  return text.substr(begin, end - begin);
}

/// Splits a line of a table. A bar inside a cell is written as `\|`.
inline Row cells(const std::string& line) {
  Row row;
  std::string cell;
  for (const char c : line.substr(1)) {
    if (c != '|') {
      cell += c;
    } else if (cell.ends_with('\\')) {
      cell.back() = c;
    } else {
      cell.erase(cell.find_last_not_of(' ') + 1);
      cell.erase(0, cell.find_first_not_of(' '));
      row.push_back(cell);
      cell.clear();
    }
  }
  return row;
}

/// Returns the rows of all tables in `text`, without their headers.
inline std::vector<Row> rows(const std::string& text) {
  std::vector<Row> all;
  std::istringstream lines(text);
  bool in_body = false;
  for (std::string line; std::getline(lines, line);) {
    if (in_body && line.starts_with('|')) {
      all.push_back(cells(line));
    } else {
      in_body = line.starts_with("|---");
    }
  }
  return all;
}

/// Returns the first row whose first cell is `name`. Fails the test if there is none.
inline Row row(const std::string& text, const std::string& name) {
  for (const Row& each : rows(text)) {
    if (each.at(0) == name) return each;
  }
  FAIL("the page lacks a row for ", name);
  return {};
}

/// Returns everything that is between backticks in the first cells of all rows, in order.
inline std::vector<std::string> names(const std::string& text) {
  std::vector<std::string> all;
  for (const Row& each : rows(text)) {
    std::istringstream cell(each.at(0));
    std::string before;
    std::string name;
    while (std::getline(cell, before, '`') && std::getline(cell, name, '`')) all.push_back(name);
  }
  return all;
}

}  // namespace ticketd::markdown
