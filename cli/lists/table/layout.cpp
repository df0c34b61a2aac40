#include "cli/lists/table/layout.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <utility>

#include "base/text/format.h"
#include "cli/lists/table/cells.h"
#include "cli/lists/table/dates.h"
#include "cli/options/values.h"

namespace ticketd::cli {
namespace {

using CellTest = std::function<bool(const Cell&)>;
using ListRecords = std::vector<ListRecord>;

struct PairSeparator {
  std::string_view separator;
  /// Number of lines that have two cells, of which the second is a number.
  int valid = 0;
  bool is_tie = false;
};

/// References may contain separators, so choose the one that leaves the most valid numbers. If
/// there are none, a header or a wrong number decides.
PairSeparator best_separator(const ListRecords& records, const CellTest& is_number) {
  std::string_view best = " ";
  std::pair<int, int> most;
  int best_pairs = 0;
  bool is_tie = false;
  for (const std::string_view separator : kListSeparators) {
    int pairs = 0, valid = 0, split = 0, decimals = 0;
    for (const ListRecord& record : records) {
      const auto cells = ListColumns(separator).split(record.text);
      if (!cells || cells->size() < 2) continue;
      const std::string_view last = content_of(cells->back());
      valid += is_number(cells->back()) ? 1 : 0;
      pairs += cells->size() == 2 && is_number(cells->back()) ? 1 : 0;
      decimals += last == "0" || last == "00" ? 1 : 0;  // as in 7,00
      ++split;
    }
    // Spaces also pad other separators, so they count only if nothing else does.
    const bool is_space = separator == " ";
    if (!is_space && valid > decimals && std::pair(valid, split) == most) is_tie = true;
    if (is_space ? valid == 0 || most.first > 0 : std::pair(valid, split) <= most) continue;
    best = separator;
    most = {valid, split};
    best_pairs = pairs;
    is_tie = false;
  }
  return {best, best_pairs, is_tie};
}

/// Returns the number of titles, or 0 if the line has a number or a date.
int count_titles(const ListColumns& line, const CellTest& is_number) {
  int count = 0;
  for (const std::string& title : line.titles()) {
    if (is_number({title}) || read_date(title)) return 0;
    const std::string word = title.substr(0, title.rfind('#'));
    if (!word.empty() && !has_digit(word)) ++count;
  }
  return count;
}

/// Returns the line that looks most like a header: it has many titles, and many lines below it are
/// as wide. Also returns the number of those lines, including itself.
std::pair<ListLayout, int> likely_header(const ListRecords& records, const CellTest& is_number) {
  std::pair<ListLayout, int> best;
  int most = 0;
  for (const std::string_view separator : kListSeparators) {
    if (separator == " ") continue;
    std::map<std::size_t, int> lines_by_width;
    for (const auto& [text, line_number] : std::views::reverse(records)) {
      if (is_decoration(text) || is_comment(text)) continue;
      const std::optional<ListColumns> line = ListColumns::with_titles(text, separator);
      if (!line) continue;
      // Any line is one cell for a wrong separator.
      const bool is_single = line->size() == 1;
      // Empty cells count here, or a table with two filled columns would pass for pairs.
      const auto cells = cells_of(text, separator, false);
      int& alike = lines_by_width[cells ? cells->size() : line->size()];
      if (!is_single || is_number({line->titles().front()})) ++alike;
      const int score = alike * count_titles(*line, is_number);
      if (score <= most) continue;
      most = score;
      best = {{ListLayout::Kind::kUnknown, *line, line_number}, alike};
    }
  }
  return best;
}

/// Returns true if the list has only titles, and the header of a pair.
bool is_empty_list_of_pairs(std::string_view text, std::string_view separator) {
  std::string_view last;
  while (!text.empty()) {
    const std::string_view line = take_any_record(text);
    if (without_padding(line).empty() || is_decoration(line) || is_comment(line)) continue;
    if (has_digit(line)) return false;
    last = line;
  }
  const Result<std::vector<Cell>> cells = ListColumns(separator).split(last);
  return cells && cells->size() == 2;
}

}  // namespace

std::vector<ListRecord> first_records(std::string_view text) {
  ListRecords records;
  for (std::size_t line = 1; records.size() < kLayoutRecords && !text.empty(); ++line) {
    records.push_back({take_any_record(text), line});
    line += static_cast<std::size_t>(std::ranges::count(records.back().text, '\n'));
  }
  return records;
}

Result<ListLayout> find_layout(std::string_view text, const ListOptions& options,
                               const CellTest& is_number) {
  using enum ListLayout::Kind;
  const bool has_options = !options.titles.empty();
  const ListRecords records = first_records(text);
  ListLayout named;
  for (const auto& [record, line] : records) {
    const auto header = ListColumns::of_header(record, options);
    if (!header) continue;
    // A title above the header may happen to be the title of a column.
    const bool is_certain = count_titles(*header, is_number) != 1;
    if (named.kind != kNamed || is_certain) named = {kNamed, *header, line};
    if (is_certain) break;
  }
  if (named.kind == kNamed && has_options) return named;
  const PairSeparator pairs = best_separator(records, is_number);
  if (named.kind == kNamed)
    return ListLayout{kNamed, ListColumns(pairs.separator), 0, named.columns};
  if (!has_options && is_empty_list_of_pairs(text, pairs.separator))
    return ListLayout{kPairs, ListColumns(pairs.separator)};
  const auto [header, lines] = likely_header(records, is_number);
  if (lines > 0 && (has_options || (header.columns.size() != 2 && lines > pairs.valid)))
    return header;
  if (has_options) return Error{"no line has the titles that --column names: add a header"};
  if (!pairs.is_tie) return ListLayout{kPairs, ListColumns(pairs.separator)};
  return Error{
      formatted("the lines can be split at {} or at another separator: add a header with the names "
                "reference and number",
                in_quotes(pairs.separator))};
}

bool has_default_titles(std::string_view text, const ListOptions& options,
                        const CellTest& is_number) {
  const Result<ListLayout> usual = find_layout(text, {}, is_number);
  if (!usual || !usual->later_header) return false;
  const ListColumns& header = *usual->later_header;
  if (header.is_register()) return true;
  const Result<ListLayout> named = find_layout(text, options, is_number);
  if (named && named->kind == ListLayout::Kind::kNamed) return false;
  // If only some titles are missing, they are probably mistyped.
  const auto number = options.titles.find(ColumnRole::kNumber);
  return header.uses_all() || (number != options.titles.end() && !header.find(number->second));
}

}  // namespace ticketd::cli
