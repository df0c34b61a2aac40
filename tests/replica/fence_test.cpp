// The fence in short, fixed histories. two_clusters_test.cpp tries random ones.
#include "replica/members/fence.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <array>
#include <string>
#include <utility>
#include <vector>

#include "base/random.h"
#include "replica/members/lineage.h"
#include "tests/replica/fence_sites.h"
#include "tests/replica/keep_run.h"

namespace ticketd::replica::testing {
namespace {

using fence::Mark;
using fence::OtherCluster;
using fence::Stop;

constexpr Mark kSomeMark{raft::Term(9), raft::Index(900)};

// --- The cases of the manual ---------------------------------------------------------------------

TEST_CASE_FIXTURE(FenceSites, "a site that returns stops its replacement only for lost changes") {
  Forward forward;
  Stop expected = Stop::kEverything;
  SUBCASE("after --forward clock") { expected = Stop::kSeries; }
  SUBCASE("after a floor") { forward.floor = 50; }
  SUBCASE("after a distance") { forward.distance = 1'000; }
  const std::uint64_t copy = recover_learner(forward);
  network.heal();
  CHECK(stop_of(kOld) == Stop::kEverything);
  CHECK(stop_of(copy) == Stop::kNothing);

  // As if the old site had issued one more number before the two met.
  const Mark later{mark(1).term, mark(1).index + 100};
  fence(kLearner).met(kOld, address_of(1), {later});
  CHECK(stop_of(copy) == expected);
  CHECK(issue(copy, Kind::kId).has_value() == (expected == Stop::kSeries));
  CHECK(issue(copy, Kind::kLock).has_value() == (expected == Stop::kSeries));
  CHECK_FALSE(issue(copy, Kind::kInvoice));
}

TEST_CASE_FIXTURE(FenceSites, "a fence stops timestamps exactly if it stops ids") {
  Forward forward;
  SUBCASE("only the series stop") {}
  SUBCASE("everything stops") { forward.distance = 1'000; }
  const std::uint64_t copy = recover_learner(forward);
  REQUIRE((timestamp(kOld) && timestamp(copy)));
  network.heal();
  // The old site's only lost change is its timestamp.
  REQUIRE(stop_of(copy) == (forward.distance ? Stop::kEverything : Stop::kSeries));
  CHECK(timestamp(copy).has_value() == !forward.distance);
  CHECK_FALSE(timestamp(kOld));
}

TEST_CASE("a cluster finds the old site without the node that was restored or recovered") {
  constexpr std::uint64_t kFounder = Sites::kLearner;
  for (const bool is_restored : {false, true}) {
    for (const std::string upgrade : {"never held", "founder leads", "founder follows"}) {
      CAPTURE(is_restored);
      CAPTURE(upgrade);
      const bool holds_format = upgrade != "never held";
      FenceSites sites(holds_format ? raft::kOldAddressesSince - 1 : raft::kNewestLogFormat);
      sites.holds_format = holds_format;
      const DurableState backup = sites.at(1).disk->backup();
      sites.crash_all();
      const std::uint64_t copy =
          is_restored ? sites.restore(kFounder, backup, {}) : sites.recover(kFounder, {});
      sites.restart(kFounder);
      REQUIRE((sites.join(5) && sites.join(6)));
      if (upgrade == "founder follows") {
        sites.crash(kFounder);
        sites.leader_of(copy);
        sites.restart(kFounder);
      }
      sites.world.run_for(2 * kSecond);
      const auto stored = [&] { return fence::decisions_in(sites.at(5).replica->state()); };
      CHECK(stored().old_addresses.all.empty() == holds_format);

      const Mark before = sites.mark(5);
      sites.ask(sites.leader_of(copy), net::UpgradeCall{});
      sites.world.run_for(kSecond);
      CHECK(sites.mark(5) == before);
      const raft::Index last_index = sites.at(5).replica->node().last_index();
      sites.world.run_for(6 * kSecond);
      CHECK(sites.at(5).replica->node().last_index() == last_index);

      const DurableState later = sites.at(5).disk->backup();
      CHECK(std::ranges::contains(plan_of(later).addresses(), address_of(1)));
      sites.crash(kFounder);
      sites.restart(1);
      CHECK(sites.stop_of(Sites::kOld) == Stop::kEverything);

      // A restore of this cluster's backup finds the site too.
      sites.crash_all();
      sites.restore(7, later, {});
      sites.restart(7);
      sites.restart(2);
      CHECK(sites.stop_of(Sites::kOld) == Stop::kEverything);
    }
  }
}

TEST_CASE("after a second disaster, a cluster finds both old sites without its first node") {
  for (const bool is_restored : {false, true}) {
    CAPTURE(is_restored);
    FenceSites sites;
    sites.crash_all();
    const std::uint64_t second = sites.recover(Sites::kLearner, {});
    sites.restart(Sites::kLearner);
    REQUIRE((sites.join(5) && sites.join(6)));
    sites.world.run_for(2 * kSecond);

    // This data already has the first site's addresses, but lacks the second's.
    const DurableState backup = sites.at(6).disk->backup();
    sites.crash_all();
    const std::uint64_t third = is_restored ? sites.restore(6, backup, {}) : sites.recover(6, {});
    sites.restart(6);
    REQUIRE((sites.join(7) && sites.join(8)));
    sites.world.run_for(2 * kSecond);
    sites.crash(6);
    sites.leader_of(third);

    sites.restart(5);
    CHECK(sites.stop_of(second) == Stop::kEverything);
    sites.crash(5);
    sites.restart(1);
    CHECK(sites.stop_of(Sites::kOld) == Stop::kEverything);
  }
}

TEST_CASE("the state has the newest old addresses, and without any it keeps its bytes") {
  fence::Decisions decisions;
  CHECK(fence::encode_command(decisions) == std::string{'f', 1, 0, 0});
  for (std::uint64_t id = 0; id <= fence::kOldAddressesMax; ++id) {
    decisions.add({.old_addresses = {{address_of(id), address_of(1)}}});
  }
  const std::vector<std::string>& all = decisions.old_addresses.all;
  CHECK(all.size() == fence::kOldAddressesMax);
  CHECK(std::ranges::count(all, address_of(0)) == 0);
  CHECK(std::ranges::count(all, address_of(1)) == 1);
  decisions.add({.old_addresses = {{std::string(raft::Addresses::kMaxAddressBytes, 'a')}}});
  CHECK(fence::decode_command(fence::encode_command(decisions)) == decisions);
  decisions.old_addresses.all.emplace_back("one:more");
  CHECK_FALSE(fence::decode_command(fence::encode_command(decisions)));
}

TEST_CASE("a leader logs no old addresses in a format that lacks them") {
  FenceSites sites(raft::kOldAddressesSince - 1);
  const net::ServiceCall call{fence::kServiceNumber,
                              fence::encode_command({.old_addresses = {{"old:1"}}})};
  CHECK(std::holds_alternative<net::ErrorReply>(sites.ask(sites.leader_of(Sites::kOld), call)));
}

TEST_CASE_FIXTURE(FenceSites, "a deleted copy fences its original only if the two have met") {
  bool have_met = false;
  SUBCASE("before any contact") {}
  SUBCASE("after a contact") { have_met = true; }
  recover_learner();
  if (have_met) network.heal();
  world.run_for(3 * kSecond);
  crash(kLearner);
  network.heal();
  reboot(kOld);
  CHECK(issue(kOld).has_value() != have_met);
}

// --- The mark ------------------------------------------------------------------------------------

TEST_CASE_FIXTURE(FenceSites, "housekeeping, elections and restarts do not move the mark") {
  const Mark before = mark(1);
  const raft::Index applied = at(1).replica->position().index;
  world.run_for(120 * kSecond);  // the lock expires
  REQUIRE(at(1).replica->position().index > applied);
  SUBCASE("the log has the last change") {}
  SUBCASE("only a checkpoint has it") {
    for (auto& [id, node] : nodes) node.disk->checkpoint(0);
  }
  reboot(kOld);
  for (const std::uint64_t id : nodes_of(kOld)) CHECK(mark(id) == before);
  world.run_for(5 * kSecond);
  for (const std::uint64_t id : nodes_of(kOld)) CHECK(mark(id) == before);
  for (const Kind kind : kKinds) {
    const Mark last = mark(leader_of(kOld));
    REQUIRE(issue(kOld, kind));
    CHECK(mark(leader_of(kOld)).is_after(last));
  }
}

TEST_CASE_FIXTURE(FenceSites, "a snapshot brings the mark, and what `keep` has accepted") {
  const std::uint64_t copy = recover_learner();
  network.heal();
  REQUIRE(stop_of(kOld) == Stop::kEverything);
  const std::uint64_t absent = old_follower();
  crash(absent);
  REQUIRE(KeepRun(*this, kOld, leader_of(kOld), {}).wait());
  REQUIRE(issue(kOld, Kind::kLock));
  world.run_for(120 * kSecond);  // the lock expires
  for (const std::uint64_t id : nodes_of(kOld)) {
    if (id != absent) at(id).disk->checkpoint(0);
  }
  network.hides_reports = true;
  restart(absent);
  REQUIRE(fence(absent).stop() == Stop::kEverything);
  CHECK(stop_of(kOld) == Stop::kNothing);
  CHECK(at(absent).durable->compacted.index > mark(absent).index);
  CHECK(mark(absent) == mark(leader_of(kOld)));
  CHECK(stop_of(copy) == Stop::kEverything);
}

TEST_CASE_FIXTURE(FenceSites, "a recovery accepts an uncommitted tail only in a committed term") {
  crash(kLearner);
  DurableState& data = *at(kLearner).durable;
  const raft::Entry take = data.log.back();
  data.hard_state.commit_index = take.index;
  const auto covered_after = [&](raft::Term term) {
    data.log.push_back(
        {data.log.back().index + 1, term, raft::EntryType::kConfiguration,
         raft::Payload(at(1).replica->node().configuration().configuration.encode())});
    FakeDisk disk(world, at(kLearner).durable);
    return plan_recovery(disk.opened(), disk.state())->mark;
  };
  CHECK(covered_after(take.term) == Mark{take.term, take.index + 1});
  // A leader of an even later term may commit other entries of `take.term` in this one's place.
  CHECK(covered_after(take.term + 1) == Mark{take.term, take.index + 1});
  data.hard_state.commit_index = data.log.back().index;
  CHECK(covered_after(take.term + 1) == Mark{take.term + 1, take.index + 3});
}

TEST_CASE_FIXTURE(FenceSites, "a change in place of a copy's uncommitted tail fences the copy") {
  const std::uint64_t deposed = leader_of(kOld);
  network.cut(raft::NodeId(deposed));
  for (int take = 0; take < 9; ++take) {
    request(deposed, Kind::kId, [](auto number) { CHECK_FALSE(number); });
    world.run_for(1'000);
  }
  const std::uint64_t copy = recover(deposed, {0});
  restart(deposed);
  REQUIRE(issue(kOld, Kind::kInvoice));
  REQUIRE(mark(leader_of(kOld)).index <
          fence(deposed).introduction().newest_acceptance->mark.index);
  network.heal();
  CHECK(stop_of(copy) == Stop::kEverything);
}

TEST_CASE("the order in which marks are merged makes no difference") {
  Random random(1);
  const auto any_mark = [&random] {
    return Mark{raft::Term(random.below(3)), raft::Index(random.below(3)), random.below(3)};
  };
  for (int round = 0; round < 2'000; ++round) {
    std::vector<OtherCluster> news(4, {.id = 5, .address = "other:1"});
    for (OtherCluster& each : news) {
      if (random.chance(1, 2)) each.seen = any_mark();
      if (random.chance(1, 2)) each.has_ours = any_mark();
      if (random.chance(1, 2)) each.accepted = {5, any_mark(), random.chance(1, 2)};
    }
    OtherCluster in_turn{.id = 5};
    for (const OtherCluster& each : news) in_turn.merge(each);
    random.shuffle(news);
    // Members pass on merged marks, and repeat them.
    news[0].merge(news[1]);
    news[2].merge(news[3]);
    news[2].merge(news[0]);
    news[2].merge(news[1]);
    REQUIRE(news[2] == in_turn);
  }
}

// --- Members -------------------------------------------------------------------------------------

TEST_CASE_FIXTURE(FenceSites, "a learner's contact fences all members, also after a restart") {
  fence(kLearner).met(relative, "copy:1", {kSomeMark});
  CHECK(stop_of(kOld) == Stop::kEverything);
  network.hides_reports = true;
  reboot(kOld);
  CHECK(stop_of(kOld) == Stop::kEverything);
}

TEST_CASE_FIXTURE(FenceSites, "a fenced voter elects no leader that is unaware of the fence") {
  const std::uint64_t leader = leader_of(kOld), aware = old_follower(), unaware = aware % 3 + 1;
  const raft::MemberId candidate = at(unaware).replica->node().self();
  CHECK(fence(aware).may_vote_for(candidate));
  network.hides_reports = true;
  // Only the unaware node can win, because it has the longer log.
  network.cut(raft::NodeId(aware));
  REQUIRE(issue(kOld));
  fence(aware).met(relative, "copy:1", {kSomeMark});
  crash(leader);
  network.heal();
  CHECK_FALSE(world.run_until([this] { return !leaders_of(kOld).empty(); }));
  network.hides_reports = false;
  CHECK(leader_of(kOld) == unaware);
  CHECK_FALSE(issue(kOld));
}

TEST_CASE_FIXTURE(FenceSites,
                  "a failed write of `fence` is repeated, and the fence holds meanwhile") {
  bool succeeds = false;
  write_fence = [&succeeds](std::uint64_t, const FinishWrite& finish) { finish(succeeds); };
  fence(1).met(relative, "copy:1", {kSomeMark});
  CHECK(stop_of(kOld) == Stop::kEverything);
  CHECK(fence(1).report().stored_stop == Stop::kNothing);
  succeeds = true;
  world.run_for(kSecond);
  CHECK(fence(1).report().stored_stop == Stop::kEverything);
  CHECK(fence::stop_for(at(1).fence.others) == Stop::kEverything);
}

TEST_CASE_FIXTURE(FenceSites, "a node ignores the file `fence` of its earlier cluster") {
  fence(kLearner).met(relative, "copy:1", {kSomeMark});
  REQUIRE(stop_of(kOld) == Stop::kEverything);
  CHECK(issue(recover_learner()));
}

TEST_CASE_FIXTURE(FenceSites, "more clusters than a node can remember do not end its fence") {
  store::FenceFile& file = at(1).fence = {kOld};
  for (std::uint64_t id = 1; id <= fence::kOthersMax; ++id) {
    file.others.push_back({id << 40 | kOld, "gone:1", kSomeMark, {{id << 40 | kOld, kSomeMark}}});
  }
  reboot(kOld);
  REQUIRE(stop_of(kOld) == Stop::kNothing);
  for (std::uint64_t id = 100; id < 100 + 2 * fence::kOthersMax; ++id) {
    fence(id % 3 + 1).met(id << 40 | kOld, "copy:1", {kSomeMark});
    REQUIRE(fence(id % 3 + 1).stop() == Stop::kEverything);
    world.run_for(kSecond / 10);
  }
  reboot(kOld);
  CHECK(stop_of(kOld) == Stop::kEverything);
  CHECK(at(2).fence.others.size() == fence::kOthersMax);
}

// --- The search ----------------------------------------------------------------------------------

TEST_CASE_FIXTURE(FenceSites, "a site that returns issues nothing before a far copy has answered") {
  const Ids voters{1, 2, 3};
  REQUIRE(issue(recover_learner()));
  for (const std::uint64_t id : voters) network.cut(raft::NodeId(id));
  std::function<void()> come_back = [] {};
  SUBCASE("its network was down") {}
  SUBCASE("it has started before its network") { reboot(kOld); }
  SUBCASE("it was stopped") {
    for (const std::uint64_t id : voters) crash(id);
    come_back = [this] { reboot(kOld); };
  }
  SUBCASE("it was frozen") {
    for (const std::uint64_t id : voters) freeze(id);
    come_back = [&] { std::ranges::for_each(voters, std::bind_front(&Cluster::thaw, this)); };
  }
  world.run_for(9 * kSecond);
  network.distance = [](std::uint64_t from, std::uint64_t to) {
    return from == kLearner || to == kLearner ? 3 * kSecond / 4 : 0;
  };
  network.heal();
  come_back();
  for (int attempt = 0; attempt < 100; ++attempt) {
    for (const std::uint64_t id : leaders_of(kOld)) {
      request(id, Kind::kId, [](auto number) { CHECK_FALSE(number); });
    }
    world.run_for(kSecond / 20);
  }
  CHECK(stop_of(kOld) == Stop::kEverything);
}

TEST_CASE_FIXTURE(FenceSites,
                  "a copy that starts issues no invoice before the old site has answered") {
  const std::uint64_t copy = recover_learner();
  REQUIRE(issue(kOld, Kind::kInvoice));
  crash(kLearner);
  network.heal();
  network.distance = [](std::uint64_t, std::uint64_t to) { return to == kLearner ? kSecond : 0; };
  restart(kLearner);
  CHECK_FALSE(issue(copy, Kind::kInvoice));
}

TEST_CASE_FIXTURE(FenceSites, "after a normal start, the first leader serves at once") {
  std::uint64_t cluster = kOld;
  SUBCASE("all members run") {}
  SUBCASE("nothing listens at the old addresses of a recovered cluster") {
    crash_all();
    cluster = recover(kLearner, {});
  }
  reboot(cluster);
  leader_of(cluster);
  const raft::Time elected = world.now();
  CHECK(issue(cluster));
  CHECK(world.now() - elected < kSecond / 100);
}

TEST_CASE_FIXTURE(FenceSites, "a leader waits for the reports of connected members, but not long") {
  network.hides_reports = true;
  reboot(kOld);
  const std::uint64_t leader = leader_of(kOld);
  world.run_for(search_time / 2);
  CHECK(fence(leader).delays_requests());
  world.run_for(search_time);
  CHECK_FALSE(world.run_until([&] { return fence(leader).delays_requests(); }));
}

// --- Unrelated clusters --------------------------------------------------------------------------

TEST_CASE_FIXTURE(FenceSites, "an unrelated cluster fences only a node that was told to dial it") {
  constexpr std::uint64_t kUnrelated = 78, kLone = 9;
  cluster_id = kUnrelated;
  bootstrap(kLone);
  Stop old_stop = Stop::kNothing, lone_stop = Stop::kEverything;
  SUBCASE("both have one list") {
    cluster_list = {address_of(1), address_of(2), address_of(3), address_of(kLone)};
    reboot(kOld);
    old_stop = Stop::kEverything;
  }
  SUBCASE("only the stranger has a list") { cluster_list = {address_of(1), address_of(kLone)}; }
  SUBCASE("a lone node has a join address") { at(kLone).join_address = address_of(1); }
  SUBCASE("a member of a larger cluster has a join address") {
    at(1).join_address = address_of(kLone);
    reboot(kOld);
    lone_stop = Stop::kNothing;
  }
  reboot(kUnrelated);
  CHECK(issue(kUnrelated).has_value() == (lone_stop == Stop::kNothing));
  CHECK(stop_of(kUnrelated) == lone_stop);
  CHECK(stop_of(kOld) == old_stop);
}

TEST_CASE_FIXTURE(FenceSites,
                  "a stranger that dials as a member learns no mark, and fences nothing") {
  net::Hello hello;
  hello.cluster_id = kOld + 1;
  hello.from = {raft::NodeId(9), raft::Incarnation(1)};
  hello.to = at(1).replica->node().self();
  hello.addresses.peer = "stranger:1";
  hello.introduction.mark = kSomeMark;
  CHECK_FALSE(at(1).replica->check_hello(hello)->introduction);
  CHECK(stop_of(kOld) == Stop::kNothing);
  hello.cluster_id = relative;
  CHECK(at(1).replica->check_hello(hello)->introduction);
  CHECK(stop_of(kOld) == Stop::kEverything);
}

// --- Data of release 1.3.0 -----------------------------------------------------------------------

TEST_CASE_FIXTURE(FenceSites, "a fenced node that shows no mark stops nobody") {
  const std::uint64_t copy = recover_learner({1'000});
  fence(kLearner).met(kOld, address_of(1), {.is_fenced = true});
  CHECK(stop_of(copy) == Stop::kNothing);
}

TEST_CASE_FIXTURE(FenceSites, "a copy over which 1.3.0 has prevailed fences once it is met") {
  at(1).fence = {kOld, fence::OldVerdicts{.prevailed_over = {relative}}.as_marks()};
  reboot(kOld);
  world.run_for(kSecond);
  CHECK(stop_of(kOld) == Stop::kNothing);
  fence(2).met(relative, "copy:1", {kSomeMark});
  CHECK(stop_of(kOld) == Stop::kEverything);
}

TEST_CASE_FIXTURE(FenceSites,
                  "a node that 1.3.0 has fenced stays so, and shows no mark until `keep`") {
  for (auto& [id, node] : nodes) {
    node.fence = {kOld, fence::OldVerdicts{"copy:1", relative}.as_marks(), true};
  }
  for (int round = 0; round < 2; ++round) {
    reboot(kOld);
    CHECK(stop_of(kOld) == Stop::kEverything);
    CHECK(fence(1).introduction() == net::Introduction{.is_fenced = true});
  }
  SUBCASE("the file is rewritten") {}
  SUBCASE("the file stays") {
    write_fence = [](std::uint64_t, const FinishWrite& finish) { finish(false); };
  }
  REQUIRE(KeepRun(*this, kOld, 1, {[](const RecoveryPlan&) { return Forward{}; }}).wait());
  for (auto& [id, node] : nodes) node.disk->checkpoint(0);
  reboot(kOld);
  CHECK(stop_of(kOld) == Stop::kNothing);
  CHECK(fence(1).introduction().mark);
}

}  // namespace
}  // namespace ticketd::replica::testing
