#include "server/status/chart.h"

#include <doctest/doctest.h>

namespace ticketd::status {
namespace {

using metrics::Traffic;

/// Returns the SVG paths of the lines in both charts.
std::string lines(const std::vector<Traffic>& steps) {
  const std::string markup = charts(steps, {}).take();
  const std::string begin = "class=\"line\" d=\"";
  std::string found;
  for (std::size_t at = markup.find(begin); at != std::string::npos;
       at = markup.find(begin, at + 1)) {
    const std::size_t from = at + begin.size();
    found += markup.substr(from, markup.find('"', from) - from) + ";";
  }
  return found;
}

TEST_CASE("a chart draws one segment per interval, and merges neighbors with equal values") {
  const Traffic one{.seconds = 5, .tickets = 50, .p99_us = 100};
  const Traffic two{.seconds = 5, .tickets = 25, .p99_us = 10'000};
  CHECK(lines({one, one, two}) == "M0 0H2V50H3;M0 100H2V50H3;");
}

TEST_CASE("a chart line has gaps for outages and for intervals without data") {
  const Traffic good{.seconds = 5, .tickets = 50, .p99_us = 1'000'000};
  const Traffic outage{.seconds = 5, .outage = 1, .tickets = 10, .p99_us = 100};
  CHECK(lines({{}, good, outage, good}) == "M1 0H2M3 0H4;M1 0H2M3 0H4;");
  const std::string markup = charts({{}, good, outage, good}, {}).take();
  CHECK(markup.contains("class=\"out\" d=\"M2 0h1v100h-1z\""));
  CHECK(markup.contains("No tickets were issued for 1 s"));
}

TEST_CASE("the ticket axis of a chart ends at a round number above the maximum") {
  const std::string markup = charts({{.seconds = 5, .tickets = 6'100}}, {}).take();
  CHECK(markup.contains("<span>2,000</span><span>1,000</span>"));
  CHECK(charts({Traffic{}}, {}).take().contains("<span>2</span><span>1</span>"));
}

TEST_CASE("an axis has only whole numbers, and reaches the total") {
  for (std::uint64_t total = 0; total <= 500; ++total) {
    CAPTURE(total);
    const std::string markup = chart({"Documents", total, {0}, "March", "June"}).take();
    const std::string_view begin = "<p aria-hidden=\"true\"><span>";
    const std::uint64_t top = std::stoull(markup.substr(markup.find(begin) + begin.size()));
    CHECK(top >= total);
    CHECK(top % 2 == 0);
    CHECK(markup.contains("</span><span>" + std::to_string(top / 2) + "</span><span>0<"));
  }
}

TEST_CASE("a total rises by an equal part at each of its times") {
  const std::string markup = chart({"Documents", 100, {0, 30, 30, 120}, "March", "June"}).take();
  CHECK(markup.contains("d=\"M0 100H1V75H31V25H121V0H122\""));
  CHECK(markup.contains("100 in all, from March to June"));
}

}  // namespace
}  // namespace ticketd::status
