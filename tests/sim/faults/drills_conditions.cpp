// Degraded states of the cluster. Each function describes one, and AvailabilityChecks imposes it.
#include <algorithm>
#include <memory>
#include <utility>

#include "base/text/format.h"
#include "replica/replica.h"
#include "tests/sim/checks/availability_checks.h"
#include "tests/sim/checks/convergence_checks.h"
#include "tests/sim/faults/drills.h"
#include "tests/sim/simulation.h"
#include "tests/sim/ticket/ticket_request_kinds.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

namespace {

/// Time limit for a request that waits for no timer, except for a few group commits.
constexpr Micros kPrompt = 3 * Drills::kAtOnce;
/// A member serves the tree only if it has had contact with the leader within a second.
constexpr Micros kTreeContact = 1'500'000;

Expected always_served(const Process& /*process*/, Need /*need*/) { return Expected::kServed; }

}  // namespace

void Drills::check_availability() {
  const Plan& plan = simulation_.plan;
  RequestKinds kinds = ticket_request_kinds(simulation_);
  for (std::size_t i = 0; i < simulation_.workloads.size(); ++i) {
    if (plan.workload_clients[i] == 0) continue;
    std::ranges::move(simulation_.workloads[i]->request_kinds(), std::back_inserter(kinds));
  }
  AvailabilityChecks availability(simulation_, random_, std::move(kinds));
  await_empty_members(simulation_);
  // The reports of low space from the time of the faults may still be in effect.
  require_service("all nodes are healthy", {simulation_.leader()});
  availability.prepare();

  const bool has_spare = configuration().voter_count() >= 3;
  std::vector<Condition (Drills::*)()> conditions = {&Drills::other_cluster_is_met,
                                                     &Drills::all_is_slow};
  const auto add = [&](bool is_enabled, Condition (Drills::*make)()) {
    if (is_enabled) conditions.push_back(make);
  };
  add(plan.faults.has(Fault::kFullDisk), &Drills::space_is_low);
  add(plan.faults.has(Fault::kPartitions) && has_spare, &Drills::member_is_cut_off);
  add(plan.faults.has(Fault::kHungDisk) && has_spare, &Drills::member_is_stalled);
  add(plan.faults.has(Fault::kTransfers) && has_spare, &Drills::leadership_moves);
  add(plan.faults.has(Fault::kStops) && has_spare, &Drills::leaders_restart);
  add(plan.faults.has(Fault::kCrashes) && has_spare, &Drills::leader_is_dead);
  add(plan.faults.has(Fault::kMembership), &Drills::joiner_is_stalled);
  const std::vector<Process*> members = running();
  const Condition condition = (this->*conditions[random_.below(conditions.size())])();
  simulation_.log(*members.front(), "begins the drill in which ", condition.name);
  const raft::Term term = simulation_.leader()->replica().node().current_term();
  availability.run(condition, members);
  const Process* leader = simulation_.leader();
  require(condition.disrupts || condition.may_change_leader ||
              (leader != nullptr && leader->replica().node().current_term() == term),
          "drill: the leader was deposed while ", condition.name);
  await_empty_members(simulation_);
  require_true_totals();
}

/// Space matters only if no majority of the voters has any.
Condition Drills::space_is_low() {
  std::vector<Process*> members = running();
  std::erase_if(members, [this](const Process*) { return random_.chance(1, 2); });
  const auto with_space = std::ranges::count_if(running(members), [this](const Process* each) {
    return configuration().is_voter(each->durable().member());
  });
  const bool stops = std::cmp_less(with_space, configuration().quorum_size());
  const auto set_low = [members](bool is_low) {
    for (Process* member : members) member->disk().set_space(is_low, false);
  };
  // A node measures its space at the checkpoint after a change, and once a second while it is low.
  // It reports the result every five heartbeats.
  constexpr Micros kReported = 2'500'000;
  // Write an entry, so that a checkpoint follows. An earlier report may still prevent it.
  constexpr Micros kWriteAgain = 100'000;
  const auto has_written = std::make_shared<bool>(false);
  const auto write = [this, has_written, take = ticket_request_kinds(simulation_).front()] {
    if (*has_written) return;
    take.ask(*simulation_.leader(), [has_written](const Response& response) {
      if (is_served(response)) *has_written = true;
    });
  };
  return {.name = formatted("{} members are low on space", members.size()),
          .expected =
              [stops](const Process&, Need need) {
                return stops && need == Need::kSpace ? Expected::kNoSpace : Expected::kServed;
              },
          .begin =
              [set_low, has_written] {
                set_low(true);
                *has_written = false;
              },
          .end = [set_low] { set_low(false); },
          .renew = write,
          .renewal_max = kWriteAgain,
          .onset = kReported + kWriteAgain,
          .recovery = kReported,
          .may_change_leader = true,
          .patience = kPrompt};
}

/// Half of the time, the member is the leader. It must not serve reads while it still thinks so.
Condition Drills::member_is_cut_off() {
  Process& member = random_.chance(1, 2) ? *simulation_.leader() : random_process();
  const bool leads = &member == simulation_.leader();
  const Micros settled = election_time_limit() + kTreeContact;
  return {.name = formatted("process {} is cut off", member.index()),
          .expected =
              [&member](const Process& asked, Need need) {
                return &asked == &member && need != Need::kMember ? Expected::kNoLeader
                                                                  : Expected::kServed;
              },
          .begin = [this, &member] { cut(links_of({&member})); },
          .end = [this, &member] { heal(links_of({&member})); },
          .onset = settled,
          .recovery = settled,
          .disrupts = leads,
          .fails_at_once = true,
          .patience = kPrompt};
}

/// The member is alive, but its disk makes no progress. An operator may choose it as the leader.
Condition Drills::member_is_stalled() {
  const std::vector<Process*> followers = running({simulation_.leader()});
  Process& member = *followers[random_.below(followers.size())];
  const bool is_chosen = random_.chance(1, 2);
  const Micros settled = is_chosen ? 2 * election_time_limit() + kTreeContact : kTreeContact;
  // The leader looks once a second, and stops counting a member that has lacked an entry for 3 s.
  constexpr Micros kNoticed = 6'000'000;
  const auto had_all_at = std::make_shared<Micros>();
  const auto check_status = [this, &member, had_all_at, settled] {
    const Micros now = simulation_.events.now();
    if (member.durable().last_index() >= simulation_.oracle.reference.last()) *had_all_at = now;
    if (now < std::max(*had_all_at, member.disk().hung_since()) + settled + kNoticed) return;
    require(simulation_.leader() != nullptr, "drill: no leader while a follower's disk hangs");
    for (const net::MemberView& view : simulation_.leader()->replica().report().status().members) {
      require(view.behind.empty() || view.member.id == member.durable().member(), "drill: member ",
              view.member.id, " is healthy, but the leader says that it ", view.behind);
      require(!view.behind.empty() || view.member.id != member.durable().member(),
              "drill: the leader counts on member ", view.member.id, ", whose disk hangs");
    }
  };
  return {.name = formatted("the disk of process {} hangs", member.index()),
          .expected =
              [&member](const Process& asked, Need) {
                return &asked == &member ? Expected::kAnything : Expected::kServed;
              },
          .begin =
              [this, &member, is_chosen] {
                member.disk().hang_until(simulation_.events.now() + kUntilHealed);
                if (is_chosen) request_transfer(member.node_id());
              },
          .end = [&member] { member.disk().heal(); },
          .renew = check_status,
          .renewal_max = kSecond,
          .onset = settled,
          .recovery = settled,
          .disrupts = is_chosen,
          .patience = kPrompt};
}

/// A node has been admitted, and answers heartbeats, but cannot save the log.
Condition Drills::joiner_is_stalled() {
  Process& joiner = simulation_.add_process(raft::NodeId(2'000'000));
  simulation_.operators.join(joiner, false, false);
  await("a node is admitted", {0, kDefaultTimeout}, [&joiner] { return joiner.up(); });
  return {.name = "the disk of a new node hangs",
          .expected = always_served,
          // Hang only once, because the node may be a voter afterwards.
          .begin =
              [this, &joiner, is_first = true]() mutable {
                if (!std::exchange(is_first, false)) return;
                joiner.disk().hang_until(simulation_.events.now() + kUntilHealed);
              },
          .end = [&joiner] { joiner.disk().heal(); },
          .patience = kPrompt};
}

/// A planned change of leader fails no request.
Condition Drills::leadership_moves() {
  return {.name = "leadership is transferred again and again",
          .expected = always_served,
          .renew = [this] { request_transfer(std::nullopt); },
          .renewal_max = log_uniform(random_, kSecond / 4, 4 * kSecond),
          .may_change_leader = true};
}

/// A leader that shuts down fails no request at the other members. It restarts automatically.
Condition Drills::leaders_restart() {
  const Micros settled = election_time_limit() + kTreeContact;
  return {.name = "one leader after the other is restarted",
          .expected = always_served,
          .renew = [this] { simulation_.leader()->stop(); },
          .renewal_max = 2 * settled,
          .recovery = settled,
          .may_change_leader = true,
          .restarts = true};
}

/// The other members wait for the next leader, and repeat what docs/internals/requests.md lists.
Condition Drills::leader_is_dead() {
  // If the first election fails, requests may time out. Every member waits for at least this long.
  constexpr Micros kQuickElection = 150'000;
  struct Death {
    Process* victim = nullptr;
    bool had_slow_election = false;
  };
  const auto death = std::make_shared<Death>();
  const auto kill = [this, death] {
    death->victim = simulation_.leader();
    death->victim->crash();
    simulation_.events.after(kQuickElection, [&simulation = simulation_, death] {
      const Process* next = simulation.leader();
      if (next == nullptr || !next->replica().node().ready_to_serve())
        death->had_slow_election = true;
    });
  };
  const Micros settled = election_time_limit() + kTreeContact;
  return {.name = "the former leader is dead",
          .expected =
              [death](const Process&, Need) {
                return death->had_slow_election ? Expected::kAnything : Expected::kServed;
              },
          .begin = kill,
          .end = [this, death] { simulation_.operators.restart(*death->victim); },
          .onset = settled,
          .recovery = settled,
          .may_change_leader = true,
          .restarts = true,
          .loses_answers = true,
          .patience = kPrompt};
}

/// A voter meets another cluster with the same data, whose changes are accepted later. The
/// acceptance comes in a report, because `keep` would also move the numbers.
Condition Drills::other_cluster_is_met() {
  Process* voter = nullptr;
  while (voter == nullptr || !configuration().is_voter(voter->durable().member())) {
    voter = &random_process();
  }
  const std::uint64_t other = simulation_.cluster_id ^ std::uint64_t{0xff} << 32;
  const auto mark_now = [this] {
    return fence::Mark{raft::Term(1), raft::Index(simulation_.events.now())};
  };
  const auto meet = [=] {
    voter->on_loop([voter, other, mark = mark_now()] {
      voter->replica().peers().fence().met(other, "10.9.9.9:9000", {mark});
    });
  };
  const auto accept = [=] {
    net::MemberStatus status;
    status.fence.emplace().others = {{.id = other, .accepted = {{other, mark_now()}}}};
    voter->on_loop([voter, status] {
      voter->replica().peers().fence().reported(voter->durable().member(), status);
    });
  };
  const Micros settled = election_time_limit() + kTreeContact;
  return {.name = "another cluster has changes that are not accepted",
          .expected =
              [](const Process&, Need need) {
                if (need == Need::kLeader) return Expected::kAnything;
                return need == Need::kMember ? Expected::kServed : Expected::kNotServed;
              },
          .begin = meet,
          .end = accept,
          .onset = settled,
          .recovery = settled,
          .disrupts = true,
          .patience = kPrompt};
}

/// Each message and each write takes a good part of the time that its sender is willing to wait.
Condition Drills::all_is_slow() {
  Knobs& knobs = simulation_.knobs;
  // Without a cache, a request also waits for the reads of all entries before its own.
  const Micros steps = simulation_.plan.faults.has(Fault::kColdState) ? 128 : 32;
  // A member of the tree must confirm its contact with the leader within a second.
  const Micros step = std::min(knobs.raft.election_timeout_min / 5,
                               std::min(knobs.request_timeout / 2, kSecond) / steps);
  const auto set = [this, &knobs, step](Micros longest_step) {
    // A drift of 5% distorts round trips so much that one voter would seem to be nearer.
    for (Process* each : running()) each->set_drifting(longest_step != step);
    knobs.delay_min = knobs.write_min = longest_step / 2;
    knobs.delay_max = knobs.write_max = longest_step;
  };
  return {.name = "the network and the disks are slow",
          .expected = always_served,
          .begin = [set, step] { set(step); },
          .end = [set, usual = knobs.delay_max] { set(usual); },
          // Three reports. In a shorter gap, only some links would be measured as short.
          .gap_min = 15 * knobs.raft.heartbeat_interval,
          .limits_load = true};
}

void Drills::while_slow(const std::function<void()>& action) {
  const Condition slow = all_is_slow();
  slow.begin();
  action();
  slow.end();
}

void Drills::request_transfer(std::optional<raft::NodeId> target) {
  Process* leader = simulation_.leader();
  if (leader == nullptr) return;
  simulation_.network.client_call(*leader, net::TransferCall{target}, kAtOnce, [](const auto&) {});
}

}  // namespace ticketd::sim
