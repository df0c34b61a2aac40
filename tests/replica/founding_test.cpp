#include "replica/members/founding.h"

#include <doctest/doctest.h>

#include <sstream>

namespace ticketd::replica {
namespace {

using Act = Verdict::Act;
using State = net::Probed::State;

constexpr std::uint64_t kSelf = 100;
const std::vector<std::string> kList{"a:1", "b:1", "c:1"};

/// Parses the result of one probe: "me", "-" (no answer), "empty" (a node without data), "typo"
/// (an empty node with a different --cluster list), or a cluster and its state, as in "7closed". A
/// trailing "+" means that several nodes answer at the address.
ProbeResult parse_probe(const std::string& word, std::uint64_t process, const net::Probed& self) {
  if (word.back() == '+') {
    ProbeResult result = parse_probe(word.substr(0, word.size() - 1), process, self);
    result.shared = "it also leads to 10.0.0.9";
    return result;
  }
  if (word == "-") return {std::nullopt, "no such host"};
  if (word == "me") return {self};
  net::Probed other;
  other.process = process;
  other.founders = kList;
  if (word == "typo") other.founders.pop_back();
  if (word == "empty" || word == "typo") return {other};
  other.cluster_id = static_cast<std::uint64_t>(word.front() - '0');
  const std::string state = word.substr(1);
  other.state = state == "closed" ? State::kClosed : state == "full" ? State::kFull : State::kOpen;
  if (other.state == State::kOpen) other.founders.clear();
  return {other};
}

std::vector<ProbeResult> parse_probes(const std::string& text, const net::Probed& self) {
  std::vector<ProbeResult> results;
  std::istringstream words(text);
  for (std::string word; words >> word;)
    results.push_back(parse_probe(word, results.size() + 1, self));
  return results;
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
  struct Case {
    const char* results;
    const char* verdict;
  };
  constexpr Case kCases[] = {
      {"me empty empty", "found as 1"},
      {"empty me empty", "wait for a:1 to start a new cluster"},
      {"me empty -", "wait for c:1 (no such host) to start a new cluster"},
      {"- me empty", "wait for a:1 (no such host) to start a new cluster"},
      {"me empty typo", "wait for c:1 to be started with the same --cluster list as this node"},
      {"7closed me -", "join as 2 by a:1"},
      {"7closed 7closed me", "join as 3 by a:1 b:1"},
      {"me 7closed 8closed", "join as 1 by c:1"},
      {"me 7full 8closed", "join as 1 by b:1"},
      {"me - 7full", "join as 1 by c:1"},
      {"me 7open -", "join as 1 by b:1"},
      {"me 7open 8full", "join as 1 by b:1"},
      {"me 7open 8open",
       "wait for a conflict to be resolved: b:1 and c:1 belong to different clusters; "
       "run `ticketd drop` on the node whose data you want to discard"},
      {"empty empty -",
       "wait for this node to find itself on the --cluster list; no answer from c:1 (no "
       "such host); if this node cannot reach its own address, set it with --advertise-peer"},
      {"me me empty", "refuse: --cluster: a:1 and b:1 are the same node; list each node once"},
  };
  ListedNode node;
  node.self.process = kSelf;
  node.self.founders = kList;
  for (const Case& each : kCases) {
    CAPTURE(each.results);
    CHECK(text_of(decide_by_list(node, parse_probes(each.results, node.self))) == each.verdict);
  }
}

TEST_CASE("a node waits if one address on its --cluster list leads to several nodes") {
  const std::string advice = "; start all nodes with a list that has a separate address for each";
  const std::string shared = " leads to more than one node (it also leads to 10.0.0.9)";
  ListedNode node;
  node.self.process = kSelf;
  node.self.founders = {"tickets:1"};
  CHECK(text_of(decide_by_list(node, parse_probes("me", node.self))) == "found as 1");
  CHECK(text_of(decide_by_list(node, parse_probes("me+", node.self))) ==
        "wait for a --cluster list that names each node: tickets:1" + shared + advice);
  CHECK(decide_by_list(node, parse_probes("7open+", node.self)).reason.find("names each node") !=
        std::string::npos);
  node.self.founders = kList;
  const std::string waits = "wait for a --cluster list that names each node: a:1" + shared + advice;
  for (const char* results : {"me+ empty empty", "me+ 7open 7open"}) {
    CAPTURE(results);
    CHECK(text_of(decide_by_list(node, parse_probes(results, node.self))) == waits);
  }
  CHECK(text_of(decide_by_list(node, parse_probes("me empty+ empty", node.self))) ==
        "wait for a --cluster list that names each node: b:1" + shared + advice);
  CHECK(decide_by_list(node, parse_probes("me 7open+ empty", node.self)).act == Act::kJoin);
  // The operator has assigned a:1 to this node, but another node answers there.
  node.place = 0;
  CHECK(text_of(decide_by_list(node, parse_probes("empty empty empty", node.self))) ==
        "wait for a --cluster list that names each node: a:1 leads to more than one node (another "
        "node answers there)" +
            advice);
}

TEST_CASE("a node obeys --found no, and uses its configured position on the --cluster list") {
  ListedNode node;
  node.self.process = kSelf;
  node.self.founders = kList;
  node.may_found = false;
  CHECK(decide_by_list(node, parse_probes("me empty empty", node.self)).act == Act::kWait);
  CHECK(decide_by_list(node, parse_probes("me 7open empty", node.self)).act == Act::kJoin);
  node.may_found = true;
  node.place = 0;
  CHECK(decide_by_list(node, parse_probes("- empty empty", node.self)).act == Act::kFound);
  CHECK(decide_by_list(node, parse_probes("- me empty", node.self)).act == Act::kRefuse);
}

TEST_CASE(
    "a member abandons its cluster only if the cluster has certainly never accepted requests") {
  struct Case {
    const char* results;
    bool has_leader_contact;
    bool forgets;
  };
  constexpr Case kCases[] = {
      {"empty me empty", false, true},      {"empty me empty", true, false},
      {"empty me -", false, false},         {"empty me 7closed", false, true},
      {"7closed me 7closed", false, false},  // all three have joined, so they can elect a leader
      {"7full me empty", false, false},     {"7open me empty", false, false},
      {"8closed me 7closed", true, true},   {"6closed me 7closed", true, false},
      {"6closed me empty", false, true},    {"8open me empty", true, true},
      {"8open me 7full", false, false},     {"8full me 7closed", true, true},
  };
  ListedNode node;
  node.self.process = kSelf;
  node.self.founders = kList;
  node.self.cluster_id = 7;
  node.self.state = State::kClosed;
  node.self.member = {raft::NodeId(2), raft::Incarnation(3)};
  for (const Case& each : kCases) {
    CAPTURE(each.results);
    CAPTURE(each.has_leader_contact);
    node.has_leader_contact = each.has_leader_contact;
    const Verdict verdict = decide_by_list(node, parse_probes(each.results, node.self));
    CHECK(verdict.act == (each.forgets ? Act::kForget : Act::kWait));
  }
  // The node got its id from the second position on the list, but its address is now the third.
  CHECK(decide_by_list(node, parse_probes("7closed - me", node.self)).act == Act::kForget);
  node.has_new_list = true;
  for (const char* results : {"7closed me -", "7closed - -", "empty empty empty", "me me empty"}) {
    CAPTURE(results);
    CHECK(decide_by_list(node, parse_probes(results, node.self)).act == Act::kForget);
  }
  node.has_leader_contact = false;
  for (const State state : {State::kFull, State::kOpen}) {
    node.self.state = state;
    CHECK(decide_by_list(node, parse_probes("empty me empty", node.self)).act == Act::kWait);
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
  CHECK(applicant(open, "b:1", 1).node == raft::NodeId(2));
  CHECK(applicant(open, "b:1", 1).replace);
  CHECK(applicant(open, "c:1", 2).node == raft::NodeId(3));
  CHECK_FALSE(applicant(open, "c:1", 2).replace);
  // The id for this position on the list is taken, so the node gets a free id.
  CHECK(applicant(open, "d:1", 0).node == raft::NodeId(3));
  CHECK_FALSE(applicant(open, "d:1", 0).replace);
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
