// Drills in which operators send impossible or conflicting requests. Any answer is acceptable, but
// the membership must be valid afterwards.
#include <algorithm>
#include <set>

#include "replica/replica.h"
#include "tests/sim/faults/drills.h"
#include "tests/sim/simulation.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

namespace {

/// An id that no node has yet.
constexpr raft::NodeId kUnusedId(1'000'000);

}  // namespace

/// Sends an invalid join request, which the cluster must refuse. If the request were accepted, the
/// convergence check would find a member without a process.
void Drills::request_impossible_join() {
  net::JoinCall call;
  call.node = kUnusedId;
  call.join_token = 1;
  call.replace = random_.chance(1, 2);
  call.learner = random_.chance(1, 2);
  call.addresses.peer = "10.9.9.9:9000";
  call.newest_format = raft::kNewestLogFormat;
  switch (random_.below(4)) {
    case 0:
      call.addresses.peer = random_process().address();
      break;
    case 1:
      call.addresses.peer = "10.9.9.9:port";
      break;
    case 2:
      call.newest_format = raft::kOldestLogFormat;
      break;
    default:
      call.is_member = true;
  }
  simulation_.network.client_call(*simulation_.leader(), call, kAtOnce, [](const auto&) {});
  simulation_.run_for(kAtOnce);
  await_convergence_();
}

/// Sends overlapping requests that all name the same node id. Each request removes the node,
/// transfers leadership to it, or adds a new voter or learner with that id. Most join requests ask
/// to replace the existing node, although it is still running.
void Drills::request_conflicting_changes() {
  const raft::NodeId node = random_.chance(1, 4) ? kUnusedId : random_process().node_id();
  std::set<raft::NodeId> voters;
  for (const raft::Member& member : configuration().members()) {
    if (member.voter) voters.insert(member.id.node);
  }
  Operators& operators = simulation_.operators;
  for (std::uint64_t left = random_.between(2, 5); left > 0; --left) {
    Process& asked = simulation_.leader() != nullptr ? *simulation_.leader() : random_process();
    const std::uint64_t request = random_.below(6);
    if (request == 0) {
      const auto oldest = std::ranges::find(configuration().members(), node,
                                            [](const raft::Member& each) { return each.id.node; });
      const bool is_known = oldest != configuration().members().end();
      const raft::MemberId victim = is_known ? oldest->id : raft::MemberId{node, {}};
      operators.request_removal(asked, victim, random_.chance(1, 2));
      voters.erase(node);
    } else if (request == 1) {
      simulation_.network.client_call(asked, net::TransferCall{node}, kAtOnce, [](const auto&) {});
    } else {
      const bool replace = random_.chance(7, 8);
      operators.join(simulation_.add_process(node), replace, random_.chance(1, 3));
    }
    // Vary the delay, so that the next request may arrive during the admission (about 1 ms), while
    // the new node catches up (10 ms or more), or afterwards.
    simulation_.run_for(log_uniform(random_, 200, 50'000));
  }
  simulation_.run_for(kAtOnce);
  await_convergence_();
  await("each node is listed only once, and all expected voters are present", {0, kDefaultTimeout},
        [&] {
          std::set<raft::NodeId> nodes;
          std::set<raft::NodeId> lost = voters;
          for (const raft::Member& member : configuration().members()) {
            if (!nodes.insert(member.id.node).second) return false;
            if (member.voter) lost.erase(member.id.node);
          }
          return lost.empty();
        });
}

}  // namespace ticketd::sim
