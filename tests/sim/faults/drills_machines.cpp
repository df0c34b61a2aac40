// Drills that measure how long clients wait while machines are half alive.
#include <algorithm>
#include <functional>
#include <string>
#include <vector>

#include "replica/replica.h"
#include "tests/sim/faults/drills.h"
#include "tests/sim/simulation.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

/// Takes numbers at random members for `span`, and repeats each request until it is served.
Micros Drills::longest_wait(const std::vector<Process*>& asked, Micros span) {
  constexpr Micros kPauseMax = 200'000;
  Micros longest_so_far = 0;
  for (const Micros end = simulation_.events.now() + span; simulation_.events.now() < end;) {
    const Micros began = simulation_.events.now();
    Probes probes(simulation_, *asked[random_.below(asked.size())]);
    if (!simulation_.run_until([&probes] { return probes.all_done(); }, kDefaultTimeout, 1)) {
      fail("drill: a healthy member does not serve:", probes.refusals());
    }
    longest_so_far = std::max(longest_so_far, simulation_.events.now() - began);
    simulation_.run_for(random_.between(1, kPauseMax));
  }
  return longest_so_far;
}

/// Replaces the disk, and waits until the node runs again as a learner.
void Drills::readmit(Process& process) {
  process.crash();
  simulation_.operators.mark_lost(process.durable().member());
  process.replace_disk();
  simulation_.operators.join(process, true, simulation_.operators.stays_learner(process.node_id()));
  await("a node is readmitted", {0, kDefaultTimeout}, [&process] { return process.up(); });
}

/// Replaces the disk. Returns when the leader has begun a random step of the node's return.
void Drills::begin_repair(Process& process) {
  readmit(process);
  const raft::MemberId member = process.durable().member();
  const raft::Node& leader = simulation_.leader()->replica().node();
  for (std::uint64_t steps = random_.below(3); steps > 0; --steps) {
    const raft::ConfigurationAt before = leader.configuration();
    if (!before.configuration.find(member)->promote) return;
    await("a repair takes its next step", {0, kDefaultTimeout},
          [&] { return leader.configuration().index != before.index; });
  }
}

/// The other members must serve within two election timeouts, and soon as if nothing were wrong.
void Drills::one_machine_is_bad() {
  const FaultSet& faults = simulation_.plan.faults;
  const Micros timeout = simulation_.knobs.raft.election_timeout_max;
  Process& bad = random_.chance(1, 2) ? *simulation_.leader() : random_process();
  struct Trouble {
    Fault fault;
    std::string name;
    std::function<void()> begin;
  };
  std::vector<Trouble> troubles = {
      {Fault::kHungDisk, "a hung disk",
       [&] { bad.disk().hang_until(simulation_.events.now() + kUntilHealed); }},
      {Fault::kSlowDisk, "a slow disk",
       [&] { bad.disk().slow_down(log_uniform(random_, timeout / 3, 4 * timeout)); }},
      {Fault::kFullDisk, "a nearly full disk", [&] { bad.disk().set_space(true, false); }},
      {Fault::kFullDisk, "a full disk", [&] { bad.disk().set_space(true, true); }},
  };
  std::erase_if(troubles, [&faults](const Trouble& each) { return !faults.has(each.fault); });
  const Trouble& trouble = troubles[random_.below(troubles.size())];
  if (faults.has(Fault::kWipes) && random_.chance(1, 2)) begin_repair(bad);
  simulation_.log(bad, "begins the drill with ", trouble.name);
  trouble.begin();
  const auto require_waits = [&](Micros span, Micros limit) {
    const Micros waited = longest_wait(running({&bad}), span);
    require(waited <= limit, "drill: a client waited ", waited, " us, although only process ",
            bad.index(), " has ", trouble.name);
  };
  require_waits(2 * kSecond + 2 * timeout, longest(2 * timeout));
  require_waits(kSecond / 2, 3 * kAtOnce);
  bad.disk().heal();
}

/// Slow disks mean slow numbers. They depose no leader, and prevent no election.
void Drills::all_disks_are_slow() {
  const Knobs& knobs = simulation_.knobs;
  // The default options allow a second.
  const Micros write_max = std::min(knobs.request_timeout / 5, 2 * knobs.raft.election_timeout_max);
  const Micros write = random_.between(write_max / 4, write_max);
  Process& leader = *simulation_.leader();
  const raft::Term term = leader.replica().node().current_term();
  simulation_.log(leader, "begins the drill in which all writes take ", write, " us");
  for (Process* process : running()) process->disk().slow_down(write);
  longest_wait(running(), 6 * write);
  require(leader.replica().leads() && leader.replica().node().current_term() == term,
          "drill: the leader was deposed, although all disks are as slow as its own");
  if (configuration().voter_count() >= 3 && simulation_.plan.faults.has(Fault::kCrashes)) {
    if (random_.chance(1, 2)) random_process().disk().heal();
    leader.crash();
    await_successor(term, {0, election_time_limit() + 12 * write});
    simulation_.operators.restart(leader);
  }
  for (Process* process : running()) process->disk().heal();
}

}  // namespace ticketd::sim
