#include <cstddef>
#include <thread>

#include "base/text/format.h"
#include "jepsen/nemesis/choose.h"
#include "jepsen/nemesis/nemeses.h"
#include "jepsen/nemesis/peer_frames.h"

namespace ticketd::jepsen {

namespace {

using std::chrono::milliseconds;

struct Halves {
  std::uint32_t voter;
  /// The two halves of the cluster. The `early` nodes campaign first. The `late` nodes campaign
  /// later, because the harness makes their disks hang.
  Nodes early, late;
};

/// Chooses the leader as the voter under test, and splits the other nodes into two halves.
/// Restarting the voter then leaves both halves without a leader.
Halves halves(FaultContext& context) {
  Halves result;
  const Nodes between = leader(context);
  result.voter = between.front();
  for (const std::uint32_t node : all_except(context, between)) {
    (result.early.size() <= result.late.size() ? result.early : result.late).push_back(node);
  }
  return result;
}

LinkFaults cut() {
  LinkFaults faults;
  faults.cut = true;
  return faults;
}

void set_links(FaultContext& context, const Nodes& some, std::uint32_t to,
               const LinkFaults& faults) {
  for (const std::uint32_t node : some) context.network->links().set_faults(node, to, faults);
}

/// Disconnects the two halves from each other. Also delays the packets from the `early` half to the
/// voter, which gives the `late` half time to begin its own campaign.
void separate(FaultContext& context, const Halves& parts) {
  for (const std::uint32_t node : parts.late) set_links(context, parts.early, node, cut());
  for (const std::uint32_t node : parts.early) set_links(context, parts.late, node, cut());
  LinkFaults far;
  const auto timeout_ms = static_cast<std::uint64_t>(context.election_timeout.count());
  far.delay = milliseconds(context.random.between(timeout_ms / 10, timeout_ms / 5));
  set_links(context, parts.early, parts.voter, far);
}

/// Cuts the leader off from the clients briefly, so that the followers catch up. Otherwise the
/// leader would have a longer log than the followers, and would refuse to vote for them.
void let_followers_catch_up(FaultContext& context, std::uint32_t leader) {
  context.network->links().set_faults(Cluster::kClientHost, leader, cut());
  std::this_thread::sleep_for(context.election_timeout * 3 / 10);
  context.network->links().set_faults(Cluster::kClientHost, leader, {});
}

/// Kills and restarts the node. Returns false if the node had already exited or does not start.
/// heal() reports either problem later.
bool restart(FaultContext& context, std::uint32_t node) {
  if (!context.cluster.running(node)) return false;
  context.cluster.kill(node);
  return context.cluster.start(node).ok();
}

/// Restarts the voter after it has voted for a candidate in the `early` half. Then lets the `late`
/// half ask for a vote before the `early` half can reconnect.
void start_late_candidates(FaultContext& context, const Halves& parts) {
  Router& links = context.network->links();
  if (!restart(context, parts.voter)) return;
  // The `late` nodes reconnect to the voter first, because slow links delay the handshake of the
  // `early` nodes.
  links.wait_for_packet(parts.voter, accepts_connection, context.election_timeout);
  std::this_thread::sleep_for(context.election_timeout / 40);
  for (const std::uint32_t node : parts.late) context.cluster.shim(node)->heal();
  // Give the voter time to cast a second vote, which would be a bug. Do not wait long: the leader
  // of the `early` half steps down unless its links to the voter are restored soon.
  links.wait_for_packet(parts.voter, grants_vote, context.election_timeout / 3);
  set_links(context, parts.early, parts.voter, {});
}

/// Runs one election. Returns true if the voter voted.
bool split_vote(FaultContext& context) {
  const Halves parts = halves(context);
  let_followers_catch_up(context, parts.voter);
  for (const std::uint32_t node : parts.late) context.cluster.shim(node)->hang();
  separate(context, parts);
  if (!restart(context, parts.voter)) return false;
  const bool votes = context.network->links().wait_for_packet(parts.voter, grants_vote,
                                                              context.election_timeout * 3);
  if (votes) start_late_candidates(context, parts);
  std::this_thread::sleep_for(context.election_timeout);
  return votes;
}

}  // namespace

std::string kill_voter(FaultContext& context) {
  if (context.cluster.size() == 1) return "skipped: the cluster has only one node";
  // The harness must be able to read the votes, so that it can kill the voter right after a vote.
  const Status readable = context.cluster.set_peer_tls(tls::Mode::kAccept);
  if (!readable.ok()) return "skipped: " + readable.error().message;
  const std::uint64_t rounds = context.random.between(2, 4);
  std::uint64_t votes = 0;
  for (std::uint64_t round = 0; round < rounds; ++round) {
    // Stop if a node has exited by itself, because a restart would hide how it exited.
    if (!all_running(context)) break;
    if (round > 0) {
      context.network->heal();
      for (const std::uint32_t node : shuffled_nodes(context)) context.cluster.shim(node)->heal();
      std::this_thread::sleep_for(context.election_timeout * 2);
    }
    votes += split_vote(context) ? 1U : 0U;
  }
  return formatted("in {} of {} elections, a node was killed after it voted", votes, rounds);
}

}  // namespace ticketd::jepsen
