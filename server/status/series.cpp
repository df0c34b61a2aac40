#include "server/status/series.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/json.h"
#include "base/times.h"
#include "server/status/units.h"
#include "services/series/encoding.h"
#include "services/series/words.h"

namespace ticketd::status {

namespace {

/// Warn if the database will be full within this time.
constexpr std::uint64_t kFullSoonS = 90UL * 86'400;
/// A date beyond this is of no use.
constexpr double kForecastMaxS = 100.0 * 365 * 86'400;
/// The rate is the average over at least this time, so that a short burst does not dominate it.
constexpr std::uint64_t kRateSpanMinS = 3'600;
/// Requests are refused once less than this part of --db-size is free.
constexpr std::uint64_t kSpareDivisor = 10;
/// Pages are at least half full. What a member uses beyond that belongs to other services.
constexpr double kUsedPerEstimatedMax = 2;

series::Totals series_totals(const net::StatusReply& node) {
  return series::decode_record<series::Totals>(node.status_of(series::kServiceNumber))
      .value_or(series::Totals{});
}

/// Returns how many bytes of Totals::bytes still fit into a member's database. That estimate is the
/// same on all members, and assumes well filled pages. So compare it with what the member uses.
double room_for_series(const auto& space, const series::Totals& totals) {
  const std::uint64_t room =
      space.free_bytes - std::min(space.free_bytes, space.map_bytes / kSpareDivisor);
  const double used_per_estimated =
      static_cast<double>(space.used_bytes) / static_cast<double>(totals.bytes);
  return static_cast<double>(room) / std::clamp(used_per_estimated, 1.0, kUsedPerEstimatedMax);
}

struct Forecast {
  raft::NodeId node;
  std::uint64_t full_s = 0;
};

/// Returns the member that runs out of space first, if the series keep growing as in the last one
/// or two days.
std::optional<Forecast> forecast(const net::StatusReply& node, std::uint64_t now_s) {
  const series::Totals totals = series_totals(node);
  if (totals.bytes <= totals.older.bytes) return std::nullopt;
  std::pair fullest(room_for_series(node, totals), node.self.node);
  for (const net::MemberView& view : node.members) {
    if (!view.status || view.status->map_bytes == 0) continue;
    fullest = std::min(fullest, {room_for_series(*view.status, totals), view.member.id.node});
  }
  const std::uint64_t span_s =
      std::max(now_s - std::min(now_s, totals.older.time_s), kRateSpanMinS);
  const double left_s = fullest.first * static_cast<double>(span_s) /
                        static_cast<double>(totals.bytes - totals.older.bytes);
  if (left_s > kForecastMaxS) return std::nullopt;
  return Forecast{fullest.second, now_s + static_cast<std::uint64_t>(left_s)};
}

Json series_json(const net::StatusReply& node) {
  const series::Totals totals = series_totals(node);
  const std::optional<Forecast> first = forecast(node, now_s());
  return {{"declared", totals.series},
          {"paused", totals.paused_series},
          {"issued", totals.counts.issued},
          {"void", totals.counts.voids},
          {"lost", totals.counts.lost},
          {"full_at", first ? Json(utc(first->full_s)) : Json()},
          {"nearly_full", totals.nearly_full_series}};
}

std::string series_summary(const net::StatusReply& node) {
  const series::Totals totals = series_totals(node);
  if (totals.series == 0) return "";
  std::string text = number(totals.series) + " declared, " + text_of(totals.counts);
  for (const std::string& note :
       {pause_note(node), open_pause_note(node), range_note(node), growth_note(node, now_s())}) {
    if (!note.empty()) text += "; " + note;
  }
  return text;
}

Html text_cell(const char* label, std::string_view text) {
  return Html() << "<td data-is=\"" << std::string_view(label) << "\"><bdi>" << visible(text)
                << "</bdi></td>";
}

Html series_row(const series::Summary& summary) {
  Html out;
  out << "<tr><th scope=\"row\"><bdi>" << visible(summary.name) << "</bdi>";
  if (summary.is_paused || summary.is_paused_by_operator) out << " <mark>paused</mark>";
  if (summary.closed) out << " <span class=\"soft\">closed</span>";
  out << "</th>" << text_cell("Format", summary.definition.format)
      << text_cell("Last number", summary.last_text.empty() ? "none yet" : summary.last_text)
      << "<td class=\"n\" data-is=\"Issued\">" << summary.counts.issued
      << "</td><td class=\"n\" data-is=\"Void\">" << summary.counts.voids
      << "</td><td class=\"n\" data-is=\"Lost\">" << summary.counts.lost << "</td></tr>";
  return out;
}

std::string state_text(const series::Document& document) {
  if (document.state == series::State::kVoid) return "void: " + document.reason;
  if (document.state == series::State::kLost) return "lost in a recovery";
  if (document.state == series::State::kGap) return "missing among the imported documents";
  if (document.is_imported) return "imported";
  return document.state == series::State::kBefore ? "this and all lower ones: before ticketd"
                                                  : "issued";
}

Html found_documents(const SeriesView& view) {
  Html out;
  if (view.search.empty()) return out;
  if (view.found.empty()) {
    return out << "<p role=\"status\">No document has this reference or number.</p>";
  }
  out << "<table class=\"members\" id=\"found\"><thead><tr><th scope=\"col\">Number</th>"
         "<th scope=\"col\">Series</th><th scope=\"col\">Reference</th><th scope=\"col\">State</th>"
         "<th scope=\"col\">Since</th><th scope=\"col\">User</th></tr></thead><tbody>";
  for (const auto& [name, document] : view.found) {
    const bool is_void = document.state == series::State::kVoid;
    const series::Stamp& stamp = is_void ? document.voided : document.recorded;
    out << "<tr><th scope=\"row\"><bdi>" << visible(document.number ? document.text : "none")
        << "</bdi></th>" << text_cell("Series", name) << text_cell("Reference", document.reference)
        << text_cell("State", state_text(document)) << text_cell("Since", utc(stamp.time_s))
        << text_cell("User", stamp.user.empty() ? "-" : stamp.user) << "</tr>";
  }
  return out << "</tbody></table>";
}

Html document_form(const SeriesView& view) {
  Html out;
  out << "<form role=\"search\" aria-label=\"Documents\"><label for=\"document\">Reference or "
         "number</label><input id=\"document\" name=\"document\" type=\"search\" maxlength=\"255\" "
         "value=\""
      << view.search << "\">";
  if (view.more || !view.prefix.empty()) {
    out << "<label for=\"in\">in series that start with</label><input id=\"in\" name=\"series\" "
           "type=\"search\" maxlength=\"255\" value=\""
        << view.prefix << "\">";
  }
  return out << "<button>Find</button></form>";
}

}  // namespace

ServicePart series_part() { return {"series", series_json, series_summary}; }

std::string pause_note(const net::StatusReply& node) {
  const series::Totals totals = series_totals(node);
  const std::uint64_t paused = totals.paused_series;
  if (paused == 0) return "";
  return number(paused) + (paused == 1 ? " series is" : " series are") +
         (paused == totals.series_paused_by_operator
              ? " paused by an operator: to end that, run `ticketd series resume NAME`"
              : " paused since a recovery or a restore: run `ticketd series resume NAME FILE`");
}

std::string range_note(const net::StatusReply& node) {
  const std::uint64_t full = series_totals(node).nearly_full_series;
  if (full == 0) return "";
  return number(full) + (full == 1 ? " series has" : " series have") +
         " used nine tenths of the numbers of a period: see `ticketd series list --nearly-full`";
}

/// A cluster without series gets no note, although every recovery pauses them.
std::string open_pause_note(const net::StatusReply& node) {
  const series::Totals totals = series_totals(node);
  if (!totals.is_paused || totals.series == 0 || totals.paused_series > 0) return "";
  return "new series would be paused since a recovery or a restore: run `ticketd series resume "
         "--all`";
}

std::string growth_note(const net::StatusReply& node, std::uint64_t now_s) {
  const std::optional<Forecast> first = forecast(node, now_s);
  if (!first || first->full_s > now_s + kFullSoonS) return "";
  const std::string time = utc(first->full_s);
  return "at the current rate, series fill the database of node " + number(first->node) + " on " +
         time.substr(0, time.find('T')) + ": raise --db-size, and check that the disk has room";
}

/// The form is not live, so that an update keeps what the user is typing. Without a series there is
/// only an empty element, which the page's script can replace.
Html series_section(const SeriesView& view) {
  Html out;
  if (view.series.empty() && view.prefix.empty() && !view.more) {
    return out << "<div id=\"series\" data-live></div>";
  }
  out << "<section id=\"series\"><h2>Series</h2><div id=\"series-rows\" data-live>"
         "<table class=\"members\"><thead><tr><th scope=\"col\">Series</th>"
         "<th scope=\"col\">Format</th><th scope=\"col\">Last number</th>"
         "<th scope=\"col\" class=\"n\">Issued</th><th scope=\"col\" class=\"n\">Void</th>"
         "<th scope=\"col\" class=\"n\">Lost</th></tr></thead><tbody>";
  for (const series::Summary& summary : view.series) out << series_row(summary);
  out << "</tbody></table>";
  if (view.more) out << "<p class=\"soft\">There are more series. Only these are searched.</p>";
  return out << "</div>" << document_form(view) << "<div id=\"documents\" data-live>"
             << found_documents(view) << "</div></section>";
}

}  // namespace ticketd::status
