#include "server/status/warnings.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <ranges>

#include "server/status/health.h"
#include "services/series/encoding.h"
#include "tests/server/status/views.h"

namespace ticketd::status {
namespace {

using testing::change;
using testing::healthy;
using testing::kNow;
using Notes = std::vector<std::string>;

TEST_CASE("a healthy cluster needs no attention") { CHECK(warnings_of(healthy(), kNow).empty()); }

struct Problem {
  void (*cause)(StatusView&);
  /// One line must have both texts.
  std::string_view subject;
  std::string_view step;
};

/// A recovery has paused two series, and an operator one of them.
void pause_series(StatusView& view) {
  const series::Totals totals{.series = 2, .paused_series = 2, .series_paused_by_operator = 1};
  view.node.services = {{series::kServiceNumber, encode(totals)}};
  if (view.leader) view.leader->services = view.node.services;
}

constexpr Problem kProblems[] = {
    {[](StatusView& view) { view.node.fenced = "fenced: run `ticketd keep`"; }, "fenced", "keep"},
    {pause_series, "a recovery", "resume --all FILE`"},
    {pause_series, "an operator", "resume NAME`"},
    {[](StatusView& view) { view.leader.reset(); }, "leader", "ask node 1"},
    {[](StatusView& view) {
       change(view, 1, [](net::MemberView& of) { of.unreachable = "Connection refused"; });
     },
     "node 2 cannot be reached", "start it"},
    {[](StatusView& view) {
       change(view, 2, [](net::MemberView& of) { of.last_heard_us = kSilentUs; });
     },
     "node 3 silent", "start it"},
    {[](StatusView& view) {
       change(view, 3, [](net::MemberView& of) { of.behind = "is receiving a snapshot"; });
     },
     "node 4 is receiving", "wait until"},
    {[](StatusView& view) {
       change(view, 0, [](net::MemberView& of) { of.status->space_low = true; });
     },
     "node 1", "larger --db-size"},
    {[](StatusView& view) {
       change(view, 0, [](net::MemberView& of) { of.status->disk_hangs = true; });
     },
     "disk of node 1", "check it"},
    {[](StatusView& view) {
       change(view, 0, [](net::MemberView& of) { of.status->clock_error_s = 60; });
     },
     "clock of node 1", "set it"},
    {[](StatusView& view) {
       change(view, 0, [](net::MemberView& of) { of.status->certificate_end_s = kNow; });
     },
     "certificate of node 1", "renew it"},
};

TEST_CASE("each problem is shown once with its next step, whatever else is wrong") {
  for (const Problem& problem : kProblems) {
    for (const Problem& other : kProblems) {
      StatusView view = healthy();
      view.node.time_s = kNow;
      view.node.members.push_back(testing::member(4));
      view.leader = view.node;
      problem.cause(view);
      other.cause(view);
      const bool is_possible = view.leader || !problem.step.contains("resume");
      const std::string_view step = is_possible ? problem.step : "";
      Notes lines = warnings_of(view, kNow);
      lines.push_back(health_of(view).sentence);
      const auto count = std::ranges::count_if(lines, [&](const std::string& line) {
        return line.contains(problem.subject) && line.contains(step);
      });
      CAPTURE(problem.subject);
      CAPTURE(other.subject);
      CHECK(count == 1);
      CHECK_FALSE(health_of(view).is_healthy());
    }
  }
}

TEST_CASE("a node without a leader says what an election needs") {
  StatusView view = healthy();
  view.leader.reset();
  view.node.leader.reset();
  for (net::MemberView& member : view.node.members) member.match_index.reset();
  view.node.last_index = raft::Index(5'000);
  const Notes notes = warnings_of(view, kNow);
  REQUIRE(notes.size() == 3);
  CHECK(notes[0].starts_with("only a majority of the voters can elect"));
  CHECK(notes[1].contains("replace the lost ones"));
  CHECK(notes[2].contains("`ticketd recover --help`"));
}

TEST_CASE("without a leader, the status names each problem, but no command that needs a leader") {
  for (const series::Totals& totals : {
           series::Totals{.series = 2, .paused_series = 2, .series_paused_by_operator = 1},
           series::Totals{.series = 2, .is_paused = true, .nearly_full_series = 1},
       }) {
    StatusView view = healthy();
    view.node.time_s = kNow;
    view.node.log_format = 3;
    view.node.services = {{series::kServiceNumber, encode(totals)}};
    view.node.members[0].status->last_backup_s = 0;
    view.node.members[1].unreachable = "Connection refused";
    view.leader.reset();
    for (const bool knows_leader : {true, false}) {
      if (!knows_leader) view.node.leader.reset();
      const Notes notes = warnings_of(view, kNow);
      CHECK(std::ranges::contains(notes, "no backup so far"));
      CHECK_FALSE(status_text(view).contains("`ticketd "));
      for (const std::string& note : notes) {
        CAPTURE(note);
        CHECK(note.contains("`ticketd ") == note.contains("`ticketd recover --help`"));
      }
    }
  }
}

TEST_CASE("a missing member gets the command that replaces it, until it has a successor") {
  StatusView view = healthy();
  change(view, 2, [](net::MemberView& member) { member.last_heard_us = kSilentUs; });
  CHECK(warnings_of(view, kNow).at(1).contains("`ticketd join 10.0.0.1:9000 --id 3 --replace`"));
  net::MemberView successor = testing::member(3);
  successor.member.id.incarnation = raft::Incarnation(9);
  successor.member.voter = false;
  successor.member.promote = true;
  view.node.members.push_back(successor);
  view.leader = view.node;
  for (const std::string& note : warnings_of(view, kNow)) CHECK_FALSE(note.contains("--replace"));
}

TEST_CASE("a running copy is reported once, and only by members that still answer") {
  StatusView view = healthy();
  for (const std::size_t index : {1U, 2U}) {
    change(view, index, [](net::MemberView& member) {
      member.status->fence =
          net::FenceReport{.others = {{7, "d:9000"}, {8, "e:9000"}}, .running = {7}};
    });
    REQUIRE(warnings_of(view, kNow).size() == 1);
    CHECK(warnings_of(view, kNow)[0].starts_with("a fenced copy of this cluster runs at d:9000"));
  }
  for (const std::size_t index : {1U, 2U}) {
    change(view, index, [](net::MemberView& member) { member.last_heard_us = kSilentUs; });
  }
  for (const std::string& note : warnings_of(view, kNow)) CHECK_FALSE(note.contains("copy"));
}

TEST_CASE("members with different versions or settings are reported") {
  StatusView view = healthy();
  change(view, 2, [](net::MemberView& member) { member.status->version = "1.1.0"; });
  CHECK(warnings_of(view, kNow) ==
        Notes{"node 3 runs 1.1.0, nodes 1 and 2 run 1.2.0: upgrade the older nodes, one by one"});
  view = healthy();
  change(view, 0, [](net::MemberView& member) { member.status->durability = Durability::kLow; });
  CHECK(warnings_of(view, kNow) ==
        Notes{"nodes 2 and 3 have durability high, node 1 has durability low: start all nodes with "
              "the same --durability"});
  view = healthy();
  for (std::size_t member = 0; member < 3; ++member) {
    change(view, member, [](net::MemberView& of) { of.status->access = "1f0c22ab"; });
  }
  CHECK(warnings_of(view, kNow).empty());
  change(view, 1, [](net::MemberView& member) { member.status->access = "none"; });
  CHECK(warnings_of(view, kNow) ==
        Notes{"nodes 1 and 3 have access file 1f0c22ab, node 2 has no "
              "access file: start all nodes with the same --access FILE"});
}

TEST_CASE("members that serve Redis clients with different counters are reported") {
  StatusView view = healthy();
  for (std::size_t member = 0; member < 2; ++member) {
    change(view, member, [](net::MemberView& of) { of.status->counters_hash = 0xabcULL << 52; });
  }
  change(view, 2, [](net::MemberView& of) { of.member.addresses.set("redis", ""); });
  CHECK(warnings_of(view, kNow).empty());
  change(view, 2, [](net::MemberView& of) { of.member.addresses.set("redis", "c:1"); });
  CHECK(warnings_of(view, kNow) ==
        Notes{"nodes 1 and 2 have Redis counters abc00000, node 3 has no Redis counters: start all "
              "nodes with the same --redis-counters"});
}

TEST_CASE("repairs are reported, but leave the cluster healthy") {
  StatusView view = healthy();
  change(view, 1, [](net::MemberView& of) { of.status->repaired_s = {kNow - 3600, kNow}; });
  CHECK(warnings_of(view, kNow) ==
        Notes{"node 2 repaired itself at 2025-12-20T06:30:15Z, 2025-12-20T07:30:15Z, because its "
              "disk returned damaged data: check or replace that disk"});
  CHECK(health_of(view).is_healthy());
}

TEST_CASE("a verification is overdue after a member has run for two intervals without one") {
  const auto notes = [](std::uint64_t interval_s, std::uint64_t verified_s, std::uint64_t up_s) {
    StatusView view = healthy();
    change(view, 1, [&](net::MemberView& member) {
      member.status->verify_interval_s = interval_s;
      member.status->verified_s = verified_s;
      member.status->uptime_us = up_s * 1'000'000;
    });
    return warnings_of(view, kNow);
  };
  const Notes overdue{
      "node 2 has not verified its data for at least 21 s, so damage may go unnoticed: check its "
      "log and its disk"};
  CHECK(notes(10, kNow - 21, 500) == overdue);
  CHECK(notes(10, 0, 21) == overdue);
  CHECK(notes(10, kNow - 20, 500).empty());
  CHECK(notes(10, kNow - 500, 20).empty());
  CHECK(notes(10, kNow + 5, 500).empty());  // the member's clock is ahead
  CHECK(notes(0, 0, 500).empty());
}

TEST_CASE("an unreachable member is reported with its address and the reason") {
  StatusView view = healthy();
  change(view, 1, [](net::MemberView& member) { member.unreachable = "Connection refused"; });
  const Notes notes = warnings_of(view, kNow);
  REQUIRE(notes.size() == 2);
  CHECK(notes[0] == "node 2 cannot be reached at 10.0.0.2:9000: Connection refused; " +
                        std::string(kStepIfSilent));
  CHECK(notes[1].starts_with("if node 2 has lost its disk, replace it"));
}

TEST_CASE("`ticketd remove` is suggested for a silent voter that is not on the --cluster list") {
  StatusView view = healthy();
  const auto silent_for = [&view](std::optional<std::uint64_t> heard_us) {
    change(view, 2, [heard_us](net::MemberView& each) { each.last_heard_us = heard_us; });
    Notes notes = warnings_of(view, kNow);
    std::erase_if(notes, [](const std::string& note) {
      return note.ends_with(kStepIfSilent) || note.contains("--replace");
    });
    return notes;
  };
  CHECK(silent_for(7'200'000'000).empty());
  change(view, 2, [](net::MemberView& each) { each.unlisted = true; });
  const Notes gone{
      "node 3 has been silent for 2 h, and the --cluster list does not contain 10.0.0.3:9000: if "
      "it does not come back, run `ticketd remove 3`"};
  CHECK(silent_for(7'200'000'000) == gone);
  CHECK(silent_for(59'000'000).empty());
  CHECK(silent_for(std::nullopt).empty());
  // If a member has never sent a message, the leader's uptime counts as the length of its silence.
  change(view, 0, [](net::MemberView& leader) { leader.status->uptime_us = 7'200'000'000; });
  CHECK(silent_for(std::nullopt) == gone);
  CHECK(status_json(view).contains(gone[0]));
  change(view, 2, [](net::MemberView& each) { each.member.voter = false; });
  for (const std::string& note : warnings_of(view, kNow)) CHECK(note != gone[0]);
}

TEST_CASE("the status warns about a learner that is out of date") {
  StatusView view = healthy();
  change(view, 2, [](net::MemberView& member) { member.member.voter = false; });
  CHECK(warnings_of(view, kNow).empty());
  change(view, 2, [](net::MemberView& member) { member.last_heard_us = 40'000'000; });
  const Notes notes = warnings_of(view, kNow);
  REQUIRE(notes.size() == 2);
  CHECK(notes[0] == "node 3 silent for 40 s: this learner's copy of the data is out of date; " +
                        std::string(kStepIfSilent));
  CHECK(notes[1].contains("--id 3 --replace --learner`"));
}

TEST_CASE("a member that is low on space is reported, with advice on what to do") {
  StatusView view = healthy();
  change(view, 1, [](net::MemberView& member) {
    member.status->space_low = true;
    member.status->free_bytes = 50 << 20;
  });
  CHECK(warnings_of(view, kNow) ==
        Notes{"node 2 has 50.0 MiB of free space left: start it with a larger --db-size"});
  change(view, 1, [](net::MemberView& member) { member.status->disk_short = true; });
  CHECK(warnings_of(view, kNow) ==
        Notes{"node 2 has 50.0 MiB of free space left: make room on its disk"});
}

TEST_CASE("the status warns if there is no backup from the last two days") {
  CHECK(warnings_of(healthy(), kNow + 47UL * 3600 - 1).empty());
  CHECK(warnings_of(healthy(), kNow + 47UL * 3600) ==
        Notes{"the last backup was made 2 d ago: run `ticketd backup FILE`"});
  StatusView view = healthy();
  change(view, 0, [](net::MemberView& member) { member.status->last_backup_s = 0; });
  CHECK(warnings_of(view, kNow) == Notes{"no backup so far: run `ticketd backup FILE`"});
}

TEST_CASE("a node that has just restarted does not claim that there is no backup") {
  StatusView view = healthy();
  view.node.members[0].status->last_backup_s = 0;
  for (net::MemberView& other : view.node.members | std::views::drop(1)) other.status.reset();
  for (const std::string& note : warnings_of(view, kNow)) CHECK_FALSE(note.contains("backup"));
}

TEST_CASE("a certificate is reported 14 days before it expires") {
  constexpr std::uint64_t kDay = 86'400;
  StatusView view = healthy();
  const auto ends = [&view](std::uint64_t end) {
    change(view, 1, [end](net::MemberView& each) { each.status->certificate_end_s = end; });
    return warnings_of(view, kNow);
  };
  CHECK(ends(kNow + 14 * kDay + 1).empty());
  CHECK(ends(kNow + 14 * kDay) == Notes{"a certificate of node 2 expires in 14 d: renew it"});
  CHECK(ends(kNow) == Notes{"a certificate of node 2 expired 0 s ago: renew it"});
  CHECK(ends(kNow - 3 * kDay) == Notes{"a certificate of node 2 expired 3 d ago: renew it"});
  CHECK(status_text(view).contains("on node 2\n"));
  change(view, 1, [](net::MemberView& each) { each.status->is_certificate_rejected = true; });
  CHECK(ends(kNow + 90 * kDay) ==
        Notes{"a certificate of node 2 is not valid yet: replace it, or set the clock"});
}

TEST_CASE("a member at its limit of client connections is reported") {
  StatusView view = healthy();
  change(view, 1, [](net::MemberView& each) { each.status->is_at_connection_limit = true; });
  const Notes notes = warnings_of(view, kNow);
  REQUIRE(notes.size() == 1);
  CHECK(notes[0].starts_with("node 2 has reached its limit of client connections"));
}

TEST_CASE("a certificate that does not match the advertised host is reported") {
  StatusView view = healthy();
  change(view, 1, [](net::MemberView& each) { each.status->certificate_misfits = true; });
  CHECK(
      warnings_of(view, kNow) ==
      Notes{
          "node 2 redirects clients to 10.0.0.2:8000, but its certificate is for a different host: "
          "set --advertise to a host in the certificate, or get a certificate for the advertised "
          "host"});
}

TEST_CASE("an unfinished upgrade is reported") {
  StatusView view = healthy();
  view.node.log_format = 3;
  CHECK(warnings_of(view, kNow) ==
        Notes{"all members support log format 4: run `ticketd upgrade` to activate it"});
}

}  // namespace
}  // namespace ticketd::status
