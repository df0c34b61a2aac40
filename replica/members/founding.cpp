#include "replica/members/founding.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

#include "base/text/format.h"

namespace ticketd::replica {

namespace {

using Act = Verdict::Act;
using State = net::Probed::State;

Verdict wait_for(std::string reason) { return {Act::kWait, std::move(reason)}; }

/// The --cluster list, with the result of probing each address.
class View {
 public:
  View(const ListedNode& node, const std::vector<ProbeResult>& results)
      : node_(node), results_(results) {}

  std::size_t size() const { return results_.size(); }
  const std::string& address(std::size_t place) const { return node_.self.founders[place]; }
  const std::optional<net::Probed>& answer(std::size_t place) const {
    return results_[place].answer;
  }
  std::string silent(std::size_t place) const {
    return address(place) + " (" + results_[place].silence + ")";
  }

  /// If two addresses on the list lead to the same node, returns text that names both addresses.
  std::optional<std::string> duplicates() const {
    for (std::size_t i = 0; i < size(); ++i) {
      for (std::size_t j = i + 1; j < size(); ++j) {
        if (process(i) && process(i) == process(j))
          return formatted("{} and {}", address(i), address(j));
      }
    }
    return std::nullopt;
  }

  std::optional<std::size_t> own_place() const {
    if (node_.place) return node_.place;
    for (std::size_t i = 0; i < size(); ++i) {
      if (process(i) == node_.self.process) return i;
    }
    return std::nullopt;
  }

  /// Returns the position of the first address that does not answer. Skips this node's own address.
  std::optional<std::size_t> silent_one() const {
    for (std::size_t i = 0; i < size(); ++i) {
      if (i != own_place() && !answer(i)) return i;
    }
    return std::nullopt;
  }

  /// If this address seems to lead to several nodes, returns the reason. Otherwise returns an empty
  /// string.
  std::string shared(std::size_t place) const {
    const auto& there = answer(place);
    const bool is_taken = place == own_place() && there && there->process != node_.self.process;
    return is_taken ? "another node answers there" : results_[place].shared;
  }
  std::optional<std::size_t> shared_one() const {
    for (std::size_t i = 0; i < size(); ++i) {
      if (!shared(i).empty()) return i;
    }
    return std::nullopt;
  }

  /// Returns the position of the first node that was started with a different --cluster list. Skips
  /// nodes whose cluster is already open for requests.
  std::optional<std::size_t> one_of_another_list() const {
    for (std::size_t i = 0; i < size(); ++i) {
      const bool open = answer(i) && answer(i)->state == State::kOpen;
      if (answer(i) && !open && answer(i)->founders != node_.self.founders) return i;
    }
    return std::nullopt;
  }

  /// Returns the positions of the nodes that are in `state`. Nodes that were started with a
  /// different --cluster list are included only if `state` is kOpen.
  std::vector<std::size_t> all_in(State state) const {
    std::vector<std::size_t> found;
    for (std::size_t i = 0; i < size(); ++i) {
      const bool fits = answer(i) && answer(i)->state == state &&
                        (state == State::kOpen || answer(i)->founders == node_.self.founders);
      if (fits) found.push_back(i);
    }
    return found;
  }

 private:
  std::optional<std::uint64_t> process(std::size_t place) const {
    if (node_.place == place) return node_.self.process;
    return answer(place) ? std::optional(answer(place)->process) : std::nullopt;
  }

  const ListedNode& node_;
  const std::vector<ProbeResult>& results_;
};

/// Joins the cluster with the highest id, so that all nodes choose the same one.
Verdict join_one_of(const View& view, const std::vector<std::size_t>& members, std::size_t place) {
  std::uint64_t cluster = 0;
  for (const std::size_t i : members) cluster = std::max(cluster, view.answer(i)->cluster_id);
  Verdict verdict{Act::kJoin, {}, place};
  for (const std::size_t i : members) {
    if (view.answer(i)->cluster_id != cluster) continue;
    verdict.contacts.push_back(view.address(i));
    verdict.answering.push_back(view.answer(i)->member);
  }
  return verdict;
}

/// Returns the addresses of two nodes that are in different clusters. Both clusters may have issued
/// numbers, so only the operator can decide which cluster to keep.
std::optional<std::string> in_two_clusters(const View& view,
                                           const std::vector<std::size_t>& members) {
  for (const std::size_t i : members) {
    if (view.answer(i)->cluster_id == view.answer(members.front())->cluster_id) continue;
    return formatted("{} and {}", view.address(members.front()), view.address(i));
  }
  return std::nullopt;
}

/// Tells the node to wait, because one address leads to several nodes, for instance through a load
/// balancer. If those nodes did not wait, each would bootstrap its own cluster or replace another
/// member.
Verdict wait_for_own_address(const View& view, std::size_t place) {
  return wait_for(
      formatted("a --cluster list that names each node: {} leads to more than one node ({}); start "
                "all nodes with a list that has a separate address for each",
                view.address(place), view.shared(place)));
}

Verdict decide_empty(const ListedNode& node, const View& view, std::size_t place) {
  if (!view.shared(place).empty()) return wait_for_own_address(view, place);
  for (const State state : {State::kOpen, State::kFull, State::kClosed}) {
    const std::vector<std::size_t> members = view.all_in(state);
    if (members.empty()) continue;
    const auto two = state == State::kClosed ? std::nullopt : in_two_clusters(view, members);
    if (!two) return join_one_of(view, members, place);
    return wait_for(
        formatted("a conflict to be resolved: {} belong to different clusters; compare them, then "
                  "run `ticketd drop` on the node whose data you want to discard",
                  *two));
  }
  if (const auto other = view.one_of_another_list()) {
    return wait_for(view.address(*other) +
                    " to be started with the same --cluster list as this node");
  }
  if (const auto silent = view.silent_one()) {
    return wait_for(view.silent(*silent) +
                    (node.may_found ? " to start a new cluster"
                                    : ", which may have data. If this is the first start of the "
                                      "cluster, start all nodes, and run `ticketd found`"));
  }
  if (const auto shared = view.shared_one()) return wait_for_own_address(view, *shared);
  if (!node.may_found) {
    return wait_for(
        "a member with data: all nodes on the --cluster list are empty. A new cluster would start "
        "all numbers over. If volumes are missing, mount them, or restore a backup. Only for the "
        "first start, run `ticketd found` with the nodes' --config or --cluster");
  }
  if (place > 0) return wait_for(view.address(0) + " to start a new cluster");
  return {Act::kFound, {}, place};
}

/// Returns the next action for a node whose cluster has certainly never accepted requests. The node
/// either waits for the other nodes, or discards its data so that it can join their cluster.
Verdict decide_bootstrapping(const ListedNode& node, const View& view) {
  // A node's id is derived from its position on the list. If the position has changed, for instance
  // after a DNS error was fixed, this node's stored id now belongs to another node.
  if (view.own_place() != node.self.member.node.value - 1) return {Act::kForget};
  if (const auto silent = view.silent_one()) return wait_for(view.silent(*silent));
  bool all_here = true, another_counts = false;
  for (std::size_t i = 0; i < view.size(); ++i) {
    if (!view.answer(i)) continue;  // only this node's own address can lack an answer here
    const net::Probed& other = *view.answer(i);
    const bool here = other.state != State::kEmpty && other.cluster_id == node.self.cluster_id;
    const bool may_be_open = other.state == State::kFull || other.state == State::kOpen;
    // Another member reports that our cluster may already be open for requests, although our log
    // does not show it yet.
    if (here && may_be_open) return wait_for("a leader");
    all_here = all_here && here;
    // Give up our cluster if the other one may already accept requests. If both are still waiting
    // for members, the one with the higher id wins, so that they do not wait for each other
    // forever.
    another_counts = another_counts || may_be_open ||
                     (other.state == State::kClosed && other.cluster_id > node.self.cluster_id);
  }
  if (all_here) return wait_for("a leader");
  if (another_counts || !node.has_leader_contact) return {Act::kForget};
  return wait_for("the others to join");
}

}  // namespace

std::optional<std::size_t> place_on_list(const ListedNode& node,
                                         const std::vector<ProbeResult>& results) {
  return View(node, results).own_place();
}

Verdict decide_by_list(const ListedNode& node, const std::vector<ProbeResult>& results) {
  // This node's cluster was bootstrapped with an old list, so start over with the new one.
  if (node.self.state == State::kClosed && node.has_new_list) return {Act::kForget};
  const View view(node, results);
  if (const auto duplicates = view.duplicates()) {
    return {Act::kRefuse,
            formatted("--cluster: {} are the same node; list each node once", *duplicates)};
  }
  const std::optional<std::size_t> place = view.own_place();
  if (!place) {
    if (const auto shared = view.shared_one()) return wait_for_own_address(view, *shared);
    const auto silent = view.silent_one();
    return wait_for(
        formatted("this node to find itself on the --cluster list{}; if this node cannot reach its "
                  "own address, set it with --advertise-peer",
                  silent ? "; no answer from " + view.silent(*silent) : std::string()));
  }
  switch (node.self.state) {
    case State::kEmpty:
      return decide_empty(node, view, *place);
    case State::kClosed:
      return decide_bootstrapping(node, view);
    case State::kFull:
    case State::kOpen:
      break;
  }
  return wait_for("a leader");
}

State state_of(const raft::Configuration& newest, raft::MemberId self, bool joined_early) {
  if (!newest.empty() && newest.is_open()) return State::kOpen;
  if (newest.is_full()) return State::kFull;
  // If the node's log does not contain its own admission yet, all initial members may have become
  // voters (kFull) before the node joined. Assume so, which is the safe choice.
  return newest.find(self) != nullptr || joined_early ? State::kClosed : State::kFull;
}

std::optional<Applicant> applicant(const raft::Configuration& members, const std::string& address,
                                   const Verdict& verdict) {
  std::optional<Applicant> displaced;
  bool is_taken = false;
  std::map<std::string_view, raft::NodeId> silent;
  for (const raft::Member& member : members.members()) {
    const Applicant successor{member.id.node, true, member.stays_learner()};
    if (std::ranges::count(verdict.answering, member.id.node, &raft::MemberId::node) > 0) {
      is_taken = is_taken || member.addresses.peer == address;
    } else if (member.addresses.peer == address) {
      return successor;
    } else if (std::ranges::count(verdict.contacts, member.addresses.peer) > 0) {
      displaced = successor;  // another member has its address, so the two have swapped
    } else if (silent.emplace(member.addresses.peer, member.id.node).first->second !=
               member.id.node) {
      is_taken = true;  // one of the two has moved there since it was probed, perhaps from here
    }
  }
  if (is_taken) return std::nullopt;
  raft::NodeId node(verdict.place + 1);
  if (!members.is_open()) return Applicant{node, members.find_node(node) != nullptr};
  while (members.find_node(node) != nullptr) ++node;
  return displaced.value_or(Applicant{node});
}

std::string obstacle_to_joining(const raft::Node& leader, raft::Time now,
                                const net::JoinCall& call) {
  const raft::Configuration& configuration = leader.configuration().configuration;
  if (!configuration.is_open()) {
    const std::vector<std::string>& founders = configuration.founders();
    const std::uint64_t place = call.node.value;
    if (place == 0 || place > founders.size() || founders[place - 1] != call.addresses.peer) {
      return formatted(
          "this cluster is still waiting for its initial members, and {} is not an initial member; "
          "try again once they have all joined",
          call.addresses.peer);
    }
    if (call.learner)
      return "an initial member of a new cluster must join as a voter, not as a learner";
  }
  const raft::Member* before = configuration.find_node(call.node);
  if (before == nullptr || before->join_token == call.join_token) return {};
  if (!call.replace || !call.spare_living) return {};
  const auto followers = leader.followers(now);
  const bool lives =
      before->id == leader.self() ||
      std::any_of(followers.begin(), followers.end(), [&](const raft::FollowerStatus& follower) {
        return follower.id == before->id && follower.last_heard &&
               *follower.last_heard < leader.options().election_timeout_max;
      });
  return lives ? formatted(
                     "member {} at {} is alive: stop it, or use a different address for this node",
                     call.node.value, before->addresses.peer)
               : std::string();
}

std::string why_closed(const raft::Configuration& configuration,
                       const std::function<bool(raft::MemberId)>& is_present) {
  if (configuration.is_open()) return {};
  const std::vector<std::string>& founders = configuration.founders();
  std::size_t here = 0;
  std::string missing;
  for (std::size_t i = 0; i < founders.size(); ++i) {
    const auto& members = configuration.members();
    const bool is_here = std::any_of(members.begin(), members.end(), [&](const auto& member) {
      return member.voter && member.id.node.value == i + 1 && is_present(member.id);
    });
    here += is_here ? 1U : 0U;
    if (!is_here) missing += (missing.empty() ? "" : ", ") + founders[i];
  }
  return formatted("{} of {} initial members have joined; waiting for {}", here, founders.size(),
                   missing.empty() ? "all of them to store the configuration" : missing);
}

}  // namespace ticketd::replica
