#include "cli/lists/table/cells.h"

#include <algorithm>
#include <utility>

#include "base/text/ascii.h"
#include "base/text/escaped.h"
#include "base/text/format.h"
#include "base/text/text_file.h"
#include "base/utf8.h"
#include "cli/options/values.h"
#include "services/series/checks.h"

namespace ticketd::cli {
namespace {

/// Other words for a missing value, such as NA, may be real text.
bool is_null(const Cell& cell, std::string_view written) {
  return !cell.is_quoted && (written == "NULL" || written == "\\N");
}

/// Returns why the text may not be the reference that the application has, or null.
const char* doubt_about(std::string_view written, bool is_quoted) {
  if (!hidden_blank_in(written).empty()) return "has an invisible character";
  if ((written.front() == ' ' || written.back() == ' ') && !is_quoted) {
    return "begins or ends with a space";
  }
  if (has_typographic_quote(written) || written.front() == '\'') return "begins with a quote";
  return written.starts_with("=\"") ? "is written as a formula" : nullptr;
}

}  // namespace

Result<std::string> reference_in(const ListRow& row, bool is_register) {
  const Cell& cell = row.reference;
  std::string_view written = row.is_padded && !cell.is_quoted ? content_of(cell) : cell.text;
  if (written.empty() || (is_null(cell, written) && !is_register)) return std::string();
  // The register's CSV is exact, unless a spreadsheet has saved it again.
  const char* doubt = is_register ? nullptr : doubt_about(written, cell.is_quoted);
  if (is_converted_number(written)) doubt = "looks like a number that a spreadsheet has changed";
  if (is_register && written.starts_with('\'')) written.remove_prefix(1);
  Result<std::string> reference = unescaped(written);
  if (!reference) return Error{reference.error().message + ": write a backslash as \\x5c"};
  const auto refusal = [&reference](const std::string& why) {
    return Error{formatted("the reference '{}' {}", escaped_with_blanks(*reference), why)};
  };
  if (has_raw_bytes(written))
    return refusal("has control characters: check --encoding, or write each of them as \\xHH");
  if (doubt != nullptr) {
    return refusal(doubt + std::string(". If it is right, write the doubtful byte as \\xHH"));
  }
  if (Status valid = series::check_reference(*reference); !valid) return valid.error();
  return reference;
}

std::string reason_in(const ListRow& row, bool is_register, std::size_t& cut) {
  const std::string written = text_in(row.reason, is_register);
  if (written.empty() || (is_null(row.reason, written) && !is_register))
    return std::string(kDefaultReason);
  std::string reason = written.substr(0, series::kTextBytesMax);
  while (!is_utf8(reason)) reason.pop_back();
  if (reason != written) ++cut;
  return reason;
}

bool is_state(const Cell& cell, std::string_view word) {
  const std::string_view text = content_of(cell);
  return equals_ignoring_case(text, word) || (word == kAnyDate && read_date(text));
}

Result<std::optional<series::State>> state_in(const ListRow& row, const ListOptions& options) {
  using series::State;
  const std::string_view written = content_of(row.state);
  const std::string word = in_lower_case(written);
  const auto matches = [&row](const std::string& each) { return is_state(row.state, each); };
  if (std::ranges::any_of(options.void_words, matches)) return std::optional(State::kVoid);
  if (is_among(word, options.draft_words)) return std::optional<State>();
  if (word.empty() || word == "issued" || is_null(row.state, written)) {
    return std::optional(State::kIssued);
  }
  if (word == "void") return std::optional(State::kVoid);
  if (word == "draft") return std::optional<State>();
  if (options.describes_export()) return std::optional(State::kIssued);
  // Only the register has these, and never with a reference.
  if (word == "lost" && row.reference.is_blank()) return std::optional(State::kLost);
  if (word == "before" && row.reference.is_blank()) return std::optional(State::kBefore);
  if (word == "gap" && row.reference.is_blank()) return std::optional(State::kGap);
  return Error{
      formatted("the state {} is unknown: write issued, void or draft, or name the words for void "
                "with --void",
                in_quotes(written))};
}

Status read_details(const ListRow& row, const ListColumns& columns, DateColumn& dates,
                    const DateTest& is_allowed, Listed& listed) {
  if (columns.has_details_twice()) {
    return Error{"two columns have the name date, or the name fingerprint: rename one of them"};
  }
  const auto value_in = [&columns](const Cell& cell) {
    std::string text = text_in(cell, columns.is_register());
    return is_null(cell, text) && !columns.is_register() ? std::string() : text;
  };
  if (row.date) {
    const std::string text = value_in(*row.date);
    const std::optional<DateReadings> readings = text.empty() ? DateReadings{} : read_date(text);
    if (!readings) return Error{in_quotes(text) + " is not a date: write it as YYYY-MM-DD"};
    if (!text.empty() && !dates.add(*readings, text, is_allowed)) {
      return Error{
          formatted("the date {} has another order than --date-order or the dates above it",
                    in_quotes(text))};
    }
    listed.date = readings->front();
    if (std::ranges::count(*readings, readings->front()) < std::ssize(*readings))
      listed.readings = readings;
  }
  if (!row.fingerprint) return {};
  const std::string& fingerprint = listed.fingerprint.emplace(value_in(*row.fingerprint));
  if (is_converted_number(fingerprint) && !columns.is_register()) {
    return Error{formatted("the fingerprint {} looks like a number that a spreadsheet has changed",
                           in_quotes(fingerprint))};
  }
  return fingerprint.empty() ? Status() : series::check_fingerprint(fingerprint);
}

bool is_converted_number(std::string_view text) {
  const std::size_t exponent = text.find("E+");
  if (exponent == std::string_view::npos) {
    return text.ends_with(".0") && is_digits(text.substr(0, text.size() - 2));
  }
  return is_digits(text.substr(0, 1)) && is_digits(text.substr(exponent + 2)) &&
         text.find_first_not_of("0123456789.,") == exponent;
}

std::string_view content_of(const Cell& cell) { return without_padding(cell.text); }

std::string text_in(const Cell& cell, bool is_register) {
  if (!is_register) return std::string(content_of(cell));
  // The register quotes each cell that has a space, so any other space is padding.
  std::string_view text = cell.text;
  while (!cell.is_quoted && text.starts_with(' ')) text.remove_prefix(1);
  if (text.starts_with('\'')) text.remove_prefix(1);
  Result<std::string> exact = unescaped(text);
  return exact ? *std::move(exact) : std::string(text);
}

}  // namespace ticketd::cli
