#include "cli/lists/cells.h"

#include <algorithm>
#include <utility>

#include "base/text/ascii.h"
#include "base/text/escaped.h"
#include "base/text/text_file.h"
#include "base/utf8.h"
#include "cli/options/values.h"
#include "services/series/checks.h"

namespace ticketd::cli {
namespace {

/// Returns true for text such as 4711.0 and 1.2E+17, which a program has made of a whole number.
bool is_converted_number(std::string_view text) {
  const std::size_t exponent = text.find("E+");
  if (exponent == std::string_view::npos) {
    return text.ends_with(".0") && is_digits(text.substr(0, text.size() - 2));
  }
  return is_digits(text.substr(0, 1)) && is_digits(text.substr(exponent + 2)) &&
         text.find_first_not_of("0123456789.,") == exponent;
}

std::string letters_in(std::string_view text) {
  std::string letters = in_lower_case(text);
  std::erase_if(letters, [](char each) { return each < 'a' || each > 'z'; });
  return letters;
}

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
    return Error{"the reference '" + escaped_with_blanks(*reference) + "' " + why};
  };
  if (has_raw_bytes(written)) {
    return refusal(
        "has control characters or is not UTF-8: save the list as UTF-8, and write a control "
        "character as \\xHH");
  }
  if (doubt != nullptr) {
    return refusal(doubt + std::string(". If it is right, write the doubtful byte as \\xHH"));
  }
  if (Status valid = series::check_reference(*reference); !valid) return valid.error();
  return reference;
}

std::string reason_in(const ListRow& row, bool is_register, std::size_t& changed) {
  const std::string written = text_in(row.reason, is_register);
  if (written.empty() || (is_null(row.reason, written) && !is_register))
    return std::string(kDefaultReason);
  std::string reason = as_utf8(written).substr(0, series::kTextBytesMax);
  while (!is_utf8(reason)) reason.pop_back();
  if (reason != written) ++changed;
  return reason;
}

Result<std::optional<series::State>> state_in(const ListRow& row, const ListOptions& options) {
  using series::State;
  const std::string_view written = content_of(row.state);
  const std::string word = in_lower_case(as_utf8(written));
  if (is_among(word, options.void_words)) return std::optional(State::kVoid);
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
  return Error{"the state " + in_quotes(written) +
               " is unknown: write issued, void or draft, or name the words for void with --void"};
}

Status read_details(const ListRow& row, const ListColumns& columns, DateColumn& dates,
                    Listed& listed) {
  if (columns.has_details_twice()) {
    return Error{"two columns have the name date, or the name fingerprint: rename one of them"};
  }
  const auto value_in = [&columns](const Cell& cell) {
    std::string text = text_in(cell, columns.is_register());
    return is_null(cell, text) && !columns.is_register() ? std::string() : text;
  };
  if (row.date) {
    const std::string text = as_utf8(value_in(*row.date));
    const std::optional<DateReadings> readings = text.empty() ? DateReadings{} : read_date(text);
    if (!readings) return Error{in_quotes(text) + " is not a date: write it as YYYY-MM-DD"};
    if (!text.empty() && !dates.add(*readings, text)) {
      return Error{"the date " + in_quotes(text) +
                   " has another order than --date-order or the dates above it"};
    }
    listed.date = readings->front();
    if (std::ranges::count(*readings, readings->front()) < std::ssize(*readings))
      listed.readings = readings;
  }
  if (!row.fingerprint) return {};
  const std::string& fingerprint = listed.fingerprint.emplace(value_in(*row.fingerprint));
  if (is_converted_number(fingerprint) && !columns.is_register()) {
    return Error{"the fingerprint " + in_quotes(fingerprint) +
                 " looks like a number that a spreadsheet has changed"};
  }
  return fingerprint.empty() ? Status() : series::check_fingerprint(fingerprint);
}

bool begins_with_sum(const std::vector<Cell>& cells) {
  constexpr std::string_view kWords[] = {"total", "totals", "subtotal",    "grand total", "sum",
                                         "summe", "gesamt", "gesamtsumme", "totale",      "totaal"};
  const auto first = std::ranges::find_if_not(cells, &Cell::is_blank);
  if (first == cells.end()) return false;
  std::string_view label = content_of(*first);
  label = label.substr(0, std::min({label.find(':'), label.find(" for "), label.find(" (")}));
  return std::ranges::any_of(
      kWords, [label](std::string_view word) { return equals_ignoring_case(word, label); });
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

bool NumberReader::is_number(std::string_view cell, std::string_view period) const {
  return as_text(cell) || as_digits(cell, period);
}

bool NumberReader::has_other_prefix(std::string_view cell) const {
  const auto prefix = [](std::string_view text) {
    return letters_in(text.substr(0, text.find_first_of("{0123456789")));
  };
  if (letters_in(cell).empty() || is_converted_number(cell) || numbering_.read(cell)) return false;
  const std::string& format = numbering_.definition().format;
  // A label may add any letters.
  if (format.find("{period}") == format.find('{')) return !prefix(cell).starts_with(prefix(format));
  return prefix(cell) != prefix(format);
}

Result<Listed> NumberReader::read(std::string_view cell, std::string_view period) {
  const std::optional<series::PrintedNumber> text = as_text(cell);
  const std::optional<series::Place> digits = as_digits(cell, period);
  if (!text && !digits) return not_a_number(cell);
  // With a format such as 1{number:3}, the cell 1005 may be number 5, or number 1005.
  has_two_meanings_ = has_two_meanings_ || (text && digits && text->place != *digits);
  has_bare_digits_ = has_bare_digits_ || !text;
  if (has_two_meanings_ && has_bare_digits_) {
    return Error{"only some numbers have the format " + numbering_.definition().format +
                 ": write all of them in that format"};
  }
  if (text) return Listed{.place = text->place, .imprint = text->imprint};
  return Listed{
      .place = *digits, .is_bare = true, .imprint = {.format = numbering_.current_format()}};
}

std::optional<series::PrintedNumber> NumberReader::as_text(std::string_view cell) const {
  std::optional<series::PrintedNumber> printed = numbering_.read(cell);
  const bool is_valid = printed && printed->place.number <= numbering_.definition().max &&
                        (!numbering_.has_periods() || series::check_period(printed->place.period));
  return is_valid ? printed : std::nullopt;
}

std::optional<series::Place> NumberReader::as_digits(std::string_view cell,
                                                     std::string_view period) const {
  if (!numbering_.has_periods()) period = {};
  if (!numbering_.is_period(period) || (!period.empty() && !series::check_period(period))) {
    return std::nullopt;
  }
  const auto number = parse_number(without_zero_places(cell), 0, numbering_.definition().max);
  return number ? std::optional(series::Place{std::string(period), *number}) : std::nullopt;
}

Error NumberReader::not_a_number(std::string_view cell) const {
  const series::Definition& definition = numbering_.definition();
  if (const auto printed = numbering_.read(cell);
      printed && printed->place.number > definition.max) {
    return Error{in_quotes(cell) + " is above the max of " + std::to_string(definition.max) +
                 ": if the max was raised, create the series again with the higher one"};
  }
  std::string text = in_quotes(cell) + std::string(kNotInFormat) + definition.format;
  if (numbering_.current_format() > 0) text += ", or in an earlier one";
  if (is_digits(cell) && numbering_.has_periods())
    text += ": write the whole text, with its period";
  return Error{text.append(format_advice_)};
}

}  // namespace ticketd::cli
