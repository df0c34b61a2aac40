#include "cli/lists/number_list.h"

#include <algorithm>
#include <limits>
#include <set>
#include <utility>

#include "base/text/ascii.h"
#include "base/text/escaped.h"
#include "base/text/format.h"
#include "base/text/text_file.h"
#include "cli/console.h"
#include "cli/lists/guesses/titles.h"
#include "cli/lists/lines/treatment.h"
#include "cli/lists/table/cells.h"
#include "cli/lists/table/encoding.h"
#include "cli/options/values.h"
#include "services/ticket/change.h"

namespace ticketd::cli {
namespace {

/// Maximum size of a list, enough for millions of sequences.
constexpr std::size_t kListBytesMax = std::size_t{1} << 30;
/// Maximum number of titles. A file with more text before its first number is probably no list.
constexpr std::size_t kTitlesMax = 20;

/// Returns true if the text is in `words`, which has a space around each word. Ignores case.
bool is_one_of(std::string_view text, std::string_view words) {
  return words.contains(' ' + in_lower_case(text) + ' ');
}

/// Returns true if the cells name the columns. Otherwise they may be a key with a broken number,
/// such as an error message.
bool is_header(std::string_view key, std::string_view value) {
  constexpr int kWordsMax = 3;
  bool has_header_word =
      is_one_of(key.substr(key.find_last_of(" _") + 1), " name key sequencename relname ") ||
      is_one_of(key, " sequence seq table counter nom nombre nome ");
  for (int words = 0; !value.empty(); ++words) {
    const std::string_view word = value.substr(0, value.find_first_of(" _.:()"));
    if (words == kWordsMax || is_one_of(word, " no not err error unknown invalid missing ")) {
      return false;
    }
    has_header_word |= is_one_of(
        word, " last lastvalue max value num number count counter current next nextval increment ");
    value.remove_prefix(std::min(value.find_first_not_of(" _.:()", word.size()), value.size()));
  }
  return has_header_word;
}

Result<std::uint64_t> parse_last(std::string_view cell) {
  auto last = parse_number(without_zero_places(cell), 0, std::numeric_limits<std::uint64_t>::max());
  if (last) return last;
  const bool is_formatted = is_digits(cell.substr(0, 1)) && !is_digits(cell);
  return Error{formatted(
      "the number must be a whole number from 0 to 18446744073709551615, not {}{}", in_quotes(cell),
      is_formatted ? ": write only digits, without separators, decimals or an exponent" : "")};
}

/// Decodes a key in the notation of number_line().
Result<std::string> parse_key(std::string_view written) {
  Result<std::string> key = unescaped(written);
  if (!key) return Error{key.error().message + ": write a backslash in a key as \\x5c"};
  if (has_raw_bytes(written)) {
    return Error{"the key " + in_quotes(*key) +
                 " contains control characters: check --encoding. If they are intended, write "
                 "each of their bytes as \\xHH"};
  }
  if (key->size() > ticket::kMaxNameBytes) {
    return Error{formatted("the key is longer than {} bytes", ticket::kMaxNameBytes)};
  }
  return key;
}

/// Returns why a key is probably not the one that clients use, or an empty string.
std::string doubt_about(std::string_view key, std::string_view separator) {
  if (key.empty()) return "";
  if (!hidden_blank_in(key).empty()) return "contains an invisible character";
  if (key.front() == ' ' || key.back() == ' ') return "begins or ends with a space";
  if (has_typographic_quote(key)) return "begins with a typographic quote";
  if (key.starts_with("=\"")) return "is written as a formula";
  if (key.size() > 2 && key.front() == key.back() && (key.front() == '`' || key.front() == '*')) {
    return "has Markdown formatting around it";
  }
  if (key.front() == '#' || key.front() == '\'') return "begins with a mark";
  if (is_one_of(key, " total sum ")) return "may be the label of a sum";
  // Between spaces, redis-cli's "1) 7" would look like a key and a number.
  const std::string_view ends = separator == " " ? ",;|:=)" : ",;|:=";
  return ends.contains(key.back()) ? "ends with a separator" : "";
}

/// Returns true for a line such as "orders 1,500" or "orders 1500,00", which a comma would split in
/// the wrong place.
bool has_comma_in_number(std::string_view line) {
  line = without_padding(line);
  const std::string_view word = line.substr(line.rfind(' ') + 1);
  const std::size_t comma = word.find(',');
  if (word.size() == line.size() || comma == 0 || comma == std::string_view::npos ||
      word.find_first_not_of("0123456789.',") != std::string_view::npos) {
    return false;
  }
  const std::string_view places = word.substr(comma + 1);
  return places == "0" || places == "00" || (comma <= 3 && places.size() == 3);
}

/// Returns the positions of the cells that have text, and of the empty key before a lone number.
std::vector<std::size_t> used_columns(const ListLine& line) {
  std::vector<std::size_t> used;
  for (std::size_t column = 0; line.cells && column < line.cells->size(); ++column) {
    if (!(*line.cells)[column].is_blank()) used.push_back(column);
  }
  if (used.size() == 1 && used[0] > 0 && is_digits(content_of((*line.cells)[used[0]])))
    return {0, used[0]};
  return used;
}

/// Reads a list line by line. A line that is misread makes a sequence start again at 0, so the
/// reader skips only lines that cannot have a number, and refuses the list if it is in doubt.
class ListReader {
 public:
  ListReader(std::string_view text, bool is_floors, ListDecoder& decoder)
      : rest_(text),
        decoder_(decoder),
        is_floors_(is_floors),
        is_export_(text.starts_with('\t') && is_digits(text.substr(1, text.find('\n') - 1))),
        separator_(is_export_ ? "\t" : separator_of(text)) {}

  Result<NumberList> read() {
    const bool is_complete = rest_.ends_with('\n');
    while (!rest_.empty()) {
      ++line_number_;
      line_ = take_line(rest_);
      // Files that were joined with `cat` have a byte order mark in the middle.
      if (!is_export_ && line_.starts_with("\ufeff")) {
        line_.remove_prefix(3);
        warn_once("removed a byte order mark");
      }
      if (Status read = read_line(); !read) return Error{at_line(read.error().message)};
    }
    if (list_.numbers.empty()) {
      return Error{(list_.warnings.empty() ? "the list is empty"
                                           : "the list has no line with a key and a number") +
                   std::string(": check the command that wrote it")};
    }
    if (!doubtful_title_.empty()) return Error{doubtful_title_};
    if (rows_ > 1 && list_.numbers.size() == 1 && list_.numbers.contains("")) {
      return Error{at_line("the key is empty here and in all lines above: check the first column")};
    }
    if (!comma_in_number_.empty() && !has_plain_row_) return Error{comma_in_number_};
    if (!is_complete) {
      return Error{at_line(
          "the last line does not end with a newline, so the list may be truncated. If it is "
          "complete, add the newline")};
    }
    return std::move(list_);
  }

 private:
  std::string at_line(const std::string& text) const {
    return formatted("line {}: {}", line_number_, text);
  }
  void warn(const std::string& text) { list_.warnings.push_back(at_line(text)); }
  void warn_once(const std::string& text) {
    if (warned_.insert(text).second) warn(text);
  }

  Result<std::vector<Cell>> split() const {
    if (!is_export_) return cells_of(line_, separator_);
    const std::size_t tab = line_.find('\t');
    if (tab == std::string_view::npos) return std::vector<Cell>{{std::string(line_)}};
    auto cells = cells_of(line_.substr(tab + 1), "\t");
    if (cells) cells->insert(cells->begin(), {std::string(line_.substr(0, tab))});
    return cells;
  }

  Status read_line() {
    ListLine line{line_, split()};
    const std::vector<std::size_t> used = used_columns(line);
    if (used.size() == 2) line.row = {(*line.cells)[used.front()], (*line.cells)[used.back()]};
    const LineKind kind = classify(line, context_).kind;
    const Treatment treatment = treatments_of(kind).sequences;
    if (treatment == Treatment::kDrop) return {};
    if (kind == LineKind::kComment) return skip_comment();
    if (!line.cells) return wrong_key(line.cells.error().message);
    if (!line.row) return read_misshapen(*line.cells, used);
    const Cell &key = line.row->reference, &number = line.row->number;
    if (treatment == Treatment::kRead) return add(key, number, line.cells->size(), used.back());
    if (treatment == Treatment::kNote) return read_header(content_of(key), content_of(number));
    return without_number(content_of(key));
  }

  Status read_misshapen(const std::vector<Cell>& cells, const std::vector<std::size_t>& used) {
    if (used.size() == 1) return read_text(content_of(cells[used.front()]));
    // Spaces also separate the words of a title.
    if (separator_ == " " && !has_digit(line_)) return read_text(without_padding(line_));
    return Error{
        formatted("found {} columns in {}: keep only the key and its last number, without "
                  "thousands separators",
                  used.size(), in_quotes(line_))};
  }

  bool may_be_header() const { return list_.numbers.empty() && header_.empty(); }

  Error wrong_number(Error error) const {
    if (may_be_header()) error.message += ". If the line is a header or a title, delete it";
    return error;
  }

  /// Returns true if the list may come from `ticketd list`, whose keys are meant literally.
  bool may_be_literal() const { return !is_export_ && separator_ == "\t" && header_.empty(); }

  Error wrong_key(std::string message) const {
    // In a list of floors, that line would keep --forward from moving the unnamed sequence.
    if (may_be_literal() && !is_floors_) {
      message += ". If `ticketd list` wrote the list, add a first line with only a tab and 0";
    }
    return Error{std::move(message)};
  }

  Status skip_comment() {
    if (has_digit(line_))
      warn(formatted("skipped the comment {}, which has a number", in_quotes(line_)));
    return {};
  }

  static Error without_number(std::string_view key) {
    return Error{
        formatted("the key {} has no number. If the sequence was never used, delete the line",
                  in_quotes(key))};
  }

  /// Reads a line with only one column: a comment, a title or a mistake.
  Status read_text(std::string_view text) {
    if (is_digits(text)) {
      return Error{
          "the line has only a number. If keys and numbers are on alternate lines, join them with "
          "`paste - -`"};
    }
    if (is_comment(text)) return skip_comment();
    if (text.starts_with("-[ RECORD")) return Error{"this is expanded output: run psql without -x"};
    const bool is_split = separator_ != " " && line_.contains(separator_);
    const std::string name = separator_ == "\t"  ? "tab"
                             : separator_ == " " ? "space"
                                                 : in_quotes(separator_);
    const Error fault = is_split ? without_number(text)
                                 : Error{formatted("there is no {} between key and number in {}",
                                                   name, in_quotes(line_))};
    if (!may_be_header() || ++titles_ > kTitlesMax) return fault;
    // "Orders 2026" may be a title, but also a sequence with the wrong separator.
    if (has_digit(text)) return wrong_number(fault);
    if (line_.find_first_of("\t,;|") != std::string_view::npos && doubtful_title_.empty()) {
      doubtful_title_ = at_line(wrong_number(fault).message);
    }
    warn("skipped the title " + in_quotes(text));
    return {};
  }

  /// Reads a line with two columns, the second of which has no digit.
  Status read_header(std::string_view key, std::string_view value) {
    if (!header_.empty() && line_ == header_) return {};
    const bool has_swapped_titles = has_stem(in_lower_case(key), "last|max|value|auto_increment") &&
                                    has_stem(in_lower_case(value), "name|key|_id");
    if (is_digits(key) || has_swapped_titles) {
      return Error{formatted("the number comes first in {}: swap the columns", in_quotes(line_))};
    }
    std::string_view below = rest_;
    if (!may_be_header() || !(is_header(key, value) || is_decoration(take_line(below)))) {
      return wrong_number(parse_last(value).error());
    }
    header_ = line_;
    doubtful_title_.clear();
    warn(formatted("skipped the header {}, {}", in_quotes(key), in_quotes(value)));
    if (has_stem(in_lower_case(value), "next|auto_increment")) {
      warn(formatted("if {} is the next number, subtract 1 to avoid a gap", in_quotes(value)));
    }
    return {};
  }

  Status add(const Cell& key_cell, const Cell& number, std::size_t columns, std::size_t column) {
    decoder_.use(key_cell.text, line_number_);
    const Result<std::uint64_t> last = parse_last(without_padding(number.text));
    if (!last) return wrong_number(last.error());
    // If a column is empty only in some lines, it is probably the one with the last numbers.
    if (number_columns_.emplace(columns, column).first->second != column) {
      return Error{
          "the number is not in the same column as in earlier lines: keep only the key "
          "and its last number"};
    }
    // In an aligned table the number is padded too. Elsewhere a space may belong to the key.
    const bool is_padded = !is_export_ && !key_cell.is_quoted && number.text.starts_with(' ');
    const std::string_view written = is_padded ? without_padding(key_cell.text) : key_cell.text;
    Result<std::string> key = parse_key(written);
    if (!key) return key.error();
    // `ticketd list` writes neither a header nor quotes around a number.
    if (key_cell.is_quoted && !number.is_quoted && may_be_literal()) {
      return wrong_key("the quotes in " + in_quotes(line_) +
                       " may be part of the key. If so, write them as \\x22 or \\x27. If not, "
                       "remove them, or add a header with 'name', a tab and 'last'");
    }
    if (Status checked = check_key(written, key_cell.is_quoted); !checked) return checked;
    std::uint64_t& highest = list_.numbers[*std::move(key)];
    highest = std::max(highest, *last);
    ++rows_;
    return {};
  }

  Status check_key(std::string_view written, bool is_quoted) {
    const std::string doubt = doubt_about(written, separator_);
    if (is_export_) {
      if (!doubt.empty() || written.starts_with('"')) {
        warn_once("spaces, quotes and other marks are part of the keys, as in every export");
      }
      return {};
    }
    if (!doubt.empty()) {
      return wrong_key("the key " + shown_key(unescaped(written).value()) + " " + doubt +
                       ": remove it. If it is part of the key, write its bytes as \\xHH");
    }
    if (written.empty() && !is_quoted) {
      return Error{std::string("the key is empty. If the line means the unnamed sequence, ") +
                   (separator_ == "\t" ? "make it the first line" : "write the key as \"\"")};
    }
    if (is_quoted && separator_ == "\t") {
      warn_once("removed the quotes around keys. If they are part of a key, write them as \\xHH");
    }
    if (separator_ != "," || !header_.empty() || !has_comma_in_number(line_)) {
      has_plain_row_ = true;
    } else if (comma_in_number_.empty()) {
      comma_in_number_ =
          at_line(formatted("the comma in {} may be a thousands separator or a decimal comma: "
                            "write only digits, or quote the key",
                            in_quotes(line_)));
    }
    return {};
  }

  std::string_view rest_;
  ListDecoder& decoder_;
  const bool is_floors_;
  const bool is_export_;
  const std::string_view separator_;
  const LineContext context_{.is_literal = is_export_};
  std::string_view line_;
  std::size_t line_number_ = 0;
  /// Number of lines with a key and a number.
  std::size_t rows_ = 0;
  std::size_t titles_ = 0;
  std::string_view header_;
  /// For each number of columns that a line had, the column of its number.
  std::map<std::size_t, std::size_t> number_columns_;
  /// The error for a title that may be a sequence with a missing number. Spreadsheets write titles
  /// in the same way, so a header below it clears the error.
  std::string doubtful_title_;
  /// The error for the first line like "orders 1,500". It counts only if all lines are like that.
  std::string comma_in_number_;
  bool has_plain_row_ = false;
  std::set<std::string> warned_;
  NumberList list_;
};

Result<NumberList> parse_list(std::string_view saved, const std::string& encoding, bool is_floors) {
  ListDecoder decoder(encoding);
  const Result<std::string> text = decoder.decode(saved, true);
  if (!text) return text.error();
  Result<NumberList> list = ListReader(*text, is_floors, decoder).read();
  if (Status certain = decoder.check_used(); !certain) return certain.error();
  if (!list) return Error{list.error().message + decoder.hint()};
  return list;
}

Result<Numbers> read_file(const std::string& path, const std::string& encoding,
                          decltype(parse_numbers) parse) {
  const Result<std::string> text = read_input(path, kListBytesMax);
  if (!text) return text.error();
  Result<NumberList> list = parse(*text, encoding);
  const std::string in_file = "'" + path + "': ";
  if (!list) return Error{in_file + list.error().message};
  for (const std::string& warning : list->warnings) print_note(in_file + warning);
  return std::move(list->numbers);
}

}  // namespace

std::string number_line(std::string_view key, std::uint64_t last) {
  return formatted("{}\t{}\n", escaped(key), last);
}

std::string shown_key(std::string_view key) {
  return key.empty() ? "(unnamed)" : "'" + escaped_with_blanks(key) + "'";
}

Result<NumberList> parse_numbers(std::string_view saved, const std::string& encoding) {
  return parse_list(saved, encoding, false);
}

Result<NumberList> parse_floors(std::string_view saved, const std::string& encoding) {
  return parse_list(saved, encoding, true);
}

Result<Numbers> read_numbers(const std::string& path, const std::string& encoding) {
  return read_file(path, encoding, parse_numbers);
}

Result<Numbers> read_floors(const std::string& path, const std::string& encoding) {
  return read_file(path, encoding, parse_floors);
}

}  // namespace ticketd::cli
