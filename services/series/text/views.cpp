#include "services/series/text/views.h"

#include <utility>

#include "base/text/escaped.h"
#include "base/text/format.h"
#include "base/text/times.h"
#include "services/series/text/register_csv.h"
#include "services/series/text/words.h"

namespace ticketd::series {

namespace {

std::string state_name(State state) { return std::string(word_for(state)); }

Json or_null(const std::string& text) { return text.empty() ? Json() : Json(text); }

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
         (summary.closed                  ? ", closed"
          : summary.closed_until.is_set() ? ", closed until " + summary.closed_until.text()
                                          : "") +
         "\n";
}

/// Returns text such as ", 12 imported, 1 missing", or an empty string.
std::string imports_text(const Contents& contents) {
  return (contents.imported == 0 ? "" : formatted(", {} imported", contents.imported)) +
         (contents.gaps == 0 ? "" : formatted(", {} missing", contents.gaps));
}

}  // namespace

Json json_for(const Document& document) {
  Json json{{"number", or_null(document.number ? std::to_string(*document.number) : "")},
            {"text", or_null(document.text)},
            {"period", or_null(document.period)},
            {"reference", or_null(document.reference)},
            {"time", utc(document.recorded.time_s)},
            {"user", or_null(document.recorded.user)},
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
  if (summary.closed_until.is_set()) json.add("closed_until", summary.closed_until.text());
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
  const std::string last =
      summary.last_text.empty() ? "" : formatted("last {}, ", summary.last_text);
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
    text += formatted("earlier format {}\n", earlier.format);
  }
  for (const Period& period : shown.periods) text += line_for(period);
  return text;
}

std::string line_for(const Period& period) {
  return formatted("{}last {}, {}{}{}",
                   period.label.empty() ? "" : formatted("period {}: ", period.label),
                   period.last_text, text_of(period.counts), imports_text(period.contents),
                   period.closed ? ", closed\n" : "\n");
}

std::string closing_text(const Summary& summary, const Period* period) {
  const Counts& counts = period != nullptr ? period->counts : summary.counts;
  const bool has_label = period != nullptr && !period->label.empty();
  return formatted("{}{} is closed: {} issued, {} void{}", escaped(summary.name),
                   has_label ? " " + period->label : "", grouped(counts.issued),
                   grouped(counts.voids),
                   counts.lost == 0 ? "" : formatted(", {} lost", grouped(counts.lost)));
}

std::string without_number(const std::string& reference, const Summary& summary) {
  return formatted("{} has no number in series {}", in_single_quotes(reference),
                   in_single_quotes(summary.name));
}

}  // namespace ticketd::series
