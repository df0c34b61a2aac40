#include "services/series/text/views.h"

#include <algorithm>
#include <array>
#include <initializer_list>
#include <string_view>
#include <utility>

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

std::string state_name(State state) { return std::string(word_for(state)); }

Json or_null(const std::string& text) { return text.empty() ? Json() : Json(text); }

std::string number_of(const Document& document) {
  return document.number ? std::to_string(*document.number) : "";
}

Json with_counts(Json json, const Counts& counts) {
  json.add("issued", counts.issued);
  json.add("void", counts.voids);
  json.add("lost", counts.lost);
  return json;
}

Json with_closing(Json json, const std::optional<Stamp>& closed) {
  if (!closed) return json;
  json.add("closed", true);
  json.add("close_time", utc(closed->time_s));
  json.add("close_user", or_null(closed->user));
  return json;
}

std::string state_text(const Summary& summary) {
  return std::string(summary.is_paused || summary.is_paused_by_operator ? ", paused" : "") +
         (summary.closed ? ", closed\n" : "\n");
}

/// Returns text such as ", 12 imported, 1 missing", or an empty string.
std::string imports_text(const Contents& contents) {
  return (contents.imported == 0 ? "" : ", " + std::to_string(contents.imported) + " imported") +
         (contents.gaps == 0 ? "" : ", " + std::to_string(contents.gaps) + " missing");
}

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
  std::string simple(text);
  for (char& letter : simple) {
    if (letter >= 'A' && letter <= 'Z') letter = static_cast<char>(letter - 'A' + 'a');
  }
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
  if (word == "t") return !before.empty() && after.find(':') != std::string_view::npos;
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
    const bool fits =
        end == at
            ? is_numeral(text[at]) || kValueSigns.find(text[at]) != std::string_view::npos
            : is_part_of_value(text.substr(0, at), text.substr(at, end - at), text.substr(end));
    if (!fits) return false;
    at = std::max(end, at + 1);
  }
  return true;
}

bool begins_formula(std::string_view text) {
  const std::size_t first = text.find_first_not_of(" \"");
  return first != std::string_view::npos &&
         kFormulaSigns.find(text[first]) != std::string_view::npos;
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
  if (kFormulaSigns.find(text.front()) != std::string_view::npos) return false;
  // A spreadsheet leaves text alone that ends with a digit and Z, as a time does.
  const bool is_time = text.size() > 1 && text.back() == 'Z' && is_numeral(text[text.size() - 2]);
  return is_time || !looks_like_a_value(text);
}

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

}  // namespace

std::string explanation(const Document& document) {
  if (document.state == State::kVoid) return document.reason;
  if (document.state == State::kBefore) return "all numbers up to this one are from before ticketd";
  if (document.state == State::kLost) return "lost in a recovery";
  if (document.state == State::kGap) return "missing among the imported documents";
  if (document.is_imported) return "imported";
  return document.is_recovered ? std::string(kRecoveredReason) : "";
}

Json json_for(const Document& document) {
  Json json{{"number", or_null(number_of(document))}, {"text", or_null(document.text)},
            {"period", or_null(document.period)},     {"reference", or_null(document.reference)},
            {"time", utc(document.recorded.time_s)},  {"user", or_null(document.recorded.user)},
            {"state", state_name(document.state)}};
  if (document.date.is_set()) json.add("date", document.date.text());
  if (!document.fingerprint.empty()) json.add("fingerprint", document.fingerprint);
  if (document.is_recovered) json.add("recovered", true);
  if (document.is_imported) json.add("imported", true);
  if (document.state != State::kVoid) return json;
  json.add("reason", document.reason);
  json.add("void_time", utc(document.voided.time_s));
  json.add("void_user", or_null(document.voided.user));
  return json;
}

Json json_for(const Period& period) {
  Json json = with_counts({{"period", or_null(period.label)},
                           {"last", std::to_string(period.last)},
                           {"last_text", period.last_text}},
                          period.counts);
  const Contents& contents = period.contents;
  if (contents.imported > 0) json.add("imported", contents.imported);
  if (contents.gaps > 0) json.add("gaps", contents.gaps);
  if (contents.latest_date.is_set()) json.add("latest_date", contents.latest_date.text());
  return with_closing(std::move(json), period.closed);
}

Json json_for(const Summary& summary) {
  const auto& [format, start, max, restart, has_ordered_dates] = summary.definition;
  Json json = with_counts({{"name", summary.name},
                           {"format", format},
                           {"start", std::to_string(start)},
                           {"max", or_null(max == kNumberMax ? "" : std::to_string(max))},
                           {"paused", summary.is_paused || summary.is_paused_by_operator},
                           {"last_text", or_null(summary.last_text)}},
                          summary.counts);
  if (shows_restart(summary.definition)) json.add("restart", std::string(word_for(restart)));
  if (has_ordered_dates) json.add("dates", "ordered");
  if (!summary.earlier.empty()) {
    Json formats = Json::array();
    for (const Definition& earlier : summary.earlier) formats.push_back(earlier.format);
    json.add("earlier_formats", formats);
  }
  return with_closing(std::move(json), summary.closed);
}

Json shown_json(const Outcome& shown) {
  Json json = json_for(shown.series.front());
  Json periods = Json::array();
  for (const Period& period : shown.periods) periods.push_back(json_for(period));
  json.add("periods", periods);
  json.add("next", or_null(shown.more ? shown.periods.back().label : ""));
  return json;
}

std::string line_for(const Document& document) {
  std::string why = explanation(document);
  if (document.is_imported && document.state == State::kVoid) why += " (imported)";
  return document.text + "\t" + state_name(document.state) + "\t" + utc(document.recorded.time_s) +
         "\t" + escaped(document.reference) + (why.empty() ? "" : "\t" + escaped(why)) + "\n";
}

std::string line_for(const Summary& summary) {
  const std::string last = summary.last_text.empty() ? "" : "last " + summary.last_text + ", ";
  return escaped(summary.name) + ": " +
         (last.empty() && summary.counts.is_empty() ? "no number yet"
                                                    : last + text_of(summary.counts)) +
         state_text(summary);
}

std::string definition_line(const Summary& summary) {
  return escaped(summary.name) + ": " + text_of(summary.definition) + state_text(summary);
}

std::string shown_text(const Outcome& shown) {
  std::string text = definition_line(shown.series.front());
  for (const Definition& earlier : shown.series.front().earlier) {
    text += "earlier format " + earlier.format + "\n";
  }
  for (const Period& period : shown.periods) text += line_for(period);
  return text;
}

std::string line_for(const Period& period) {
  return (period.label.empty() ? "" : "period " + period.label + ": ") + "last " +
         period.last_text + ", " + text_of(period.counts) + imports_text(period.contents) +
         (period.closed ? ", closed\n" : "\n");
}

std::string closing_text(const Summary& summary, const Period* period) {
  const Counts& counts = period != nullptr ? period->counts : summary.counts;
  const bool has_label = period != nullptr && !period->label.empty();
  return escaped(summary.name) + (has_label ? " " + period->label : "") +
         " is closed: " + grouped(counts.issued) + " issued, " + grouped(counts.voids) + " void" +
         (counts.lost == 0 ? "" : ", " + grouped(counts.lost) + " lost");
}

std::string without_number(const std::string& reference, const Summary& summary) {
  return in_single_quotes(reference) + " has no number in series " + in_single_quotes(summary.name);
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
  return csv_row({number_of(document), document.text, document.period, state_name(document.state),
                  document.reference, utc(document.recorded.time_s), document.recorded.user,
                  explanation(document), is_void ? utc(document.voided.time_s) : "",
                  document.voided.user},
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
