#include "http/routes/series_formats.h"

#include <algorithm>
#include <initializer_list>
#include <nlohmann/json.hpp>
#include <string_view>

#include "base/check.h"
#include "base/escaped.h"
#include "base/times.h"
#include "net/access/file.h"
#include "services/series/words.h"

namespace ticketd::http {

namespace {

using nlohmann::ordered_json;
using series::Document;
using series::State;

/// A cell that begins with one of these is a formula.
constexpr std::string_view kFormulaSigns = "=+-@";

std::string state_name(State state) {
  switch (state) {
    case State::kIssued:
      return "issued";
    case State::kVoid:
      return "void";
    case State::kLost:
      return "lost";
    case State::kBefore:
      return "before";
  }
  UNREACHABLE("unknown state");
}

/// Returns what an auditor must know about the number. May be empty.
std::string explanation(const Document& document) {
  if (document.state == State::kVoid) return document.reason;
  if (document.state == State::kBefore) return "all numbers up to this one are from before ticketd";
  if (document.state == State::kLost) return "lost in a recovery";
  return document.is_recovered ? "added after a recovery" : "";
}

ordered_json or_null(const std::string& text) {
  return text.empty() ? ordered_json() : ordered_json(text);
}

std::string number_of(const Document& document) {
  return document.number ? std::to_string(*document.number) : "";
}

ordered_json with_counts(ordered_json json, const series::Counts& counts) {
  json["issued"] = counts.issued;
  json["void"] = counts.voids;
  json["lost"] = counts.lost;
  return json;
}

/// Returns true if a spreadsheet would show something else, as for 007, 2026-03, 1e5 or 20 digits.
bool looks_like_a_value(std::string_view text) {
  constexpr std::size_t kExactDigitsMax = 15;
  constexpr std::string_view kDigits = "0123456789";
  if (text.find_first_not_of(kDigits) == std::string_view::npos) {
    return text.size() > kExactDigitsMax || (text.size() > 1 && text.front() == '0');
  }
  // No date has four dashes, but a UUID does.
  return text.find_first_of(kDigits) != std::string_view::npos && text.front() != 'e' &&
         text.front() != 'E' && std::ranges::count(text, '-') < 4 &&
         text.find_first_not_of("0123456789 .,:/+-eE%$()") == std::string_view::npos;
}

/// Returns true for TRUE, FALSE, and text such as DEC-12, which would become a date.
bool is_truth_or_date(std::string_view text) {
  if (text.size() < 4 || text.size() > 10) return false;
  const std::string small = access::to_lower_case(text);
  const std::string_view months = " jan feb mar apr may jun jul aug sep oct nov dec ";
  return small == "true" || small == "false" ||
         (months.find(' ' + small.substr(0, 3) + ' ') != std::string_view::npos &&
          small.find_first_not_of("0123456789 -/.", 3) == std::string::npos);
}

bool begins_formula(std::string_view text) {
  const std::size_t first = text.find_first_not_of(" \"");
  return first != std::string_view::npos &&
         kFormulaSigns.find(text[first]) != std::string_view::npos;
}

std::string csv_cell(std::string_view given, char separator) {
  const std::string text = escaped(given);
  const bool is_marked = begins_formula(text) || looks_like_a_value(text) ||
                         is_truth_or_date(text) || text.starts_with('\'');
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

std::string csv_row(std::initializer_list<std::string_view> cells, char separator) {
  std::string row;
  for (const std::string_view cell : cells) row += csv_cell(cell, separator) + separator;
  row.pop_back();
  return row + "\r\n";
}

}  // namespace

ordered_json json_for(const Document& document) {
  ordered_json json{
      {"number", or_null(number_of(document))}, {"text", or_null(document.text)},
      {"period", or_null(document.period)},     {"reference", or_null(document.reference)},
      {"time", utc(document.recorded.time_s)},  {"user", or_null(document.recorded.user)},
      {"state", state_name(document.state)}};
  if (document.is_recovered) json["recovered"] = true;
  if (document.state != State::kVoid) return json;
  json["reason"] = document.reason;
  json["void_time"] = utc(document.voided.time_s);
  json["void_user"] = or_null(document.voided.user);
  return json;
}

ordered_json json_for(const series::Period& period) {
  return with_counts({{"period", or_null(period.label)},
                      {"last", std::to_string(period.last)},
                      {"last_text", period.last_text}},
                     period.counts);
}

ordered_json json_for(const series::Summary& summary) {
  const auto& [format, start, max] = summary.definition;
  return with_counts({{"name", summary.name},
                      {"format", format},
                      {"start", std::to_string(start)},
                      {"max", or_null(max == series::kNumberMax ? "" : std::to_string(max))},
                      {"paused", summary.is_paused},
                      {"last_text", or_null(summary.last_text)}},
                     summary.counts);
}

ordered_json shown_json(const series::Outcome& shown) {
  ordered_json json = json_for(shown.series.front());
  json["periods"] = ordered_json::array();
  for (const series::Period& period : shown.periods) json["periods"].push_back(json_for(period));
  json["next"] = or_null(shown.more ? shown.periods.back().label : "");
  return json;
}

std::string dumped(const ordered_json& json) {
  return json.dump(-1, ' ', false, ordered_json::error_handler_t::replace);
}

std::string line_for(const Document& document) {
  const std::string why = explanation(document);
  return document.text + "\t" + state_name(document.state) + "\t" + utc(document.recorded.time_s) +
         "\t" + escaped(document.reference) + (why.empty() ? "" : "\t" + escaped(why)) + "\n";
}

std::string line_for(const series::Summary& summary) {
  return escaped(summary.name) + ": " +
         (summary.last_text.empty()
              ? "no number yet"
              : "last " + summary.last_text + ", " + text_of(summary.counts)) +
         (summary.is_paused ? ", paused\n" : "\n");
}

std::string definition_line(const series::Summary& summary) {
  return escaped(summary.name) + ": " + text_of(summary.definition) +
         (summary.is_paused ? ", paused\n" : "\n");
}

std::string shown_text(const series::Outcome& shown) {
  std::string text = definition_line(shown.series.front());
  for (const series::Period& period : shown.periods) {
    text += (period.label.empty() ? "" : "period " + period.label + ": ") + "last " +
            period.last_text + ", " + text_of(period.counts) + "\n";
  }
  return text;
}

std::string without_number(const std::string& reference, const series::Summary& summary) {
  return series::in_single_quotes(reference) + " has no number in series " +
         series::in_single_quotes(summary.name);
}

std::string RegisterCsv::header() const {
  return "\ufeff" + csv_row({"number", "text", "period", "state", "reference", "time", "user",
                             "reason", "void_time", "void_user"},
                            separator);
}

std::string RegisterCsv::row(const Document& document) const {
  const bool is_void = document.state == State::kVoid;
  return csv_row(
      {number_of(document), document.text, document.period, state_name(document.state),
       document.reference, utc(document.recorded.time_s), document.recorded.user,
       explanation(document), is_void ? utc(document.voided.time_s) : "", document.voided.user},
      separator);
}

}  // namespace ticketd::http
