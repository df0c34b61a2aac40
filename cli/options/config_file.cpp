#include "cli/options/config_file.h"

#include <algorithm>

#include "base/text/ascii.h"
#include "base/text/format.h"
#include "base/text/text_decoder.h"
#include "base/text/text_file.h"
#include "cli/options/given.h"
#include "cli/options/values.h"

namespace ticketd::cli {
namespace {

constexpr std::string_view kBlanks = " \t";

/// Removes the comment. A '#' begins a comment only at the start of the line or after a space, so
/// that values may contain it.
std::string_view without_comment(std::string_view line) {
  for (std::size_t at = line.find('#'); at != std::string_view::npos; at = line.find('#', at + 1)) {
    if (at == 0 || kBlanks.contains(line[at - 1])) return line.substr(0, at);
  }
  return line;
}

bool is_control(unsigned char c) { return (c < ' ' && c != '\t') || c == 0x7f; }

/// Returns the option with that name. Fails if there is none, or if it is not allowed in a file.
Result<const OptionRow*> setting(const std::string& name, std::string_view value) {
  const OptionRow* row = find_option(name);
  if (row == nullptr) {
    const OptionRow* meant = meant_option(name, std::string(value), Scope::kSetting);
    return Error{formatted("unknown option {}{}", in_quotes(name),
                           meant != nullptr ? formatted("; did you mean {}?", meant->name) : "")};
  }
  if (!is_setting(*row)) {
    return Error{formatted("{} is not allowed in a file; use {} on the command line", row->name,
                           spelled(*row))};
  }
  return row;
}

Result<ConfigLine> parse_line(std::string_view line) {
  const std::size_t equals = line.find('=');
  if (equals == std::string_view::npos) {
    return Error{in_quotes(line) + " has no '='; write NAME = VALUE"};
  }
  const std::string_view value = trimmed(line.substr(equals + 1));
  const Result<const OptionRow*> row = setting(std::string(trimmed(line.substr(0, equals))), value);
  if (!row) return row.error();
  const std::string name = (*row)->name;
  const char* expected = (*row)->value == nullptr ? "yes or no" : (*row)->value;
  if (value.empty()) {
    return Error{
        formatted("{} needs a value: {}; to use the default, remove the line", name, expected)};
  }
  if (Status plain = check_plain(**row, value); !plain) {
    return Error{name + ": " + plain.error().message};
  }
  return ConfigLine{*row, std::string(value), 0};
}

/// Returns why a path is not what its author meant, or null.
const char* mistake_in_path(std::string_view path) {
  if (path.starts_with('$') || path.contains("${")) {
    return "contains a variable, which ticketd does not expand: write the full path";
  }
  if (path.starts_with('=') || path.starts_with('>')) return "follows a wrong sign: write one '='";
  for (const std::string_view comment : {" #", " ;", " //", "\t;", "\t//"}) {
    if (path.contains(comment)) return "ends with a comment: remove it";
  }
  if (path.ends_with(';') || path.ends_with(',')) return "ends with a separator: remove it";
  return nullptr;
}

Error wrong_path(const OptionRow& row, std::string_view path, const std::string& mistake) {
  // A node that starts with an empty directory may issue its numbers again.
  const bool has_data = Option("path") == row;
  return Error{in_quotes(path) + " " + mistake +
               (has_data ? ". If a node has already run with this value, move its data to the "
                           "new path first"
                         : "")};
}

bool is_path(const OptionRow& row) {
  const std::string_view form = row.value == nullptr ? "" : row.value;
  return form == "DIR" || form == "FILE" || form == "LIST" || is_socket(row);
}

}  // namespace

Status check_tilde(const OptionRow& row, std::string_view value) {
  if (!is_path(row) || !value.starts_with('~')) return {};
  return wrong_path(row, value, "begins with ~, which only a shell expands: write the full path");
}

Status check_plain(const OptionRow& row, std::string_view value) {
  if (!hidden_blank_in(value).empty() || std::any_of(value.begin(), value.end(), is_control)) {
    return Error{in_quotes(value) + " contains a line break or an invisible character: remove it"};
  }
  if (value.starts_with('"') || value.starts_with('\'') || has_typographic_quote(value)) {
    return Error{formatted("write {} without the quotes", value)};
  }
  if (!is_path(row)) return {};
  if (trimmed(value) != value) {
    return wrong_path(row, value, "begins or ends with a space: remove it");
  }
  if (const char* mistake = mistake_in_path(value)) return wrong_path(row, value, mistake);
  return check_tilde(row, value);
}

Result<std::vector<ConfigLine>> parse_config(std::string_view text, const std::string& name) {
  std::vector<ConfigLine> lines;
  const Result<std::string> plain = plain_text(text);
  if (!plain) return Error{name + ": " + plain.error().message};
  text = *plain;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    const std::string_view line = trimmed(without_comment(text.substr(0, end)));
    text.remove_prefix(std::min(end + 1, text.size()));
    if (line.empty()) continue;
    const std::string place = formatted("{}:{}: ", name, number);
    if (std::any_of(line.begin(), line.end(), is_control)) {
      return Error{place + "unexpected control character; check that this is a text file"};
    }
    if (!hidden_blank_in(line).empty()) {
      return Error{place +
                   "the line contains a no-break space or another invisible blank: type it again"};
    }
    Result<ConfigLine> parsed = parse_line(line);
    if (!parsed) return Error{place + parsed.error().message};
    parsed->number = number;
    const auto before = parsed->row->accepts.repeats
                            ? lines.end()
                            : std::ranges::find(lines, parsed->row, &ConfigLine::row);
    if (before != lines.end()) {
      return Error{
          formatted("{}{} is already set on line {}", place, parsed->row->name, before->number)};
    }
    lines.push_back(*std::move(parsed));
  }
  return lines;
}

std::string config_line(const OptionRow& row, const std::string& value) {
  // A '#' after a space would begin a comment, so omit the space if the value begins with '#'.
  std::string line = std::string(row.name) + (value.starts_with('#') ? " =" : " = ") + value;
  const auto read_back = parse_config(line, "");
  if (read_back && read_back->size() == 1 && read_back->front().value == value) return line;
  std::replace_if(line.begin(), line.end(), is_control, '?');
  return "# " + line;
}

}  // namespace ticketd::cli
