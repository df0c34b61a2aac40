#include "replica/members/founding.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace ticketd::replica {
namespace {

using Act = Verdict::Act;
using State = net::Probed::State;

constexpr std::uint64_t kSelf = 100;
const std::vector<std::string> kList{"a:1", "b:1", "c:1"};

/// What a probe finds at one address of the --cluster list.
struct Finding {
  enum class Who { kThisNode, kNobody, kOtherNode };
  Who who = Who::kOtherNode;
  State state = State::kEmpty;
  std::uint64_t cluster = 0;
  bool has_other_list = false;
  bool has_several_nodes = false;
};

constexpr Finding kMe{.who = Finding::Who::kThisNode};
constexpr Finding kNoAnswer{.who = Finding::Who::kNobody};
constexpr Finding kEmptyNode{};
constexpr Finding kEmptyNodeWithOtherList{.has_other_list = true};

// A member of the cluster with this id, in each state of that cluster.
Finding closed_cluster(std::uint64_t id) { return {.state = State::kClosed, .cluster = id}; }
Finding full_cluster(std::uint64_t id) { return {.state = State::kFull, .cluster = id}; }
Finding open_cluster(std::uint64_t id) { return {.state = State::kOpen, .cluster = id}; }

Finding among_several(Finding found) {
  found.has_several_nodes = true;
  return found;
}

ProbeResult probe_result(const Finding& found, std::uint64_t process, const net::Probed& self) {
  if (found.who == Finding::Who::kNobody) return {std::nullopt, "no such host"};
  net::Probed other;
  other.process = process;
  other.state = found.state;
  other.cluster_id = found.cluster;
  if (found.state != State::kOpen) other.founders = kList;
  if (found.has_other_list) other.founders.pop_back();
  ProbeResult result{found.who == Finding::Who::kThisNode ? self : other};
  if (found.has_several_nodes) result.shared = "it also leads to 10.0.0.9";
  return result;
}

/// Returns the node's decision if its probes find this at the addresses of its list.
Verdict decide(const ListedNode& node, const std::vector<Finding>& list) {
  std::vector<ProbeResult> results;
  results.reserve(list.size());
  for (const Finding& each : list) {
    results.push_back(probe_result(each, results.size() + 1, node.self));
  }
  return decide_by_list(node, results);
}

ListedNode listed_node() {
  ListedNode node;
  node.self.process = kSelf;
  node.self.founders = kList;
  return node;
}

std::string text_of(const Verdict& verdict) {
  std::string text;
  switch (verdict.act) {
    case Act::kWait:
      return "wait for " + verdict.reason;
    case Act::kRefuse:
      return "refuse: " + verdict.reason;
    case Act::kFound:
      return "found as " + std::to_string(verdict.place + 1);
    case Act::kForget:
      return "forget";
    case Act::kJoin:
      text = "join as " + std::to_string(verdict.place + 1) + " by";
      for (const std::string& contact : verdict.contacts) text += " " + contact;
  }
  return text;
}

TEST_CASE("an empty node bootstraps a cluster, joins one, or waits, depending on its peers") {
  const auto verdict = [](const std::vector<Finding>& list) {
    return text_of(decide(listed_node(), list));
  };
  CHECK(verdict({kMe, kEmptyNode, kEmptyNode}) == "found as 1");
  CHECK(verdict({kEmptyNode, kMe, kEmptyNode}) == "wait for a:1 to start a new cluster");
  CHECK(verdict({kMe, kEmptyNode, kNoAnswer}) ==
        "wait for c:1 (no such host) to start a new cluster");
  CHECK(verdict({kNoAnswer, kMe, kEmptyNode}) ==
        "wait for a:1 (no such host) to start a new cluster");
  CHECK(verdict({kMe, kEmptyNode, kEmptyNodeWithOtherList}) ==
        "wait for c:1 to be started with the same --cluster list as this node");
  CHECK(verdict({closed_cluster(7), kMe, kNoAnswer}) == "join as 2 by a:1");
  CHECK(verdict({closed_cluster(7), closed_cluster(7), kMe}) == "join as 3 by a:1 b:1");
  CHECK(verdict({kMe, closed_cluster(7), closed_cluster(8)}) == "join as 1 by c:1");
  CHECK(verdict({kMe, full_cluster(7), closed_cluster(8)}) == "join as 1 by b:1");
  CHECK(verdict({kMe, kNoAnswer, full_cluster(7)}) == "join as 1 by c:1");
  CHECK(verdict({kMe, open_cluster(7), kNoAnswer}) == "join as 1 by b:1");
  CHECK(verdict({kMe, open_cluster(7), full_cluster(8)}) == "join as 1 by b:1");
  CHECK(verdict({kMe, open_cluster(7), open_cluster(8)}) ==
        "wait for a conflict to be resolved: b:1 and c:1 belong to different clusters; "
        "compare them, then run `ticketd drop` on the node whose data you want to discard");
  CHECK(verdict({kEmptyNode, kEmptyNode, kNoAnswer}) ==
        "wait for this node to find itself on the --cluster list; no answer from c:1 (no "
        "such host); if this node cannot reach its own address, set it with --advertise-peer");
  CHECK(verdict({kMe, kMe, kEmptyNode}) ==
        "refuse: --cluster: a:1 and b:1 are the same node; list each node once");
}

TEST_CASE("a node waits if one address on its --cluster list leads to several nodes") {
  const std::string advice = "; start all nodes with a list that has a separate address for each";
  const std::string shared = " leads to more than one node (it also leads to 10.0.0.9)";
  ListedNode node = listed_node();
  node.self.founders = {"tickets:1"};
  CHECK(text_of(decide(node, {kMe})) == "found as 1");
  CHECK(text_of(decide(node, {among_several(kMe)})) ==
        "wait for a --cluster list that names each node: tickets:1" + shared + advice);
  CHECK(decide(node, {among_several(open_cluster(7))}).reason.contains("names each node"));
  node.self.founders = kList;
  const std::string waits = "wait for a --cluster list that names each node: a:1" + shared + advice;
  CHECK(text_of(decide(node, {among_several(kMe), kEmptyNode, kEmptyNode})) == waits);
  CHECK(text_of(decide(node, {among_several(kMe), open_cluster(7), open_cluster(7)})) == waits);
  CHECK(text_of(decide(node, {kMe, among_several(kEmptyNode), kEmptyNode})) ==
        "wait for a --cluster list that names each node: b:1" + shared + advice);
  CHECK(decide(node, {kMe, among_several(open_cluster(7)), kEmptyNode}).act == Act::kJoin);
  // The operator has assigned a:1 to this node, but another node answers there.
  node.place = 0;
  CHECK(text_of(decide(node, {kEmptyNode, kEmptyNode, kEmptyNode})) ==
        "wait for a --cluster list that names each node: a:1 leads to more than one node (another "
        "node answers there)" +
            advice);
}

TEST_CASE("a node founds only if it may, and uses its configured position on the list") {
  ListedNode node = listed_node();
  node.may_found = false;
  CHECK(decide(node, {kMe, kEmptyNode, kEmptyNode}).act == Act::kWait);
  CHECK(decide(node, {kMe, open_cluster(7), kEmptyNode}).act == Act::kJoin);
  node.may_found = true;
  node.place = 0;
  CHECK(decide(node, {kNoAnswer, kEmptyNode, kEmptyNode}).act == Act::kFound);
  CHECK(decide(node, {kNoAnswer, kMe, kEmptyNode}).act == Act::kRefuse);
}

TEST_CASE(
    "a member abandons its cluster only if the cluster has certainly never accepted requests") {
  ListedNode node = listed_node();
  node.self.cluster_id = 7;
  node.self.state = State::kClosed;
  node.self.member = {raft::NodeId(2), raft::Incarnation(3)};

  node.has_leader_contact = false;
  CHECK(decide(node, {kEmptyNode, kMe, kEmptyNode}).act == Act::kForget);
  CHECK(decide(node, {kEmptyNode, kMe, kNoAnswer}).act == Act::kWait);
  CHECK(decide(node, {kEmptyNode, kMe, closed_cluster(7)}).act == Act::kForget);
  // All three have joined, so they can elect a leader.
  CHECK(decide(node, {closed_cluster(7), kMe, closed_cluster(7)}).act == Act::kWait);
  CHECK(decide(node, {full_cluster(7), kMe, kEmptyNode}).act == Act::kWait);
  CHECK(decide(node, {open_cluster(7), kMe, kEmptyNode}).act == Act::kWait);
  CHECK(decide(node, {closed_cluster(6), kMe, kEmptyNode}).act == Act::kForget);
  CHECK(decide(node, {open_cluster(8), kMe, full_cluster(7)}).act == Act::kWait);

  node.has_leader_contact = true;
  CHECK(decide(node, {kEmptyNode, kMe, kEmptyNode}).act == Act::kWait);
  CHECK(decide(node, {closed_cluster(8), kMe, closed_cluster(7)}).act == Act::kForget);
  CHECK(decide(node, {closed_cluster(6), kMe, closed_cluster(7)}).act == Act::kWait);
  CHECK(decide(node, {open_cluster(8), kMe, kEmptyNode}).act == Act::kForget);
  CHECK(decide(node, {full_cluster(8), kMe, closed_cluster(7)}).act == Act::kForget);
  // The node got its id from the second position on the list, but its address is now the third.
  CHECK(decide(node, {closed_cluster(7), kNoAnswer, kMe}).act == Act::kForget);
  node.has_new_list = true;
  CHECK(decide(node, {closed_cluster(7), kMe, kNoAnswer}).act == Act::kForget);
  CHECK(decide(node, {closed_cluster(7), kNoAnswer, kNoAnswer}).act == Act::kForget);
  CHECK(decide(node, {kEmptyNode, kEmptyNode, kEmptyNode}).act == Act::kForget);
  CHECK(decide(node, {kMe, kMe, kEmptyNode}).act == Act::kForget);
  node.has_leader_contact = false;
  for (const State state : {State::kFull, State::kOpen}) {
    node.self.state = state;
    CHECK(decide(node, {kEmptyNode, kMe, kEmptyNode}).act == Act::kWait);
  }
}

raft::Member member(std::uint64_t node, std::uint64_t incarnation, bool voter) {
  raft::Member one;
  one.id = {raft::NodeId(node), raft::Incarnation(incarnation)};
  one.voter = voter;
  one.addresses.peer = kList[node - 1];
  return one;
}

raft::Configuration closed(const std::vector<raft::Member>& members) {
  return raft::Configuration(members, raft::kNewestLogFormat).closed_for(kList);
}

TEST_CASE("state_of() returns kClosed only if the cluster has certainly never accepted requests") {
  const raft::MemberId self{raft::NodeId(2), raft::Incarnation(5)};
  const raft::Configuration early = closed({member(1, 1, true), member(2, 5, true)});
  const raft::Configuration full = early.with(member(3, 7, true));
  CHECK(state_of(early, self, false) == State::kClosed);
  CHECK(state_of(full, self, true) == State::kFull);
  // One founder is being replaced.
  CHECK(state_of(full.with(member(3, 9, false)), self, true) == State::kFull);
  CHECK(state_of(full.opened(), self, true) == State::kOpen);
  // This member's log does not yet contain the entry that added it.
  const raft::MemberId later{raft::NodeId(3), raft::Incarnation(20)};
  CHECK(state_of(early, later, false) == State::kFull);
  CHECK(state_of({}, later, false) == State::kFull);
  CHECK(state_of({}, later, true) == State::kClosed);
}

TEST_CASE("a joining node reuses the id of the member at its address, or else takes a free id") {
  const raft::Configuration open =
      raft::Configuration({member(1, 1, true), member(2, 5, true)}, raft::kNewestLogFormat);
  CHECK(applicant(open, "b:1", {.place = 1})->node == raft::NodeId(2));
  CHECK(applicant(open, "b:1", {.place = 1})->replace);
  CHECK(applicant(open, "c:1", {.place = 2})->node == raft::NodeId(3));
  CHECK_FALSE(applicant(open, "c:1", {.place = 2})->replace);
  // The id for this position on the list is taken, so the node gets a free id.
  CHECK(applicant(open, "d:1", {.place = 0})->node == raft::NodeId(3));
  CHECK_FALSE(applicant(open, "d:1", {.place = 0})->replace);
}

TEST_CASE("after two nodes have swapped addresses, the empty one replaces the silent member") {
  const raft::Member first = member(1, 1, true), lost = member(3, 7, true);
  raft::Member intact = member(2, 5, true);
  const auto members = [&] { return raft::Configuration({first, intact, lost}); };
  const Verdict swapped{.place = 1, .contacts = {"a:1", "c:1"}, .answering = {first.id, intact.id}};
  CHECK_FALSE(applicant(members(), "b:1", swapped));
  intact.addresses = lost.addresses;
  CHECK(applicant(members(), "b:1", swapped)->node == lost.id.node);
  CHECK(applicant(members(), "b:1", swapped)->replace);
  const Verdict too_early{.place = 1, .contacts = {"a:1"}, .answering = {first.id}};
  CHECK_FALSE(applicant(members(), "b:1", too_early));
  // The names are right again, but the configuration has both members at the same one.
  const Verdict right{.place = 2, .contacts = {"a:1", "b:1"}, .answering = {first.id, intact.id}};
  CHECK(applicant(members(), "c:1", right)->node == lost.id.node);
}

TEST_CASE("why_closed() names the founders that are missing or silent") {
  const auto all = [](raft::MemberId) { return true; };
  const auto all_but_b = [](raft::MemberId id) { return id.node != raft::NodeId(2); };
  const raft::Configuration two = closed({member(1, 1, true), member(2, 5, true)});
  const raft::Configuration full = two.with(member(3, 7, true));
  CHECK(why_closed(closed({member(1, 1, true), member(2, 5, false)}), all) ==
        "1 of 3 initial members have joined; waiting for b:1, c:1");
  CHECK(why_closed(two, all_but_b) == "1 of 3 initial members have joined; waiting for b:1, c:1");
  CHECK(why_closed(full, all_but_b) == "2 of 3 initial members have joined; waiting for b:1");
  CHECK(why_closed(full, all) ==
        "3 of 3 initial members have joined; waiting for all of them to store the configuration");
  CHECK(why_closed(full.opened(), all_but_b) == "");
}

}  // namespace
}  // namespace ticketd::replica
