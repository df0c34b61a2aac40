#include "cli/series/document_list.h"

#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>

#include "base/escaped.h"
#include "base/text_file.h"
#include "cli/commands/table_line.h"
#include "cli/console.h"
#include "cli/options/values.h"
#include "cli/progress.h"
#include "net/access/file.h"
#include "services/series/checks.h"

namespace ticketd::cli {
namespace {

/// Maximum size of a list, enough for tens of millions of documents.
constexpr std::size_t kDocumentListBytesMax = std::size_t{2} << 30;

bool is_blank(const Cell& cell) { return without_padding(cell.text).empty(); }

bool is_bar(std::string_view separator) { return separator == "|" || separator == "\u2502"; }

/// Splits a line, and removes the borders of a table and empty columns around the last two.
Result<std::vector<Cell>> columns_of(std::string_view line, std::string_view separator) {
  const std::string_view inner = without_padding(line);
  if (is_bar(separator) && inner.size() > 2 * separator.size() && inner.starts_with(separator) &&
      inner.ends_with(separator)) {
    line = inner.substr(separator.size(), inner.size() - 2 * separator.size());
  }
  Result<std::vector<Cell>> cells = cells_of(line, separator);
  while (cells && cells->size() > 2 && is_blank(cells->back())) cells->pop_back();
  if (cells && cells->size() > 2) {
    cells->erase(cells->begin(), std::find_if_not(cells->begin(), cells->end() - 2, is_blank));
  }
  return cells;
}

/// Returns true for text such as 4711.0 and 1.2E+17, which a program has made of a whole number.
bool is_converted_number(std::string_view text) {
  const std::size_t exponent = text.find("E+");
  if (exponent == std::string_view::npos) {
    return text.ends_with(".0") && is_digits(text.substr(0, text.size() - 2));
  }
  return is_digits(text.substr(0, 1)) && is_digits(text.substr(exponent + 2)) &&
         text.find_first_not_of("0123456789.,") == exponent;
}

/// Decodes \xHH. A reference that is misread would get a second number, so this refuses whatever
/// an export may have added or changed.
Result<std::string> reference_in(const Cell& cell, bool is_padded) {
  const std::string_view written =
      is_padded && !cell.is_quoted ? without_padding(cell.text) : std::string_view(cell.text);
  // Other words for a missing value, such as NA, may be real references.
  const bool is_null = !cell.is_quoted && (written == "NULL" || written == "\\N");
  if (written.empty() || is_null) return std::string();
  Result<std::string> reference = unescaped(written);
  if (!reference) return Error{reference.error().message + ": write a backslash as \\x5c"};
  const std::string shown = "the reference '" + escaped_with_blanks(*reference) + "' ";
  if (has_raw_bytes(written)) {
    return Error{shown + "has control characters or is not UTF-8: save the list as UTF-8, and " +
                 "write a control character as \\xHH"};
  }
  const bool has_outer_space = written.front() == ' ' || written.back() == ' ';
  const std::pair<bool, const char*> doubts[] = {
      {!hidden_blank_in(written).empty(), "has an invisible character"},
      {has_outer_space && !cell.is_quoted, "begins or ends with a space"},
      {has_typographic_quote(written) || written.front() == '\'', "begins with a quote"},
      {written.starts_with("=\""), "is written as a formula"},
      {is_converted_number(written), "looks like a number that a spreadsheet has changed"}};
  for (const auto& [applies, doubt] : doubts) {
    if (applies) return Error{shown + doubt + ". If it is right, write the doubtful byte as \\xHH"};
  }
  if (Status valid = series::check_reference(*reference); !valid) return valid.error();
  return reference;
}

class DocumentReader {
 public:
  DocumentReader(std::string_view text, const ListRules& rules)
      : text_(text),
        rules_(rules),
        format_(series::Format::parse(rules.definition.format).value()),
        separator_(best_separator()) {}

  Result<DocumentList> read() {
    Progress progress;
    for (std::string_view rest = text_; !rest.empty();) {
      ++line_number_;
      std::string_view line = take_line(rest);
      // Files that were joined with `cat` have a byte order mark in the middle.
      if (line.starts_with("\ufeff")) line.remove_prefix(3);
      if (Status read = read_line(line); !read) return Error{at_line(read.error().message)};
      progress.show("read", text_.size() - rest.size(), text_.size(), "bytes");
    }
    if (rows_ == 0 && header_.empty()) {
      return Error{
          "the list has no line with a reference and a number: check the command that wrote it. "
          "If there are no documents, give a list with only the header reference,number"};
    }
    if (!text_.ends_with('\n')) {
      const std::string cut =
          "the last line does not end with a newline, so the list may be truncated";
      if (rules_.must_be_complete) return Error{cut + ". If it is complete, add the newline"};
      list_.warnings.push_back(cut);
    }
    if (unnumbered_ > 0) {
      list_.warnings.push_back("skipped lines without a number: " + std::to_string(unnumbered_));
    }
    if (unnamed_ > 0) {
      list_.warnings.push_back("numbers without a reference: " + std::to_string(unnamed_));
    }
    sort_documents();
    return std::move(list_);
  }

 private:
  std::string at_line(const std::string& text) const {
    return "line " + std::to_string(line_number_) + ": " + text;
  }
  Status skip(const std::string& what, std::string_view line) {
    list_.warnings.push_back(
        at_line("skipped the " + what + " " + in_quotes(without_padding(line))));
    return {};
  }

  std::optional<series::Place> as_text(std::string_view cell) const {
    auto place = format_.place_of(cell, rules_.definition.max);
    return place && (!format_.has_period() || series::check_period(place->period)) ? place
                                                                                   : std::nullopt;
  }
  std::optional<series::Place> as_digits(std::string_view cell) const {
    if (format_.has_period() && rules_.period.empty()) return std::nullopt;
    const auto number = parse_number(without_zero_places(cell), 0, rules_.definition.max);
    return number ? std::optional(series::Place{rules_.period, *number}) : std::nullopt;
  }
  bool is_number(const Cell& cell) const {
    const std::string_view text = without_padding(cell.text);
    return as_text(text) || as_digits(text);
  }

  /// References may contain separators, so choose the one that leaves the most valid numbers. If
  /// there are none, a header or a wrong number decides.
  std::string_view best_separator() const {
    constexpr int kSampleLines = 200;
    std::string_view best = " ";
    std::pair<int, int> most;
    for (const std::string_view separator : {"\t", "\u2502", "|", ";", ",", " "}) {
      int valid = 0, split = 0;
      std::string_view rest = text_;
      for (int line = 0; line < kSampleLines && !rest.empty(); ++line) {
        const auto cells = columns_of(take_line(rest), separator);
        if (!cells || cells->size() < 2) continue;
        valid += is_number(cells->back()) ? 1 : 0;
        ++split;
      }
      // Spaces also pad other separators, so they count only if nothing else does.
      const bool is_better =
          separator == " " ? valid > 0 && most.first == 0 : std::pair(valid, split) > most;
      if (!is_better) continue;
      best = separator;
      most = {valid, split};
    }
    return best;
  }

  Status read_line(std::string_view line) {
    if (is_decoration(line) || without_padding(line).empty() || line == header_) return {};
    const Result<std::vector<Cell>> cells = columns_of(line, separator_);
    if (is_comment(line)) {
      if (!cells || cells->size() != 2 || !is_number(cells->back())) return {};
      return Error{"this may be a comment or a document: delete the line, or write # as \\x23"};
    }
    if (!cells) return cells.error();
    if (std::ranges::all_of(*cells, is_blank)) return {};
    const bool is_at_top = rows_ == 0 && header_.empty();
    if (cells->size() != 2) {
      if (is_at_top && !has_digit(line)) return skip("title", line);
      return Error{
          "expected a reference and a number, but " + in_quotes(line) + " has " +
          (cells->size() == 1 ? "one column" : std::to_string(cells->size()) + " columns")};
    }
    const std::string_view number = without_padding(cells->back().text);
    if (number.empty() && is_aligned_) {
      return Error{
          "this line has no number, so it may continue the reference above: export the list as "
          "CSV, or leave out documents without a number"};
    }
    if (number.empty() || is_missing(number)) {
      ++unnumbered_;
      return {};
    }
    if (!is_at_top || has_digit(number)) return add(cells->front(), cells->back());
    header_ = line;
    const auto means_number = [](const Cell& title) {
      return access::to_lower_case(title.text).find("number") != std::string::npos;
    };
    may_be_swapped_ = means_number(cells->front()) && !means_number(cells->back());
    return skip("header", line);
  }

  Status add(const Cell& first, const Cell& second) {
    const std::string_view number = without_padding(second.text);
    const std::optional<series::Place> text = as_text(number);
    const std::optional<series::Place> digits = as_digits(number);
    if ((!text && !digits) || may_be_swapped_) {
      if (is_number(first)) {
        return Error{
            "the number seems to come first: swap the columns, or name them reference and number"};
      }
      if (!text && !digits) return not_a_number(number);
    }
    // With a format such as 1{number:3}, the cell 1005 may be number 5, or number 1005.
    has_two_meanings_ = has_two_meanings_ || (text && digits && *text != *digits);
    has_bare_digits_ = has_bare_digits_ || !text;
    if (has_two_meanings_ && has_bare_digits_) {
      return Error{"only some numbers have the format " + rules_.definition.format +
                   ": write all of them in that format"};
    }
    // In an aligned table the number is padded too. Elsewhere a space may belong to the reference.
    const bool is_padded = second.text.starts_with(' ');
    Result<std::string> reference = reference_in(first, is_padded);
    if (!reference) return reference.error();
    is_aligned_ = is_padded && is_bar(separator_);
    unnamed_ += reference->empty() ? 1U : 0U;
    ++rows_;
    const series::Place& place = text ? *text : *digits;
    if (rules_.period.empty() || place.period == rules_.period) {
      list_.documents.push_back({place, *std::move(reference), line_number_});
    }
    return {};
  }

  Error not_a_number(std::string_view cell) const {
    const series::Definition& definition = rules_.definition;
    if (const auto place = format_.place_of(cell, series::kNumberMax);
        place && place->number > definition.max) {
      return Error{in_quotes(cell) + " is above the max of " + std::to_string(definition.max) +
                   ": if the max was raised, declare the series with the higher one"};
    }
    std::string text = in_quotes(cell) + " is not a number in the format " + definition.format;
    if (is_digits(cell) && format_.has_period()) text += ": write the whole text, with its period";
    return Error{text};
  }

  void sort_documents() {
    const auto content = [](const Listed& each) {
      return std::tie(each.place.period, each.place.number, each.reference);
    };
    std::ranges::stable_sort(list_.documents, {}, content);
    const auto repeated = std::ranges::unique(list_.documents, {}, content);
    list_.documents.erase(repeated.begin(), repeated.end());
  }

  const std::string_view text_;
  const ListRules& rules_;
  const series::Format format_;
  const std::string_view separator_;
  std::size_t line_number_ = 0;
  /// Number of lines with a number, without a number, and without a reference.
  std::size_t rows_ = 0;
  std::size_t unnumbered_ = 0;
  std::size_t unnamed_ = 0;
  /// True if the last row is part of a drawn table, which may wrap a long cell into the next line.
  bool is_aligned_ = false;
  std::string_view header_;
  /// True if the header suggests that the first column has the numbers.
  bool may_be_swapped_ = false;
  bool has_two_meanings_ = false;
  bool has_bare_digits_ = false;
  DocumentList list_;
};

}  // namespace

Result<DocumentList> parse_documents(std::string_view saved, const ListRules& rules) {
  const Result<std::string> text = table_text(saved);
  if (!text) return text.error();
  return DocumentReader(*text, rules).read();
}

Result<std::vector<Listed>> read_documents(const std::string& path, const ListRules& rules) {
  const Result<std::string> saved =
      read_text_file(path == "-" ? "/dev/stdin" : path, kDocumentListBytesMax);
  if (!saved) return saved.error();
  Result<DocumentList> list = parse_documents(*saved, rules);
  const std::string in_file = "'" + path + "': ";
  if (!list) return Error{in_file + list.error().message};
  for (const std::string& warning : list->warnings) print_note(in_file + warning);
  return std::move(list->documents);
}

}  // namespace ticketd::cli
