// Drills in which the leader stops, dies or becomes faulty. All require at least three voters.
#include <functional>
#include <utility>
#include <vector>

#include "replica/replica.h"
#include "tests/sim/faults/drills.h"
#include "tests/sim/simulation.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

void Drills::await_successor(raft::Term term, Window window) {
  await("a new leader is ready", window, [this, term] {
    const Process* leader = simulation_.leader();
    return leader != nullptr && leader->replica().node().current_term() > term &&
           leader->replica().node().ready_to_serve();
  });
}

// --- Leaders that leave --------------------------------------------------------------------------

/// Checks that `cause` leads to a new leader within `latest`, in a single election.
void Drills::replace_leader(Micros latest, const std::function<void(Process&)>& cause) {
  Process& leader = *simulation_.leader();
  const raft::Term term = leader.replica().node().current_term();
  cause(leader);
  await_successor(term, {0, latest});
  const raft::Term next = simulation_.leader()->replica().node().current_term();
  require(next == term + 1, "drill: the leader of term ", term,
          " was not replaced in a single election: the new term is ", next);
}

void Drills::transfer_leadership() {
  replace_leader(kAtOnce, [this](Process& /*leader*/) { request_transfer(std::nullopt); });
}

/// Shuts the leader down cleanly. Its process restarts automatically.
void Drills::stop_leader() {
  replace_leader(kAtOnce, [](Process& leader) { leader.stop(); });
}

/// Kills the leader. The voters notice the closed connections and campaign one at a time, 1/16 of a
/// heartbeat interval apart. That is at least 780 us, enough for a whole election.
void Drills::kill_leader() {
  Process& leader = *simulation_.leader();
  const Micros turns = configuration().voter_count() * simulation_.knobs.raft.heartbeat_interval;
  replace_leader(longest(turns / 16) + kAtOnce, [](Process& killed) { killed.crash(); });
  require_service("the former leader is down", running());
  simulation_.operators.restart(leader);
}

// --- Leaders that stay faulty --------------------------------------------------------------------

/// Returns the time limit for an election that is triggered by timeouts. The limit is eight
/// election timeouts: two for the old leader to step down or for nodes to reconnect, and six for
/// election attempts. Six are enough, because only about 1% of attempts end in a split vote. (Two
/// timeouts must expire within 100 us of each other, and they are spread over at least 80 ms.)
Micros Drills::election_time_limit() const {
  return longest((2 + 6) * simulation_.knobs.raft.election_timeout_max);
}

/// Drops the leader's incoming messages, its outgoing messages, or both.
void Drills::cut_off_leader() {
  const raft::Options& raft = simulation_.knobs.raft;
  Process& leader = *simulation_.leader();
  Cuts cuts = links_of({&leader});
  if (random_.chance(2, 3)) {
    std::erase_if(cuts, [&leader, drops_incoming = random_.chance(1, 2)](const Cut& each) {
      return (drops_incoming ? each.from : each.to) == leader.index();
    });
  }
  cut(cuts);
  // The followers' election timeouts began with the last heartbeat, up to one interval ago.
  const Micros earliest = shortest(raft.election_timeout_min) - longest(raft.heartbeat_interval);
  await_successor(leader.replica().node().current_term(),
                  {earliest - kAtOnce, election_time_limit()});
  require_service("the former leader is cut off", running({&leader}));
  heal(cuts);
}

/// Makes the leader's disk hang. Sometimes sends only reads, so that the leader has no slow write
/// that would reveal the hang.
void Drills::hang_leader() {
  Process& leader = *simulation_.leader();
  leader.disk().hang_until(simulation_.events.now() + kUntilHealed);
  require_service("the leader's disk hangs", running({&leader}),
                  random_.chance(1, 2) ? Probes::Kinds::kAll : Probes::Kinds::kOnlyReads);
  leader.disk().heal();
}

/// Makes a new leader's disk hang while the leader has nothing to write. The hang begins after the
/// leader has saved its first entry, but before that entry is committed. To delay the commit, the
/// drill makes some followers need a snapshot. Requires five voters.
void Drills::hang_successor() {
  Process& leader = *simulation_.leader();
  const raft::Term term = leader.replica().node().current_term();
  std::vector<Process*> laggards = running({&leader});
  std::erase_if(laggards, [this](const Process* each) {
    return !configuration().is_voter(each->durable().member());
  });
  while (laggards.size() > configuration().voter_count() - configuration().quorum_size()) {
    std::swap(laggards[random_.below(laggards.size())], laggards.back());
    laggards.pop_back();
  }
  cut(links_of(laggards));
  // Compaction takes two checkpoints: the first stores the entries, and the second discards them.
  const Micros wait =
      std::max(simulation_.knobs.checkpoint_interval, simulation_.knobs.checkpoint_wait_max);
  const std::uint64_t log_tail = std::exchange(simulation_.knobs.log_tail, 0);
  for (int checkpoints = 0; checkpoints < 2; ++checkpoints) {
    require_service("a minority is cut off", {&leader});
    simulation_.run_for(wait + kAtOnce);
  }
  simulation_.knobs.log_tail = log_tail;
  heal(links_of(laggards));
  cut(links_of({&leader}));
  await("a new leader saves its first entry", {0, kDefaultTimeout}, [this, term] {
    const Process* next = simulation_.leader();
    return next != nullptr && next->replica().node().current_term() > term &&
           !next->disk().writing();
  });
  Process& successor = *simulation_.leader();
  successor.disk().hang_until(simulation_.events.now() + kUntilHealed);
  require_service("the new leader's disk hangs", running({&leader, &successor}));
  successor.disk().heal();
  heal(links_of({&leader}));
}

/// Kills a leader that is low on disk space, and checks that the cluster accepts changes again.
void Drills::kill_full_leader() {
  // Time until low disk space is reported. A node measures its free space at each checkpoint, at
  // most a second after a change, and reports it every five heartbeats.
  constexpr Micros kReportDelay = 2'000'000;
  // The cluster refuses changes for 10 s after a report of low disk space. The drill waits this
  // long before it sends requests.
  constexpr Micros kReportLifetime = 10'000'000;
  Process& leader = *simulation_.leader();
  require_service("all nodes are healthy", {&leader});
  leader.disk().set_space(true, false);
  simulation_.run_for(kReportDelay);
  leader.crash();
  simulation_.run_for(kReportLifetime);
  require_service("a voter that was low on space is down", running());
  simulation_.operators.restart(leader);
}

/// Cuts all links for the maximum duration of a fault. Checks that a leader is elected promptly
/// once the links are restored.
void Drills::cut_all_links() {
  const raft::Term term = simulation_.leader()->replica().node().current_term();
  const Micros end =
      simulation_.events.now() + Faults::longest(simulation_.plan, simulation_.knobs);
  std::vector<std::function<void()>> checks;
  for (const auto& workload : simulation_.workloads) {
    if (auto check = workload->prepare_isolation(*this)) checks.push_back(std::move(check));
  }
  cut(links_of(running()));
  for (const auto& check : checks) check();
  simulation_.run_for(end - simulation_.events.now());
  heal(links_of(running()));
  await_successor(term, {0, election_time_limit()});
}

}  // namespace ticketd::sim
