#include "services/series/text/register_csv.h"

#include <algorithm>
#include <array>
#include <initializer_list>
#include <string_view>
#include <utility>

#include "base/text/ascii.h"
#include "base/text/escaped.h"
#include "base/text/times.h"
#include "services/series/text/words.h"

namespace ticketd::series {
namespace {

/// A cell that begins with one of these is a formula.
constexpr std::string_view kFormulaSigns = "=+-@";
/// The signs and words that spreadsheets accept in a value, as simplified() writes them.
constexpr std::string_view kValueSigns = " .,:/+-%$()";
constexpr std::string_view kTruthValues = " true false wahr falsch ";
constexpr std::string_view kAfterDigits = " e am pm vorm nachm ";
constexpr std::string_view kMonthNames =
    " jan feb mar apr may jun jul aug sep sept oct nov dec january february march april june july"
    " august september october november december"
    " mrz mai okt dez januar janner februar marz juni juli oktober dezember ";
constexpr std::string_view kWeekdayNames =
    " mon tue wed thu fri sat sun monday tuesday wednesday thursday friday saturday sunday"
    " mo di mi do fr sa so montag dienstag mittwoch donnerstag freitag samstag sonntag ";

/// Returns true if `word` is in `list`, whose words have a space on both sides.
bool is_listed(std::string_view word, std::string_view list) {
  for (std::size_t at = list.find(word); at != std::string_view::npos;
       at = list.find(word, at + 1)) {
    if (list[at - 1] == ' ' && list[at + word.size()] == ' ') return true;
  }
  return false;
}

/// Returns the text in lower case, with ASCII in place of the other characters that a date or an
/// amount may have.
std::string simplified(std::string_view text) {
  constexpr std::array<std::pair<std::string_view, std::string_view>, 6> kReplacements{
      {{"ä", "a"}, {"Ä", "a"}, {"€", "$"}, {"£", "$"}, {"\u00a0", " "}, {"\u202f", " "}}};
  std::string simple = in_lower_case(text);
  if (std::ranges::all_of(text, [](unsigned char byte) { return byte < 0x80; })) return simple;
  for (const auto& [from, to] : kReplacements) {
    for (std::size_t at = simple.find(from); at != std::string::npos; at = simple.find(from, at)) {
      simple.replace(at, from.size(), to);
    }
  }
  return simple;
}

constexpr auto is_numeral = [](char character) { return character >= '0' && character <= '9'; };
bool is_small_letter(char character) { return character >= 'a' && character <= 'z'; }

/// Returns true if `word` can be a part of a date, a time or a number at this place.
bool is_part_of_value(std::string_view before, std::string_view word, std::string_view after) {
  if (word == "t") return !before.empty() && after.contains(':');
  if (is_listed(word, kAfterDigits)) return std::ranges::any_of(before, is_numeral);
  // SO-2026-17 and SO4711 are not dates, although they begin with a German weekday.
  if (is_listed(word, kWeekdayNames)) {
    return !before.empty() || !(after.starts_with('-') || std::ranges::all_of(after, is_numeral));
  }
  return is_listed(word, kMonthNames);
}

/// Returns true if an English or a German spreadsheet may show something else, as for 007, 2026-03,
/// 1e5, 5. Mai, 3 PM, WAHR or 20 digits. In doubt it returns true, because a mark loses nothing.
bool looks_like_a_value(std::string_view given) {
  constexpr std::size_t kExactDigitsMax = 15;
  if (std::ranges::all_of(given, is_numeral)) {
    return given.size() > kExactDigitsMax || (given.size() > 1 && given.front() == '0');
  }
  // No date has four dashes, but a UUID does.
  if (std::ranges::count(given, '-') >= 4) return false;
  const std::string simple = simplified(given);
  const std::string_view text = simple;
  if (std::ranges::none_of(text, is_numeral)) {
    const std::size_t first = text.find_first_not_of(' ');
    return first != std::string_view::npos &&
           is_listed(text.substr(first, text.find_last_not_of(' ') + 1 - first), kTruthValues);
  }
  for (std::size_t at = 0; at < text.size();) {
    std::size_t end = at;
    while (end < text.size() && is_small_letter(text[end])) ++end;
    const bool fits = end == at ? is_numeral(text[at]) || kValueSigns.contains(text[at])
                                : is_part_of_value(text.substr(0, at), text.substr(at, end - at),
                                                   text.substr(end));
    if (!fits) return false;
    at = std::max(end, at + 1);
  }
  return true;
}

bool begins_formula(std::string_view text) {
  const std::size_t first = text.find_first_not_of(" \"");
  return first != std::string_view::npos && kFormulaSigns.contains(text[first]);
}

std::string csv_cell(std::string_view given, char separator) {
  const std::string text = escaped(given);
  const bool is_marked = begins_formula(text) || looks_like_a_value(text) || text.starts_with('\'');
  std::string cell = is_marked ? "'" : "";
  for (std::size_t at = 0; at < text.size(); ++at) {
    // A spreadsheet that expects the other separator ignores our quotes, and begins a cell here.
    const bool splits = text[at] != separator && (text[at] == ',' || text[at] == ';');
    if (splits && begins_formula(std::string_view(text).substr(at + 1))) {
      cell += text[at] == ',' ? "\\x2c" : "\\x3b";
    } else {
      cell.append(text[at] == '"' ? 2 : 1, text[at]);
    }
  }
  return cell.find_first_of("\",; ") == std::string::npos ? cell : '"' + cell + '"';
}

/// The bytes that are never escaped or quoted.
constexpr std::array<bool, 256> kPlainBytes = [] {
  std::array<bool, 256> plain{};
  for (std::size_t byte = '!'; byte <= '~'; ++byte) plain[byte] = true;
  for (const char sign : {'"', '\'', ',', ';', '\\'})
    plain[static_cast<unsigned char>(sign)] = false;
  return plain;
}();

/// Returns true if csv_cell() would return `text` as it is. Much faster than that function.
bool is_plain_cell(std::string_view text) {
  if (text.empty()) return true;
  if (!std::ranges::all_of(text, [](unsigned char byte) { return kPlainBytes[byte]; }))
    return false;
  if (kFormulaSigns.contains(text.front())) return false;
  // A spreadsheet leaves text alone that ends with a digit and Z, as a time does.
  const bool is_time = text.size() > 1 && text.back() == 'Z' && is_numeral(text[text.size() - 2]);
  return is_time || !looks_like_a_value(text);
}

}  // namespace

std::string csv_row(std::initializer_list<std::string_view> cells, char separator) {
  constexpr std::size_t kUsualRowBytes = 200;
  std::string row;
  row.reserve(kUsualRowBytes);
  for (const std::string_view cell : cells) {
    is_plain_cell(cell) ? row += cell : row += csv_cell(cell, separator);
    row += separator;
  }
  row.pop_back();
  return row;
}

std::string explanation(const Document& document) {
  if (document.state == State::kVoid) return document.reason;
  if (document.state == State::kBefore) return "all numbers up to this one are from before ticketd";
  if (document.state == State::kLost) return "lost in a recovery";
  if (document.state == State::kGap) return "missing among the imported documents";
  if (document.is_imported) return "imported";
  return document.is_recovered ? std::string(kRecoveredReason) : "";
}

RegisterCsv::RegisterCsv(std::span<const Period> periods, char separator) : separator_(separator) {
  for (const Period& period : periods) {
    has_details_ = has_details_ || period.contents.has_details();
    has_imports_ = has_imports_ || period.contents.imported > 0;
  }
}

bool RegisterCsv::has_columns_for(std::span<const Period> periods) const {
  const RegisterCsv needed(periods);
  return (has_details_ || !needed.has_details_) && (has_imports_ || !needed.has_imports_);
}

std::string RegisterCsv::header() const {
  return "\ufeff" +
         csv_row({"number", "text", "period", "state", "reference", "time", "user", "reason",
                  "void_time", "void_user"},
                 separator_) +
         end_of_row("date", "fingerprint", "imported");
}

std::string RegisterCsv::row(const Document& document) const {
  const bool is_void = document.state == State::kVoid;
  return csv_row({document.number ? std::to_string(*document.number) : "", document.text,
                  document.period, word_for(document.state), document.reference,
                  utc(document.recorded.time_s), document.recorded.user, explanation(document),
                  is_void ? utc(document.voided.time_s) : "", document.voided.user},
                 separator_) +
         end_of_row(document.date.is_set() ? document.date.text() : "", document.fingerprint,
                    document.is_imported ? "yes" : "");
}

/// The date has no mark, because a spreadsheet should take it for a date.
std::string RegisterCsv::end_of_row(const std::string& date, std::string_view fingerprint,
                                    std::string_view imported) const {
  std::string end;
  if (has_details_) end = separator_ + date + separator_ + csv_row({fingerprint}, separator_);
  if (has_imports_) (end += separator_) += imported;
  return end + "\r\n";
}

}  // namespace ticketd::series
