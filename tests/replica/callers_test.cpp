#include "replica/members/callers.h"

#include <doctest/doctest.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace ticketd::replica {
namespace {

/// An empty node with permission to found, on a list of three empty nodes.
struct Listener {
  using Act = Verdict::Act;
  using State = net::Probed::State;

  static constexpr raft::Micros kPause = 300'000, kListenTime = 2'000'000;
  /// The first round only starts the clock.
  static constexpr int kRounds = 8;
  static constexpr std::uint64_t kFounded = 1, kChanged = 2;

  Listener() {
    for (std::size_t i = 0; i < results.size(); ++i) {
      results[i].answer.emplace();
      results[i].answer->process = i + 1;
      results[i].answer->founders = list;
    }
  }
  /// Returns the verdict of the last of these rounds.
  Verdict listen(int rounds = 1) {
    const ListedNode node{*results[place].answer};
    Verdict verdict;
    for (int i = 0; i < rounds; ++i) {
      verdict = callers.review(decide_by_list(node, results), node, results, kPause);
    }
    return verdict;
  }
  /// `last_change` is the index of the caller's mark.
  void call(const std::string& address, std::optional<std::uint64_t> last_change) {
    net::Hello hello;
    hello.from.node = raft::NodeId(4);
    hello.addresses.peer = address;
    if (last_change) hello.introduction.mark = {raft::Term(1), raft::Index(*last_change)};
    callers.greeted(hello);
  }
  /// Makes this the second node, and gives the first one a cluster.
  void follow(State state) {
    place = 1;
    results[0].answer->state = state;
    results[0].answer->cluster_id = 7;
  }

  const std::vector<std::string> list{"a:1", "b:1", "c:1"};
  std::vector<ProbeResult> results{3};
  std::size_t place = 0;
  Callers callers{list, kListenTime};
};

TEST_CASE_FIXTURE(Listener, "a node listens before it founds or joins a new cluster") {
  Act expected = Act::kFound;
  SUBCASE("the first node") {}
  SUBCASE("another node") {
    follow(State::kClosed);
    expected = Act::kJoin;
  }
  const Verdict early = listen(kRounds - 1);
  CHECK(early.act == Act::kWait);
  CHECK_FALSE(is_objection(early.reason));
  CHECK(listen().act == expected);
}

TEST_CASE_FIXTURE(Listener, "the founder also waits until the last node has listened") {
  const ProbeResult last = std::exchange(results[2], {std::nullopt, "refused"});
  CHECK(listen(3 * kRounds).reason.contains("c:1 (refused)"));
  results[2] = last;
  CHECK(listen(kRounds - 1).act == Act::kWait);
  CHECK(listen().act == Act::kFound);
}

TEST_CASE_FIXTURE(Listener, "one call from a cluster with changes forbids a new cluster for good") {
  std::string address = "far:9";
  std::optional<std::uint64_t> last_change = kChanged;
  SUBCASE("from outside the list") {}
  SUBCASE("from a listed address") { address = "c:1"; }
  SUBCASE("without a mark") { last_change.reset(); }
  SUBCASE("at a node that would join") { follow(State::kClosed); }
  SUBCASE("while a listed node is silent") { results[2].answer.reset(); }
  listen(kRounds);
  call(address, last_change);
  call("b:1", kFounded);
  const Verdict verdict = listen(10 * kRounds);
  CHECK(verdict.act == Act::kWait);
  CHECK(is_objection(verdict.reason));
  CHECK(verdict.reason.contains("node 4 has called from " + address));
}

TEST_CASE_FIXTURE(Listener, "calls from the cluster that is being founded do not count") {
  follow(State::kClosed);
  listen(kRounds);
  call("a:1", kFounded);
  CHECK(listen().act == Act::kJoin);
}

TEST_CASE_FIXTURE(Listener, "a probe or a wrong key forbids a new cluster for good") {
  listen(kRounds);
  SUBCASE("a recovered cluster") { callers.probed({.cluster_id = 7, .address = "far:9"}); }
  SUBCASE("another key") { callers.mismatched("far (another key)"); }
  const Verdict verdict = listen(10 * kRounds);
  CHECK(is_objection(verdict.reason));
  CHECK(verdict.reason.contains("far"));
}

TEST_CASE_FIXTURE(Listener, "an unlisted member without changes objects only while it calls") {
  listen(kRounds);
  for (int i = 0; i < 3; ++i) {
    call("far:9", kFounded);
    const Verdict verdict = listen(kRounds - 1);
    CHECK(is_objection(verdict.reason));
    CHECK(verdict.reason.contains("far:9"));
  }
  CHECK(listen().act == Act::kFound);
}

TEST_CASE_FIXTURE(Listener, "a listed node with the wrong key does not count as a member") {
  callers.mismatched("c (another key)");
  const ProbeResult last = std::exchange(results[2], {std::nullopt, "another key"});
  CHECK(listen().reason.contains("c:1 (another key)"));
  callers.mismatched("c (another key)");
  results[2] = last;
  CHECK_FALSE(is_objection(listen().reason));
  CHECK(listen(kRounds).act == Act::kFound);
}

TEST_CASE_FIXTURE(Listener, "the first node founds nothing while another one objects") {
  call("far:9", kChanged);
  results[2].answer->waits_for = listen().reason;
  Callers uncalled{list, 0};
  const ListedNode node{*results[0].answer};
  const Verdict verdict = uncalled.review(decide_by_list(node, results), node, results, kPause);
  CHECK(verdict.act == Act::kWait);
  CHECK(verdict.reason.starts_with("c:1"));
}

TEST_CASE_FIXTURE(Listener, "a node that was called joins an existing cluster at once") {
  SUBCASE("open") { follow(State::kOpen); }
  SUBCASE("perhaps open") { follow(State::kFull); }
  call("a:1", kChanged);
  CHECK(listen().act == Act::kJoin);
}

}  // namespace
}  // namespace ticketd::replica
