#include "cli/lists/table/table_line.h"

#include <algorithm>
#include <cstddef>
#include <optional>

#include "base/text/ascii.h"

namespace ticketd::cli {
namespace {

constexpr std::string_view kDigits = "0123456789";

void skip_spaces(std::string_view& text) {
  text.remove_prefix(std::min(text.find_first_not_of(' '), text.size()));
}

/// If `line` starts with a quoted cell, removes the cell and returns its contents.
std::optional<std::string> take_quoted(std::string_view& line, std::string_view separator,
                                       bool allows_single_quotes) {
  std::string_view rest = line;
  skip_spaces(rest);
  if (!rest.starts_with('"') && !(allows_single_quotes && rest.starts_with('\'')))
    return std::nullopt;
  const char quote = rest.front();
  std::string text;
  while (true) {
    const std::size_t end = rest.find(quote, 1);
    if (end == std::string_view::npos) return std::nullopt;
    text += rest.substr(1, end - 1);
    rest.remove_prefix(end + 1);
    if (!rest.starts_with(quote)) break;
    text += quote;
  }
  if (separator != " ") skip_spaces(rest);
  if (!rest.empty() && !rest.starts_with(separator)) return std::nullopt;
  line = rest;
  return text;
}

std::size_t lines_split_by(std::string_view separator, std::string_view table) {
  constexpr int kSampleLines = 200;
  std::size_t count = 0;
  for (int sampled = 0; sampled < kSampleLines && !table.empty();) {
    const std::string_view line = take_line(table);
    if (!has_digit(line) || is_comment(line)) continue;
    ++sampled;
    const auto cells = cells_of(line.substr(0, line.find_last_not_of(" \t") + 1), separator);
    // In a list with tabs, an unclosed quote may be part of a key, so count that line too.
    const bool has_tab = line.contains('\t');
    if (cells ? cells->size() > 1 : has_tab && separator == "\t") ++count;
  }
  return count;
}

}  // namespace

bool Cell::is_blank() const { return without_padding(text).empty(); }

Result<std::vector<Cell>> cells_of(std::string_view line, std::string_view separator,
                                   bool allows_single_quotes) {
  std::vector<Cell> cells;
  while (true) {
    if (separator == " ") line = without_padding(line);
    if (std::optional<std::string> quoted = take_quoted(line, separator, allows_single_quotes)) {
      cells.push_back({*std::move(quoted), true});
    } else {
      const std::string_view text = line.substr(0, line.find(separator));
      if (without_padding(text).starts_with('"')) {
        return Error{
            "a quote is not closed at the end of its column. If the quote is part of the key, "
            "write it as \\x22"};
      }
      cells.push_back({std::string(text), false});
      line.remove_prefix(text.size());
    }
    if (line.empty()) return cells;
    line.remove_prefix(separator.size());
  }
}

std::string_view separator_of(std::string_view table) {
  // In a tie the first one wins, because it is less likely to be part of a key or a number.
  constexpr std::string_view kSeparators[] = {"\t", "\u2502", "|", ";", ","};
  std::string_view best = " ";
  std::size_t most = 0;
  for (const std::string_view separator : kSeparators) {
    const std::size_t count = lines_split_by(separator, table);
    if (count > most) best = separator;
    most = std::max(most, count);
  }
  return best;
}

bool is_decoration(std::string_view line) {
  line = without_padding(line);
  if (has_digit(line) && line.contains('\t')) return false;
  if (line.starts_with("sep=") && line.size() <= 5 && !has_digit(line)) return true;
  if (line.starts_with("Time: ") && line.ends_with(" ms")) return true;  // psql's \timing
  const bool is_in_parentheses = line.starts_with('(') && line.ends_with(')');
  const std::string_view count = line.substr(is_in_parentheses ? 1 : 0);
  const std::size_t space = count.find(' ');
  if (space != std::string_view::npos && is_digits(count.substr(0, space))) {
    const std::string_view words = count.substr(space + 1);
    // psql translates its footer, so accept any words there.
    if (is_in_parentheses) return !has_digit(words);
    const bool is_mysql = words.starts_with("rows in set") || words.starts_with("row in set");
    return is_mysql && (!has_digit(words) || words.ends_with(')'));
  }
  if (!line.contains("--") && !line.contains("==") && !line.contains("\u2500")) {
    return false;
  }
  while (!line.empty()) {
    // Box-drawing characters are U+2500 to U+257F.
    const bool is_box = line.starts_with("\xe2\x94") || line.starts_with("\xe2\x95");
    if (!is_box && !std::string_view("-=+|:,; \t").contains(line.front())) {
      return false;
    }
    line.remove_prefix(std::min<std::size_t>(is_box ? 3 : 1, line.size()));
  }
  return true;
}

bool is_comment(std::string_view line) {
  line = without_padding(line);
  return line.starts_with("# ") || line == "#";
}

bool is_missing(std::string_view cell) {
  constexpr std::string_view kWords =
      " - ? null \\n nil (nil) (null) none nan na n/a #n/a #value! ";
  return kWords.contains(' ' + in_lower_case(cell) + ' ');
}

std::string_view without_zero_places(std::string_view cell) {
  const std::size_t point = std::min(cell.find_first_of(".,"), cell.size());
  const std::string_view places = cell.substr(std::min(point + 1, cell.size()));
  return places == "0" || places == "00" ? cell.substr(0, point) : cell;
}

std::string_view take_line(std::string_view& text) {
  const std::string_view line = text.substr(0, text.find('\n'));
  text.remove_prefix(std::min(line.size() + 1, text.size()));
  return line;
}

std::string_view without_padding(std::string_view text) {
  constexpr std::string_view kPadding[] = {" ", "\t", "\u00a0"};
  for (std::size_t before = 0; before != text.size();) {
    before = text.size();
    for (const std::string_view blank : kPadding) {
      if (text.starts_with(blank)) text.remove_prefix(blank.size());
      if (text.ends_with(blank)) text.remove_suffix(blank.size());
    }
  }
  return text;
}

std::string shape_of(std::string_view text) {
  std::string shape;
  for (const char each : text) {
    const bool is_numeral = each >= '0' && each <= '9';
    if (!is_numeral || !shape.ends_with('0')) shape += is_numeral ? '0' : each;
  }
  return shape;
}

bool has_digit(std::string_view text) {
  return text.find_first_of(kDigits) != std::string_view::npos;
}

bool is_digits(std::string_view text) {
  return !text.empty() && text.find_first_not_of(kDigits) == std::string_view::npos;
}

}  // namespace ticketd::cli
