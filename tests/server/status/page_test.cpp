#include "server/status/page.h"

#include <doctest/doctest.h>

#include "base/digest.h"
#include "services/series/encoding.h"
#include "tests/server/status/views.h"

namespace ticketd::status {
namespace {

using testing::change;
using testing::healthy;

constexpr const char* kHostile = "\"><img src=x onerror=alert(1)>";
constexpr std::size_t kBytesMax = 40'000;

Page page() {
  Page page;
  page.view = healthy();
  page.now_s = testing::kNow;
  // Give every step different values, which makes the chart's SVG paths as long as possible.
  for (std::uint64_t i = 0; i < metrics::TrafficHistory::kSteps; ++i) {
    page.steps.push_back({5, i % 2, 1000 * i, 0, 100 + 997 * i});
  }
  return page;
}

bool has(const std::string& markup, const std::string& part) { return markup.contains(part); }

/// Returns the text between the first `begin` and the next `end`.
std::string between(const std::string& markup, const std::string& begin, const std::string& end) {
  const std::size_t from = markup.find(begin);
  REQUIRE(from != std::string::npos);
  const std::size_t first = from + begin.size();
  return markup.substr(first, markup.find(end, first) - first);
}

TEST_CASE("the content security policy has the hashes of the page's style and script") {
  const std::string markup = html_of(page());
  for (const std::string element : {"style", "script"}) {
    const std::string content = between(markup, "<" + element + ">", "</" + element + ">");
    CAPTURE(element);
    CHECK(
        has(std::string(page_policy()), element + "-src 'sha256-" + base64(sha256(content)) + "'"));
  }
  CHECK_FALSE(has(markup, " style="));
}

TEST_CASE("hidden characters in names, addresses and notes are marked") {
  Page hostile = page();
  hostile.sequences = {{"orders\u202e", 7}};
  change(hostile.view, 1, [](net::MemberView& member) {
    member.member.addresses.set("http", "a\u200b:8000");
    member.unreachable = "\u2066";
  });
  const std::string markup = html_of(hostile);
  for (const std::string mark : {"U+202E", "U+200B", "U+2066"}) {
    CHECK(has(markup, "data-is=\"" + mark + "\""));
  }
}

TEST_CASE("names of sequences are escaped everywhere") {
  Page hostile = page();
  hostile.listing.prefix = hostile.listing.after = kHostile;
  hostile.series_prefix = hostile.document = kHostile;
  hostile.sequences = {{kHostile, 7}};
  hostile.more = true;
  const std::string markup = html_of(hostile);
  CHECK_FALSE(has(markup, "<img"));
  CHECK(has(markup, "<bdi>&quot;&gt;&lt;img src=x onerror=alert(1)&gt;</bdi>"));
  CHECK(has(markup, "value=\"&quot;&gt;&lt;img"));
  CHECK(has(markup, "&amp;after=%22%3E%3Cimg%20src%3Dx"));
}

TEST_CASE("values from other members are escaped") {
  Page hostile = page();
  change(hostile.view, 1, [](net::MemberView& member) {
    member.member.addresses = {kHostile, {{"http", kHostile}}};
    member.status->version = kHostile;
    member.unreachable = kHostile;
  });
  hostile.view.node.version = kHostile;
  CHECK_FALSE(has(html_of(hostile), "<img"));
}

TEST_CASE("a list of long sequence names is split across pages to limit the page size") {
  Page full = page();
  const auto add = [&](std::size_t bytes, char letter) {
    const std::string number = std::to_string(1'000 + full.sequences.size());
    full.sequences.push_back({std::string(bytes - 4, letter) + number, 18446744073709551615u});
  };
  for (int i = 0; i < 100; ++i) add(40, 'a');
  CHECK_FALSE(has(html_of(full), "Next page"));
  CHECK(has(html_of(full), "1099</bdi>"));
  CHECK(html_of(full).size() < kBytesMax);
  full.sequences.clear();
  for (int i = 0; i < 100; ++i) add(255, '"');
  const std::string markup = html_of(full);
  CHECK(markup.size() < kBytesMax);
  const std::string last = between(markup, "after=", "\"");
  CHECK(has(markup, last.substr(last.size() - 4) + "</bdi>"));
  CHECK_FALSE(has(markup, "1099</bdi>"));
}

TEST_CASE("a printout says which sequences it leaves out") {
  const std::string printed = "<p class=\"printed\">";
  Page shown = page();
  shown.sequences = {{"orders", 7}};
  CHECK_FALSE(has(html_of(shown), printed));
  for (int parts = 1; parts < 8; ++parts) {
    CAPTURE(parts);
    shown.listing.prefix = (parts & 1) != 0 ? "ord" : "";
    shown.listing.after = (parts & 2) != 0 ? "order" : "";
    shown.more = (parts & 4) != 0;
    const std::string text = between(html_of(shown), printed, "</p>");
    CHECK(has(text, "only a part"));
    CHECK(has(text, "<bdi>ord</bdi>") == !shown.listing.prefix.empty());
    CHECK(has(text, "<bdi>order</bdi>") == !shown.listing.after.empty());
    CHECK(has(text, "More sequences") == shown.more);
  }
}

TEST_CASE("health is shown by words and a symbol, not only by a color") {
  Page shown = page();
  CHECK(has(html_of(shown),
            "class=\"well\"><i aria-hidden=\"true\">\u2713</i><h1>All is well</h1>"
            "<p>Healthy: 3 of 3 voters, may lose 1.</p>"));
  change(shown.view, 2, [](net::MemberView& member) { member.last_heard_us = 40'000'000; });
  CHECK(
      has(html_of(shown), "class=\"risk\"><i aria-hidden=\"true\">!</i><h1>Needs attention</h1>"));
  shown.view.leader.reset();
  shown.view.node.leader.reset();
  const std::string markup = html_of(shown);
  CHECK(has(markup, "class=\"down\"><i aria-hidden=\"true\">\u2715</i><h1>Out of service</h1>"));
  CHECK(has(markup, "no leader responded"));
}

TEST_CASE("the banner formats a command, and is red if all series are paused") {
  const auto banner = [](std::uint64_t paused) {
    Page shown = page();
    shown.view.leader->services.push_back(
        {series::kServiceNumber, encode(series::Totals{.series = 2, .paused_series = paused})});
    return between(html_of(shown), "<header", "</header>");
  };
  CHECK(has(banner(1), "class=\"risk\""));
  CHECK(has(banner(2), "class=\"down\""));
  CHECK(has(banner(2), "run <code>ticketd series resume NAME FILE</code>"));
}

TEST_CASE("a warning keeps its end with any number of backticks") {
  for (const char* version : {"a last", "a`b last", "a`b`c last", "a`b`c`d last"}) {
    CAPTURE(version);
    Page shown = page();
    change(shown.view, 2, [&](net::MemberView& member) { member.status->version = version; });
    CHECK(has(between(html_of(shown), "<h2>Worth a look", "</section>"), " last"));
  }
}

TEST_CASE("the page lists silent members first") {
  Page shown = page();
  change(shown.view, 2, [](net::MemberView& member) { member.last_heard_us = 40'000'000; });
  const std::string markup = html_of(shown);
  CHECK(markup.find(">Node 3</th>") < markup.find(">Node 1 <span"));
  CHECK(has(markup, "40 s ago"));
}

TEST_CASE("the page does not guess the lag of a member that the leader has not heard from") {
  Page shown = page();
  change(shown.view, 2, [](net::MemberView& member) { member.match_index = raft::Index(0); });
  CHECK(has(html_of(shown), "data-is=\"Entries behind\">unknown<"));
}

TEST_CASE("the page says when each member last verified its data") {
  Page shown = page();
  change(shown.view, 2, [&](net::MemberView& of) { of.status->verified_s = shown.now_s - 7200; });
  CHECK(has(html_of(shown), "data-is=\"Verified\">2 h ago<"));
}

TEST_CASE("the bar for used space marks the point at which tickets are refused") {
  const std::string markup = html_of(page());
  CHECK(has(markup, "class=\"used\" d=\"M0 0h100v"));
  CHECK(has(markup, "class=\"mark\" d=\"M900 0v"));
}

TEST_CASE("the unnamed sequence is only on the first page of the full list") {
  Page shown = page();
  shown.unnamed = 41;
  shown.sequences = {{"orders", 7}};
  CHECK(has(html_of(shown), "<i>without a name</i></th><td class=\"n\">41<"));
  CHECK(has(html_of(shown), "http-equiv=\"refresh\""));
  shown.listing.prefix = "o";
  shown.has_query = true;
  CHECK_FALSE(has(html_of(shown), "without a name"));
  CHECK_FALSE(has(html_of(shown), "http-equiv=\"refresh\""));
}

}  // namespace
}  // namespace ticketd::status
