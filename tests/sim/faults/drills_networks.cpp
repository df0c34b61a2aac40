// Drills with far machines, thin links, and connections that pass only small messages.
#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "replica/replica.h"
#include "tests/sim/faults/drills.h"
#include "tests/sim/simulation.h"
#include "tests/sim/ticket/ticket_request_kinds.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

namespace {

Micros report_interval(const Knobs& knobs) { return 5 * knobs.raft.heartbeat_interval; }

/// Time for all members to learn of a longer round trip: up to three periods of measurement.
Micros measuring_time(const Knobs& knobs) { return 3 * (kSecond + 4 * report_interval(knobs)); }

/// Time for a leader to notice that it is far, and to hand over.
Micros time_to_hand_over(const Knobs& knobs) {
  const Micros hesitation = std::max(3 * kSecond, 12 * report_interval(knobs));
  return measuring_time(knobs) + hesitation + 4 * knobs.round_trip_max;
}

/// Returns the size of a request that fills the link until reports are late and timeouts expire.
std::size_t bytes_that_fill(std::uint64_t bytes_per_second, const Knobs& knobs) {
  const Micros span = 2 * knobs.raft.election_timeout_max + 3 * report_interval(knobs);
  return bytes_per_second * span / kSecond;
}

}  // namespace

/// Members remember earlier changes of leader for minutes, and avoid more. A restart ends that.
void Drills::network_drill(bool is_enabled, void (Drills::*action)()) {
  drill(is_enabled && has_room(), [this, action] {
    const std::vector<Process*> members = running();
    for (Process* member : members) member->crash();
    for (Process* member : members) simulation_.operators.restart(*member);
    require(settle(), "drill: the cluster did not recover from a restart of all nodes");
    simulation_.run_for(2 * report_interval(simulation_.knobs));
    (this->*action)();
    simulation_.network.reset_uplinks();
    simulation_.run_for(simulation_.knobs.round_trip_max + 3 * report_interval(simulation_.knobs));
    await_convergence_();
  });
}

void Drills::require_no_election(std::string_view cause, const std::function<void()>& action) {
  const Process& leader = *simulation_.leader();
  const raft::Term term = leader.replica().node().current_term();
  simulation_.log(leader, "must keep leading while ", cause);
  action();
  require(leader.replica().leads() && leader.replica().node().current_term() == term,
          "drill: the leader was deposed while ", cause);
}

/// Sends the request only once, because repetitions could fill a thin link forever.
void Drills::send_large_request(Process& asked, std::size_t bytes) {
  Probes probes(simulation_, asked, bytes);
  probes.all_done();
  simulation_.run_for(election_time_limit());
  probes.give_up();
}

void Drills::require_large_request(Process& asked) {
  Probes probes(simulation_, asked, 2 * kPacketBytes);
  await("a large request is served", {0, LivenessChecks::follower_timeout(simulation_.knobs)},
        [&probes] { return probes.all_done(); });
}

Process& Drills::random_follower() {
  std::vector<Process*> followers = running({simulation_.leader()});
  std::erase_if(followers, [this](const Process* each) {
    return !configuration().is_voter(each->durable().member());
  });
  return *followers[random_.below(followers.size())];
}

void Drills::all_links_are_thin() {
  const std::uint64_t speed = draw_thin_link(random_, simulation_.knobs);
  for (Process* each : running()) simulation_.network.uplink(each->index()) = {0, speed};
  // Reports now take longer, and members measure that only on links without load.
  simulation_.run_for(measuring_time(simulation_.knobs));
  require_no_election("all links are thin", [&] {
    send_large_request(random_process(), bytes_that_fill(speed, simulation_.knobs));
    require_service("all links are thin", running());
  });
}

/// A leader with a bad network is replaced, and a follower with one disturbs nobody.
void Drills::one_network_is_bad() {
  const FaultSet& faults = simulation_.plan.faults;
  const bool is_thin =
      faults.has(Fault::kThinLinks) && (!faults.has(Fault::kWrongMtu) || random_.chance(1, 2));
  const std::uint64_t speed = draw_thin_link(random_, simulation_.knobs);
  const std::size_t bytes = is_thin ? bytes_that_fill(speed, simulation_.knobs) : 2 * kPacketBytes;
  const char* trouble = is_thin ? "a thin link" : "a wrong MTU";
  Process& bad = random_.chance(2, 3) ? *simulation_.leader() : random_follower();
  simulation_.log(bad, "begins the drill with ", trouble);
  simulation_.network.uplink(bad.index()) = {0, is_thin ? speed : kUnlimited, !is_thin};
  if (&bad == simulation_.leader()) {
    Process& follower = random_follower();
    send_large_request(random_.chance(1, 2) ? bad : follower, bytes);
    require(simulation_.leader() != nullptr && simulation_.leader() != &bad,
            "drill: a leader with ", trouble, " was not replaced");
    require_large_request(follower);
  }
  require_no_election("only a follower has a bad network", [&] {
    send_large_request(random_process(), bytes);
    require_large_request(*simulation_.leader());
  });
}

/// A near voter takes over and stays, unless an operator chooses the far one.
void Drills::leader_is_far() {
  const Knobs& knobs = simulation_.knobs;
  const Micros handover_limit = time_to_hand_over(knobs);
  Process& far = *simulation_.leader();
  simulation_.log(far, "moves to a round trip of ", knobs.round_trip_max, " us");
  simulation_.network.uplink(far.index()).position = knobs.round_trip_max / 2;
  await("a near voter leads", {0, handover_limit},
        [&] { return simulation_.leader() != nullptr && simulation_.leader() != &far; });
  require_no_election("it is near a majority", [&] { longest_wait(running(), handover_limit); });

  await_convergence_();  // the far voter may need a snapshot
  request_transfer(far.node_id());
  await("the far voter leads on request", {0, 3 * knobs.round_trip_max},
        [&] { return simulation_.leader() == &far; });
  require_no_election("an operator has chosen it", [&] { simulation_.run_for(handover_limit); });
  require_no_election("its connections break once", [&] {
    for (const Process* each : running()) {
      simulation_.network.close_sessions_to(*each, [&](raft::MemberId from) {
        return each == &far || from == far.durable().member();
      });
    }
    simulation_.run_for(election_time_limit());
  });
  const raft::Term term = far.replica().node().current_term();
  far.crash();
  await_successor(term, {0, 5 * knobs.round_trip_max + knobs.raft.heartbeat_interval});
  simulation_.operators.restart(far);
}

/// More entries are always on their way to the learner than a near one may lack.
void Drills::learner_is_far() {
  constexpr Micros kEntriesPerRoundTrip = 100, kRoundTripsMax = 40;
  Knobs& knobs = simulation_.knobs;
  const std::uint64_t log_tail = std::exchange(knobs.log_tail, Knobs().log_tail);
  Process& far = random_follower();
  simulation_.network.uplink(far.index()).position = knobs.round_trip_max / 2;
  readmit(far);
  const RequestKind take = ticket_request_kinds(simulation_).front();
  const Micros deadline =
      simulation_.events.now() + measuring_time(knobs) + kRoundTripsMax * knobs.round_trip_max;
  require_no_election("a far learner catches up", [&, &leader = *simulation_.leader()] {
    while (!configuration().is_voter(far.durable().member())) {
      require(simulation_.events.now() < deadline, "drill: a far learner is not promoted");
      take.ask(leader, [](const Response&) {});
      simulation_.run_for(knobs.round_trip_max / kEntriesPerRoundTrip);
    }
  });
  knobs.log_tail = log_tail;
}

/// While the faults stay as they are, a leader that reaches all running voters may only make way
/// for one that does too, and has not led yet. So elections end, and do not just become rarer.
void Drills::require_elections_to_end(const Cuts& cuts) {
  std::set<const Process*> former;
  while (true) {
    const Process& leader = *simulation_.leader();
    const raft::Term term = leader.replica().node().current_term();
    require(former.insert(&leader).second, "drill: elections do not end: process ", leader.index(),
            " leads again in term ", term);
    for (const Cut& each : cuts) {
      require(each.from != leader.index() && each.to != leader.index(), "drill: process ",
              leader.index(), " has taken over, although it reaches fewer voters");
    }
    const auto has_left = [&leader] { return !leader.replica().leads(); };
    if (!simulation_.run_until(has_left, time_to_hand_over(simulation_.knobs), 1)) return;
    await_successor(term, {0, election_time_limit()});
  }
}

/// The leader is far, but some links between the near voters are down, and perhaps a voter too.
void Drills::followers_are_divided() {
  Process& far = *simulation_.leader();
  const bool may_crash =
      configuration().voter_count() >= 5 && simulation_.plan.faults.has(Fault::kCrashes);
  Process* dead = may_crash && random_.chance(1, 2) ? &random_follower() : nullptr;
  if (dead != nullptr) dead->crash();
  std::vector<std::uint32_t> near;
  for (const Process* each : running({&far})) {
    if (configuration().is_voter(each->durable().member())) near.push_back(each->index());
  }
  const Cuts cuts = draw_partition(random_, near);
  simulation_.log(far, "moves away, and ", cuts.size(), " paths between its followers are cut");
  simulation_.network.uplink(far.index()).position = simulation_.knobs.round_trip_max / 2;
  cut(cuts);
  require_elections_to_end(cuts);
  heal(cuts);
  if (dead != nullptr) simulation_.operators.restart(*dead);
}

}  // namespace ticketd::sim
