#include "server/status/timestamps.h"

#include <cstdint>
#include <optional>

#include "base/text/format.h"
#include "base/text/times.h"
#include "server/status/units.h"
#include "services/timestamp/timestamps.h"

namespace ticketd::status {

namespace {

/// Warn if timestamps are further ahead. The alerts in contrib/prometheus use the same limit.
constexpr std::uint64_t kTimestampsAheadMaxS = 60;

std::optional<timestamp::Report> timestamps_of(const net::StatusReply& node) {
  return timestamp::Report::decode(node.status_of(timestamp::kServiceNumber));
}

Json timestamps_json(const net::StatusReply& node) {
  const auto report = timestamps_of(node);
  if (!report) return {};
  return {{"bound", number(report->bound)}, {"ahead_s", report->ahead_s}};
}

std::string timestamps_summary(const net::StatusReply& node) {
  const auto report = timestamps_of(node);
  if (!report) return "";
  return formatted(
      "reserved up to {} ({}){}", number(report->bound), utc(report->bound / 1'000'000),
      report->ahead_s == 0 ? "" : ", " + span(report->ahead_s) + " ahead of the clock");
}

/// Without timestamps, returns an empty placeholder that the page's script can replace later.
Html timestamps_html(const net::StatusReply& node, const Viewer& /*viewer*/) {
  Html out;
  out << "<div id=\"timestamps\" data-live>";
  if (const std::string summary = timestamps_summary(node); !summary.empty()) {
    out << "<section><h2>Timestamps</h2><p>The cluster has " << summary << ".</p></section>";
  }
  out << "</div>";
  return out;
}

}  // namespace

ServicePart timestamps_part() {
  return {"timestamps", timestamps_json, timestamps_summary, nullptr, timestamps_html};
}

std::string timestamps_note(const net::StatusReply& node) {
  const auto report = timestamps_of(node);
  if (!report || report->ahead_s <= kTimestampsAheadMaxS) return "";
  return formatted(
      "timestamps are {} ahead of the clock, and could repeat if all data is lost: check the "
      "clocks. If they are right, wait until the time has caught up",
      span(report->ahead_s));
}

}  // namespace ticketd::status
