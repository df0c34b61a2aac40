// Series in the status.
#include "server/status/series.h"

#include <doctest/doctest.h>

#include "services/behind_watch.h"
#include "services/series/encoding.h"

namespace ticketd::status {
namespace {

/// 2026-12-27T00:00:00Z.
constexpr std::uint64_t kTodayS = 1'798'329'600;

/// A node with room for 100 MB, and the bytes that its series gained yesterday and today.
net::StatusReply growing(std::uint64_t yesterday, std::uint64_t today) {
  net::StatusReply node;
  node.map_bytes = 1'000'000'000;
  node.free_bytes = 200'000'000;
  const series::Totals totals{.series = 1,
                              .bytes = yesterday + today,
                              .older = {kTodayS - 86'400, yesterday},
                              .oldest = {kTodayS - 2 * 86'400UL, 0}};
  node.services.push_back({series::kServiceNumber, encode(totals)});
  return node;
}

net::StatusReply growing(std::uint64_t daily) { return growing(daily, daily); }

TEST_CASE("the warning about a full database has the date, and comes 90 days before it") {
  CHECK(growth_note(growing(10'000'000), kTodayS).contains(" on 2027-01-06: raise --db-size"));
  CHECK_FALSE(growth_note(growing(1'120'000), kTodayS).empty());
  CHECK(growth_note(growing(1'100'000), kTodayS).empty());
}

TEST_CASE("the date follows what the fullest member really uses") {
  net::StatusReply node = growing(1'000'000);
  net::MemberView& view = node.members.emplace_back();
  view.member.id.node = raft::NodeId(3);
  net::MemberStatus& other = view.status.emplace();
  other.map_bytes = node.map_bytes;
  other.free_bytes = node.free_bytes;
  const auto warns = [&node](std::string_view text) {
    return growth_note(node, kTodayS).contains(text);
  };
  SUBCASE("pages as full as estimated leave 100 days") {
    other.used_bytes = 2'000'000;
    CHECK(growth_note(node, kTodayS).empty());
  }
  SUBCASE("half as many pages again leave 66 days") {
    other.used_bytes = 3'000'000;
    CHECK(warns(" of node 3 on 2027-03-03: "));
  }
  SUBCASE("the records of other services at most halve the time") {
    other.used_bytes = 800'000'000;
    CHECK(warns(" of node 3 on 2027-02-15: "));
  }
  SUBCASE("a member has a smaller database") {
    other.map_bytes = 100'000'000;
    other.free_bytes = 20'000'000;
    CHECK(warns(" of node 3 on 2027-01-06: "));
  }
}

TEST_CASE("a burst on one day, an idle series or a node without series causes no warning") {
  CHECK(growth_note(growing(1'000, 90'000'000), kTodayS).empty());
  CHECK(growth_note(growing(90'000'000, 1'000), kTodayS).empty());
  CHECK(growth_note(growing(0), kTodayS).empty());
  CHECK(growth_note({}, kTodayS).empty());
  CHECK(pause_note({}).empty());
}

TEST_CASE("the notes say who has paused a series, and how many series are nearly full") {
  const auto node_with = [](const series::Totals& totals) {
    net::StatusReply node;
    node.services.push_back({series::kServiceNumber, encode(totals)});
    return node;
  };
  CHECK(pause_note(node_with({.paused_series = 1, .series_paused_by_operator = 1}))
            .starts_with("1 series is paused by an operator"));
  CHECK(pause_note(node_with({.paused_series = 2, .series_paused_by_operator = 1}))
            .ends_with("`ticketd series resume NAME FILE`, or `ticketd series resume --all FILE`"));
  CHECK(range_note(node_with({.nearly_full_series = 2})).starts_with("2 series have used nine"));
  CHECK(range_note(node_with({.series = 2})).empty());
}

TEST_CASE("the status names a series for an hour after it was behind its application") {
  using services::BehindWatch;
  BehindWatch watch("register_behind", "series");
  const auto note_at = [&watch](std::uint64_t time_s) {
    net::StatusReply node;
    node.services.push_back(
        {BehindWatch::kSeriesStatusNumber, BehindWatch::encode_names(watch.names(time_s))});
    return behind_note(node);
  };
  watch.add("replayed", "", kTodayS - 3'600, kTodayS);
  CHECK(note_at(kTodayS).empty());
  watch.add("invoices", "", kTodayS + 86'400, kTodayS);  // the leader's clock is ahead
  CHECK(note_at(kTodayS + 3'599).contains("series 'invoices' had"));
  CHECK(note_at(kTodayS + 3'600).empty());

  for (int i = 0; i < 20; ++i) watch.add(std::to_string(i), "", kTodayS, kTodayS);
  CHECK(watch.names(kTodayS).size() == BehindWatch::kNamesMax);
  CHECK(watch.refusals() == 22);
  watch.add("invoices", "", kTodayS + 1, kTodayS + 1);
  watch.add("later", "", kTodayS + 3'600, kTodayS + 3'600);
  CHECK(watch.names(kTodayS + 3'600) == std::vector<std::string>{"invoices", "later"});
  CHECK(BehindWatch::decode_names("\x02\x01x").empty());
}

}  // namespace
}  // namespace ticketd::status
