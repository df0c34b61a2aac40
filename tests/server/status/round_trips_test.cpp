#include "server/status/round_trips.h"

#include <doctest/doctest.h>

#include "server/status/page.h"
#include "tests/server/status/views.h"

namespace ticketd::status {
namespace {

void measure(StatusView& view, std::uint64_t from, std::uint64_t to,
             std::optional<std::uint64_t> us) {
  testing::change(view, from - 1, [&](net::MemberView& member) {
    member.status->links.push_back({.member = testing::member(to).member.id, .round_trip_us = us});
  });
}

std::string round_trips_in(const StatusView& view) {
  return round_trips_json(round_trips_of(view)).text();
}

TEST_CASE("a round trip is the shorter one of both members' measurements") {
  StatusView view = testing::healthy();
  measure(view, 1, 2, 1'500);
  measure(view, 2, 1, 9'000);
  measure(view, 1, 3, 95'000);
  measure(view, 3, 1, 80'250);
  measure(view, 2, 3, std::nullopt);
  CHECK(round_trips_in(view) == R"({"1":{"2":1.5,"3":80.25},"2":{"1":1.5},"3":{"1":80.25}})");
}

TEST_CASE("round trips of replaced and removed members are left out") {
  StatusView view = testing::healthy();
  measure(view, 1, 3, 1'500);
  measure(view, 3, 1, 1'500);
  measure(view, 1, 4, 1'500);
  view.node.members.emplace_back(testing::member(3)).member.id.incarnation = raft::Incarnation(9);
  CHECK(round_trips_in(view) == "{}");
}

TEST_CASE("round trips add lines to the header of the status, and move no column") {
  StatusView view = testing::healthy();
  std::string expected = status_text(view);
  expected.insert(expected.find("\nID "),
                  "network  round trip from 1 to 2: 1.5 ms, to 3: 80 ms\n"
                  "network  round trip from 2 to 3: 81 ms\n");
  measure(view, 1, 2, 1'500);
  measure(view, 3, 1, 80'250);
  measure(view, 2, 3, 81'000);
  CHECK(status_text(view) == expected);
}

TEST_CASE("the page shows its table of round trips once one is measured") {
  Page shown;
  shown.view = testing::healthy();
  CHECK(html_of(shown).contains("hidden><h2>Round trips"));
  measure(shown.view, 1, 3, 80'250);
  CHECK(!html_of(shown).contains("hidden><h2>Round trips"));
  CHECK(html_of(shown).contains("Node 3</th><td>80 ms</td><td>-</td></tr>"));
}

}  // namespace
}  // namespace ticketd::status
