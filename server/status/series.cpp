#include "server/status/series.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "base/text/format.h"
#include "base/text/json.h"
#include "base/text/times.h"
#include "server/status/units.h"
#include "services/behind_watch.h"
#include "services/series/encoding.h"
#include "services/series/shut_watch.h"
#include "services/series/text/words.h"

namespace ticketd::status {

namespace {

/// Warn if the database will be full within this time.
constexpr std::uint64_t kFullSoonS = 90UL * 86'400;
/// A date beyond this is of no use.
constexpr double kForecastMaxS = 100.0 * 365 * 86'400;
/// Requests are refused once less than this part of --db-size is free.
constexpr std::uint64_t kSpareDivisor = 10;
/// Pages are at least half full. What a member uses beyond that belongs to other services.
constexpr double kUsedPerEstimatedMax = 2;

series::Totals series_totals(const net::StatusReply& node) {
  return series::decode_record<series::Totals>(node.status_of(series::kServiceNumber))
      .value_or(series::Totals{});
}

std::vector<std::string> series_behind(const net::StatusReply& node) {
  return services::BehindWatch::decode_names(
      node.status_of(services::BehindWatch::kSeriesStatusNumber));
}

std::vector<std::string> series_shut(const net::StatusReply& node) {
  return services::BehindWatch::decode_names(node.status_of(series::ShutWatch::kStatusNumber));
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

/// Returns the growth of Totals::bytes per second: in the last one or two days, or in the day
/// before if that is less. So a burst, such as an import, does not count.
double steady_rate(const series::Totals& totals, std::uint64_t now_s) {
  const auto between = [](const series::Sample& from, const series::Sample& to) {
    return to.time_s <= from.time_s || to.bytes <= from.bytes
               ? 0
               : static_cast<double>(to.bytes - from.bytes) /
                     static_cast<double>(to.time_s - from.time_s);
  };
  if (totals.oldest.time_s == 0) return 0;
  return std::min(between(totals.oldest, totals.older),
                  between(totals.older, {now_s, totals.bytes}));
}

/// Returns the member that runs out of space first, if the series keep growing steadily.
std::optional<Forecast> forecast(const net::StatusReply& node, std::uint64_t now_s) {
  const series::Totals totals = series_totals(node);
  const double bytes_per_second = steady_rate(totals, now_s);
  if (bytes_per_second <= 0) return std::nullopt;
  std::pair fullest(room_for_series(node, totals), node.self.node);
  for (const net::MemberView& view : node.members) {
    if (!view.status) continue;
    fullest = std::min(fullest, {room_for_series(*view.status, totals), view.member.id.node});
  }
  const double left_s = fullest.first / bytes_per_second;
  if (left_s > kForecastMaxS) return std::nullopt;
  return Forecast{fullest.second, now_s + static_cast<std::uint64_t>(left_s)};
}

Json series_json(const net::StatusReply& node) {
  const series::Totals totals = series_totals(node);
  const std::optional<Forecast> first = forecast(node, node.time_s);
  Json json{{"declared", totals.series},
            {"paused", totals.paused_series},
            {"issued", totals.counts.issued},
            {"void", totals.counts.voids},
            {"lost", totals.counts.lost},
            {"full_at", first ? Json(utc(first->full_s)) : Json()},
            {"nearly_full", totals.nearly_full_series},
            {"behind", Json::array(series_behind(node))}};
  if (const auto shut = series_shut(node); !shut.empty()) json.add("shut", Json::array(shut));
  return json;
}

std::string series_summary(const net::StatusReply& node) {
  const series::Totals totals = series_totals(node);
  if (totals.series == 0) return "";
  const std::string paused = pause_note(node);
  return formatted("{} declared, {}{}", number(totals.series), text_of(totals.counts),
                   paused.empty() ? "" : "; " + paused);
}

}  // namespace

ServicePart series_part() { return {"series", series_json, series_summary}; }

bool are_all_paused(const net::StatusReply& node) {
  const series::Totals totals = series_totals(node);
  return totals.series > 0 && totals.paused_series == totals.series;
}

std::string pause_note(const net::StatusReply& node) {
  const series::Totals totals = series_totals(node);
  const std::uint64_t paused = totals.paused_series;
  if (paused == totals.series_paused_by_operator) return operator_pause_note(node);
  return formatted(
      "{}{} paused since a recovery, a restore or a `keep`: run `ticketd series resume NAME FILE`, "
      "or `ticketd series resume --all FILE`",
      number(paused), paused == 1 ? " series is" : " series are");
}

std::string operator_pause_note(const net::StatusReply& node) {
  const std::uint64_t paused = series_totals(node).series_paused_by_operator;
  if (paused == 0) return "";
  return formatted("{}{} paused by an operator: to end that, run `ticketd series resume NAME`",
                   number(paused), paused == 1 ? " series is" : " series are");
}

std::string behind_note(const net::StatusReply& node) {
  const std::vector<std::string> names = series_behind(node);
  if (names.empty()) return "";
  return formatted(
      "in the last hour, an application had a number that series {} had not reached: see "
      "\"The register is behind\" in docs/invoices/register.md",
      series::some_names({names.begin(), names.end()}));
}

std::string shut_note(const net::StatusReply& node) {
  const std::vector<std::string> names = series_shut(node);
  if (names.empty()) return "";
  return formatted(
      "series {} may refuse takes in the current or a coming period, because a later one was "
      "continued or imported: see \"Shut periods\" in docs/invoices/moving-in.md",
      series::some_names({names.begin(), names.end()}));
}

std::string range_note(const net::StatusReply& node) {
  const std::uint64_t full = series_totals(node).nearly_full_series;
  if (full == 0) return "";
  return formatted(
      "{}{} used nine tenths of the numbers of a period: see `ticketd series list --nearly-full`",
      number(full), full == 1 ? " series has" : " series have");
}

/// A cluster without series gets no note, although every recovery pauses them.
std::string open_pause_note(const net::StatusReply& node) {
  const series::Totals totals = series_totals(node);
  if (!totals.is_paused || totals.series == 0 || totals.paused_series > 0) return "";
  return "new series would be paused since a recovery, a restore or a `keep`: run `ticketd series "
         "resume --all`";
}

std::string growth_note(const net::StatusReply& node, std::uint64_t now_s) {
  const std::optional<Forecast> first = forecast(node, now_s);
  if (!first || first->full_s > now_s + kFullSoonS) return "";
  const std::string time = utc(first->full_s);
  return formatted(
      "at the current rate, series fill the database of node {} on {}: raise --db-size, and check "
      "that the disk has room",
      number(first->node), time.substr(0, time.find('T')));
}

}  // namespace ticketd::status
