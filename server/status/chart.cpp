#include "server/status/chart.h"

#include <algorithm>
#include <cmath>
#include <optional>
#include <string>

#include "base/text/format.h"
#include "base/text/times.h"
#include "server/status/units.h"

namespace ticketd::status {

namespace {

/// Height of the chart in SVG units. Each time interval is 1 unit wide.
constexpr double kHeight = 100;
/// Range of the logarithmic latency scale.
constexpr double kLatencyMinUs = 100;
constexpr double kLatencyMaxUs = 1'000'000;

/// Values from 0 (bottom) to 1 (top). nullopt is a gap in the line.
using Heights = std::vector<std::optional<double>>;

bool is_gap(const metrics::Traffic& step) { return step.seconds == 0 || step.outage > 0; }

std::string coordinate(double value) {
  std::string text = std::to_string(std::lround(10 * value));
  if (text.size() < 2) text.insert(0, "0");
  text.insert(text.size() - 1, ".");
  return text.ends_with(".0") ? text.substr(0, text.size() - 2) : text;
}

/// Returns an SVG path that connects the values. The line is interrupted at each gap.
std::string path(const Heights& heights) {
  std::string text;
  std::optional<std::string> before;
  for (std::size_t i = 0; i < heights.size(); ++i) {
    if (!heights[i]) {
      before.reset();
      continue;
    }
    const std::string y = coordinate(kHeight * (1 - *heights[i]));
    if (!before) {
      text += formatted("M{} {}", i, y);
    } else if (y != *before) {
      text += "V" + y;
    }
    // Draw a single line for consecutive steps with the same value.
    const bool goes_on = i + 1 < heights.size() && heights[i + 1] == heights[i];
    if (!goes_on) text += "H" + std::to_string(i + 1);
    before = y;
  }
  return text;
}

/// Returns an SVG path that covers the full height of the chart at each step with an outage.
std::string outages(const std::vector<metrics::Traffic>& steps) {
  std::string text;
  for (std::size_t i = 0; i < steps.size(); ++i) {
    if (steps[i].outage > 0) text += formatted("M{} 0h1v100h-1z", i);
  }
  return text;
}

/// Returns the smallest of 2, 4, 6, 10, 20, 50, 100... that is at least `value`. All are even, so
/// that the middle of an axis is a whole number.
double round_scale(double value) {
  if (value <= 6) return std::max(2.0, 2 * std::ceil(value / 2));
  double power = 10;
  while (true) {
    for (const double factor : {1, 2, 5}) {
      if (factor * power >= value) return factor * power;
    }
    power *= 10;
  }
}

struct Chart {
  std::string title;
  std::string now;
  /// Labels of the vertical axis, at its top, middle and bottom.
  std::string top, middle, bottom;
  std::string summary;
  /// Labels of the horizontal axis.
  std::string left = "15 min ago", right = "now";
};

/// `outages` is an SVG path.
Html drawn(const Chart& chart, const Heights& heights, const std::string& outages) {
  Html out;
  out << "<figure><figcaption><b>" << chart.title << "</b> <span>" << chart.now
      << "</span></figcaption><div class=\"plot\"><svg viewBox=\"0 0 " << heights.size()
      << " 100\" preserveAspectRatio=\"none\" role=\"img\" aria-label=\"" << chart.summary
      << "\"><path class=\"grid\" d=\"M0 0H" << heights.size() << "M0 50H" << heights.size()
      << "M0 100H" << heights.size() << "\"/><path class=\"out\" d=\"" << outages
      << "\"/><path class=\"line\" d=\"" << path(heights)
      << "\"/></svg><p aria-hidden=\"true\"><span>" << chart.top << "</span><span>" << chart.middle
      << "</span><span>" << chart.bottom << "</span></p></div><p class=\"axis\" "
      << "aria-hidden=\"true\"><span>" << chart.left << "</span><span>" << chart.right
      << "</span></p></figure>";
  return out;
}

Html tickets(const std::vector<metrics::Traffic>& steps, const metrics::Traffic& last_minute) {
  double most = 0;
  for (const metrics::Traffic& step : steps) most = std::max(most, step.tickets_per_second());
  const double scale = round_scale(most);
  Heights heights;
  for (const metrics::Traffic& step : steps) {
    heights.push_back(is_gap(step) ? std::nullopt
                                   : std::optional(step.tickets_per_second() / scale));
  }
  const std::string now = rate(last_minute.tickets_per_second());
  return drawn({"Tickets per second", now + " on average over the last minute", rate(scale),
                rate(scale / 2), "0",
                formatted("{} tickets/s in the last minute; the 15-minute peak is {} tickets/s",
                          now, rate(most))},
               heights, outages(steps));
}

Html latencies(const std::vector<metrics::Traffic>& steps, const metrics::Traffic& last_minute) {
  Heights heights;
  std::uint64_t most = 0;
  for (const metrics::Traffic& step : steps) {
    std::optional<double>& height = heights.emplace_back();
    if (!step.p99_us || is_gap(step)) continue;
    most = std::max(most, *step.p99_us);
    const double us = std::clamp(static_cast<double>(*step.p99_us), kLatencyMinUs, kLatencyMaxUs);
    height = std::log10(us / kLatencyMinUs) / std::log10(kLatencyMaxUs / kLatencyMinUs);
  }
  const std::string now =
      last_minute.p99_us ? latency(*last_minute.p99_us) + " in the last minute" : "no requests";
  return drawn({"99 % of responses within", now, "1 s", "10 ms", "0.1 ms",
                formatted("{}; the 15-minute peak is {}", now, latency(most))},
               heights, outages(steps));
}

}  // namespace

Html charts(const std::vector<metrics::Traffic>& steps, const metrics::Traffic& last_minute) {
  std::uint64_t outage = 0;
  for (const metrics::Traffic& step : steps) outage += step.outage;
  Html out;
  out << "<div class=\"charts\">" << tickets(steps, last_minute) << latencies(steps, last_minute)
      << "</div>";
  if (outage > 0) {
    out << "<p><span class=\"swatch\"></span> No tickets were issued for " << span(outage)
        << " of these 15 minutes.</p>";
  }
  return out;
}

Html chart(const Growth& growth) {
  constexpr std::int64_t kSteps = 120;
  const std::vector<std::int64_t>& times = growth.times;
  const auto total = static_cast<double>(growth.total);
  const double scale = round_scale(total);
  Heights heights{0};
  for (std::int64_t step = 0; step <= kSteps; ++step) {
    const std::int64_t time = times.front() + (times.back() - times.front()) * step / kSteps;
    const auto parts = static_cast<double>(std::ranges::upper_bound(times, time) - times.begin());
    heights.emplace_back(total / scale * parts / static_cast<double>(times.size()));
  }
  const std::string now = rate(total) + " in all";
  return drawn(
      {growth.title, now, rate(scale), rate(scale / 2), "0",
       formatted("{}, from {} to {}", now, growth.first, growth.last), growth.first, growth.last},
      heights, "");
}

}  // namespace ticketd::status
