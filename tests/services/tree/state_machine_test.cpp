#include "services/tree/state_machine.h"

#include <doctest/doctest.h>

#include "services/tree/execution.h"
#include "tests/services/tree/nodes.h"

namespace ticketd::tree {
namespace {

Create sequential(const std::string& path) {
  return {path, "", {}, Node::Kind::kPersistent, true, 0};
}

TEST_CASE("a new tree contains ZooKeeper's own nodes") {
  Nodes nodes;
  nodes.open();
  CHECK(stat_of(*nodes.node("/")).children_version == -1);
  CHECK(nodes.node("/zookeeper")->children == 2);
  CHECK(nodes.node("/zookeeper/config")->acl.size() == 1);
  CHECK(nodes.totals().nodes == 4);
  CHECK(nodes.agrees());
}

TEST_CASE("the number in a sequential name can grow beyond ten digits") {
  Nodes nodes;
  const std::uint64_t session = nodes.open();
  nodes.create(session, "/q");
  Node parent = *nodes.node("/q");
  parent.creations = 9'999'999'999;
  nodes.state.change(node_key("/q"), nodes.state.find(node_key("/q")), encode(parent));
  CHECK(nodes.change(session, sequential("/q/n-")).path == "/q/n-9999999999");
  CHECK(nodes.change(session, sequential("/q/n-")).path == "/q/n-10000000000");
  CHECK(nodes.change(session, sequential("/")).path == "/0000000001");
}

TEST_CASE("a sequential create fails if a client has already created that name explicitly") {
  Nodes nodes;
  const std::uint64_t session = nodes.open();
  nodes.create(session, "/q");
  CHECK(nodes.create(session, "/q/n0000000002") == Code::kOk);
  CHECK(nodes.change(session, sequential("/q/n")).path == "/q/n0000000001");
  CHECK(nodes.change(session, sequential("/q/n")).code == Code::kNodeExists);
  CHECK(nodes.change(session, sequential("/q/m")).path == "/q/m0000000002");
  CHECK(nodes.change(session, sequential("/q/n")).path == "/q/n0000000003");
  CHECK(nodes.node("/q")->free_from == 3);
}

TEST_CASE(
    "the counter for sequential names can only be raised, which needs the create permission") {
  Nodes nodes;
  const std::uint64_t session = nodes.open();
  const Acl no_create{{kAll & ~kCreate, {"world", "anyone"}}};
  nodes.create(session, "/q");
  nodes.change(session, Create{"/closed", "", no_create, Node::Kind::kPersistent, false, 0});
  CHECK(nodes.change(session, Advance{"/q", 7}).code == Code::kOk);
  CHECK(nodes.change(session, sequential("/q/n-")).path == "/q/n-0000000007");
  CHECK(nodes.change(session, Advance{"/q", 3}).code == Code::kOk);
  CHECK(nodes.change(session, sequential("/q/n-")).path == "/q/n-0000000008");
  CHECK(nodes.change(session, Advance{"/closed", 7}).code == Code::kNoAuth);
  CHECK(nodes.change(session, Advance{"/none", 7}).code == Code::kNoNode);
}

TEST_CASE("a write with several changes is atomic") {
  Nodes nodes;
  const std::uint64_t session = nodes.open();
  nodes.create(session, "/a");
  const std::uint64_t digest = nodes.state.position().digest;
  const Zxid zxid = nodes.totals().zxid;
  const Outcome failed = nodes.apply_one(
      nodes.write(session, {Create{"/a/b", "x", {}, Node::Kind::kEphemeral, false, 0},
                            SetData{"/a", "new", -1}, Check{"/a/b", 7}, Delete{"/a/b", -1}}));
  REQUIRE(failed.results.size() == 4);
  CHECK(failed.results[0].code == Code::kOk);
  CHECK(failed.results[2].code == Code::kBadVersion);
  CHECK(failed.results[3].code == Code::kNotTried);
  CHECK(failed.events.empty());
  CHECK_FALSE(nodes.node("/a/b"));
  CHECK(nodes.totals().zxid == zxid);
  CHECK(nodes.totals().ephemerals == 0);
  // The digest has changed, because even a failed write is counted in the session's record.
  CHECK(nodes.state.position().digest != digest);
  CHECK(nodes.agrees());
  const Outcome done = nodes.apply_one(
      nodes.write(session, {Create{"/a/b", "x", {}, Node::Kind::kPersistent, false, 0},
                            SetData{"/a/b", "y", 0}, Delete{"/a/b", 1}}));
  CHECK(done.zxid == zxid + 1);
  CHECK(nodes.node("/a")->creations == 1);
}

TEST_CASE("a session applies each write from its newest connection exactly once, in order") {
  Nodes nodes;
  const std::uint64_t session = nodes.open();
  const Write first = nodes.write(session, {sequential("/n-")});
  const Write second = nodes.write(session, {sequential("/n-")});
  CHECK(nodes.apply_one(second).fate == Outcome::Fate::kAhead);
  CHECK(nodes.apply_one(first).fate == Outcome::Fate::kDone);
  CHECK(nodes.apply_one(first).fate == Outcome::Fate::kRepeated);
  CHECK(nodes.apply_one(second).results.front().path == "/n-0000000001");

  const Attach attach{session, std::string(kPasswordBytes, 'p'), 77, 10'000};
  CHECK(nodes.apply_one(Attach{session, "wrong", 78, 10'000}).fate == Outcome::Fate::kNoSession);
  CHECK(nodes.apply_one(attach).epoch == 2);
  CHECK(nodes.apply_one(attach).epoch == 2);
  CHECK(nodes.apply_one(nodes.write(session, {sequential("/n-")})).fate == Outcome::Fate::kFenced);
  CHECK(nodes.apply_one(Close{session, 1, 0}).fate == Outcome::Fate::kFenced);
  CHECK(nodes.apply_one(Close{session, 2, 0}).fate == Outcome::Fate::kDone);
  CHECK(nodes.apply_one(attach).fate == Outcome::Fate::kNoSession);
}

TEST_CASE("closing a session deletes its ephemeral nodes with a single zxid") {
  Nodes nodes;
  const std::uint64_t session = nodes.open();
  const std::uint64_t other = nodes.open();
  nodes.create(session, "/locks");
  for (const char* name : {"/locks/a", "/locks/b", "/locks/c", "/locks/d"}) {
    REQUIRE(nodes.create(session, name, Node::Kind::kEphemeral) == Code::kOk);
  }
  CHECK(nodes.create(other, "/locks/a/x") == Code::kNoChildrenForEphemerals);
  // In the session's list of ephemeral nodes, the last node moves into the deleted node's slot.
  CHECK(nodes.change(other, Delete{"/locks/b", -1}).code == Code::kOk);
  CHECK(nodes.create(other, "/locks/e", Node::Kind::kEphemeral) == Code::kOk);
  const Zxid zxid = nodes.totals().zxid;
  const Outcome closed = nodes.apply_one(Close{session, 1, 0});
  CHECK(closed.zxid == zxid + 1);
  CHECK(closed.events.size() == 6);
  CHECK(nodes.node("/locks")->children == 1);
  CHECK(nodes.totals().ephemerals == 1);
  CHECK(nodes.records.uncached_reads == 0);
  CHECK(nodes.rounds <= 4);
  CHECK(nodes.agrees());
}

TEST_CASE("all records that an entry needs are prefetched before the entry is applied") {
  Nodes nodes;
  const std::uint64_t session = nodes.open();
  const std::string large(5'000, 'x');
  nodes.create(session, "/d");
  nodes.apply({nodes.write(session, {sequential("/d/a")}),
               nodes.write(session, {sequential("/d/a")}),
               nodes.write(session, {Create{"/d/b", large, {}, Node::Kind::kEphemeral, false, 0}}),
               nodes.write(session, {Create{"/d/c", "", {}, Node::Kind::kContainer, false, 0}})});
  nodes.apply({nodes.write(session, {SetData{"/d/b", "short", -1}, SetData{"/d/b", large, -1}}),
               nodes.write(session, {Delete{"/d/c", -1}}),
               nodes.write(session, {Delete{"/d/b", -1}})});
  nodes.apply(
      {nodes.write(session, {Create{"/d/b", large, {}, Node::Kind::kEphemeral, false, 0}})});
  nodes.apply({Close{session, 1, 0}});
  CHECK(nodes.records.uncached_reads == 0);
  CHECK(nodes.node("/d")->children == 2);
  CHECK(nodes.totals().data_bytes == 0);
  CHECK(nodes.agrees());
}

TEST_CASE("nodes with very long paths or names can be found and listed") {
  Nodes nodes;
  const std::uint64_t session = nodes.open();
  const std::string parent = "/" + std::string(700, 'p');
  const std::string name(900, 'n');
  CHECK(nodes.create(session, parent) == Code::kOk);
  CHECK(nodes.create(session, parent + "/" + name) == Code::kOk);
  CHECK(nodes.create(session, parent + "/short") == Code::kOk);
  CHECK(nodes.create(session, parent + "/" + name) == Code::kNodeExists);
  const std::string prefix = children_prefix(parent);
  std::vector<std::string> names;
  for (const services::Record& record : nodes.state.list({prefix, "", 10})) {
    names.push_back(child_name(record, prefix));
  }
  CHECK(names == std::vector<std::string>{name, "short"});
  CHECK(nodes.agrees());
}

TEST_CASE("a recount notices any record that is missing, and any total that is wrong") {
  Nodes nodes;
  const std::uint64_t session = nodes.open();
  std::string path;
  for (const std::size_t length : {1U, 210U, 50U, 1U}) {  // from some depth on, keys are hashed
    path += "/" + std::string(length, 'n');
    REQUIRE(nodes.create(session, path, Node::Kind::kContainer) == Code::kOk);
    REQUIRE(nodes.create(session, path + "/e", Node::Kind::kEphemeral) == Code::kOk);
  }
  nodes.change(session, SetData{path, std::string(kInlineDataMax + 1, 'x'), -1});
  // Goes through the state store, so that the digest stays right.
  const auto fault_with = [&](const std::string& key, const std::optional<std::string>& value) {
    const std::optional<std::string> before = nodes.state.find(key);
    nodes.state.change(key, before, value);
    std::string fault = nodes.fault();
    nodes.state.change(key, value, before);
    REQUIRE(nodes.fault() == "");
    return fault;
  };
  for (const services::Record& record : nodes.state.list({"t", "", 100})) {
    if (record.key == pass_key(session)) continue;  // a session that is closing has none
    CHECK(fault_with(record.key, std::nullopt).starts_with("it holds"));
  }
  for (const auto total :
       {&Totals::nodes, &Totals::data_bytes, &Totals::sessions, &Totals::ephemerals}) {
    Totals totals = nodes.totals();
    ++(totals.*total);
    CHECK(fault_with(std::string(kTotalsKey), encode(totals)).contains("instead"));
  }
  Session owner = decode_session(*nodes.state.find(session_key(session))).value();
  ++owner.ephemeral_bytes;
  CHECK(fault_with(session_key(session), encode(owner)) ==
        "it holds a session with a wrong size of ephemeral znodes");
  ++owner.ephemerals;
  CHECK(fault_with(session_key(session), encode(owner)) ==
        "it holds a session with a wrong number of ephemeral znodes");
  Node parent = *nodes.node(path);
  ++parent.children;
  CHECK(fault_with(node_key(path), encode(parent)) ==
        "it holds a znode with a wrong number of children");
}

TEST_CASE("a sweep deletes an unused container or TTL node, but not a new node at the same path") {
  Nodes nodes;
  const std::uint64_t session = nodes.open();
  nodes.create(session, "/c", Node::Kind::kContainer);
  const Zxid created = nodes.node("/c")->created;
  nodes.apply_one(Sweep{"/c", created});
  CHECK(nodes.node("/c"));  // a container that has never had a child is kept
  nodes.create(session, "/c/x");
  nodes.apply_one(Sweep{"/c", created});
  CHECK(nodes.node("/c"));
  nodes.change(session, Delete{"/c/x", -1});
  nodes.apply_one(Sweep{"/c", created - 1});
  CHECK(nodes.node("/c"));
  CHECK(nodes.apply_one(Sweep{"/c", created}).events.size() == 2);
  CHECK_FALSE(nodes.node("/c"));

  nodes.change(session, Create{"/t", "", {}, Node::Kind::kTtl, false, 500});
  const Zxid second = nodes.node("/t")->created;
  nodes.apply_one(Sweep{"/t", second}, 500);
  CHECK(nodes.node("/t"));
  nodes.apply_one(Sweep{"/t", second}, 501);
  CHECK_FALSE(nodes.node("/t"));
  CHECK(nodes.agrees());
}

TEST_CASE("ACLs are checked when the entry is applied") {
  Nodes nodes;
  const std::uint64_t session = nodes.open();
  const Identities ann{{"digest", "ann:x"}};
  const Identities root{{"super", ""}};
  const Acl own{{kRead | kWrite | kCreate, ann.front()}};
  nodes.change(session, Create{"/p", "", own, Node::Kind::kPersistent, false, 0});
  CHECK(nodes.change(session, SetData{"/p", "", -1}).code == Code::kNoAuth);
  CHECK(nodes.change(session, SetData{"/p", "", -1}, ann).code == Code::kOk);
  CHECK(nodes.change(session, SetAcl{"/p", {}, -1}, ann).code == Code::kNoAuth);
  CHECK(nodes.change(session, sequential("/p/x"), ann).code == Code::kOk);
  CHECK(nodes.change(session, Delete{"/p/x0000000000", -1}, ann).code == Code::kNoAuth);
  CHECK(nodes.change(session, Delete{"/p/x0000000000", -1}, root).code == Code::kOk);
}

TEST_CASE("zxids and session ids after a recovery exceed any that lost entries may have used") {
  Nodes nodes;
  const std::uint64_t session = nodes.open();
  nodes.create(session, "/a");
  const Totals before = nodes.totals();
  nodes.apply({Skip{}, Close{session, 1, 0}});
  CHECK(nodes.totals().zxid >= std::uint64_t{1} << 32);
  CHECK(nodes.open() > before.next_session + 1'000'000'000);
  CHECK(nodes.totals().sessions == 1);
}

constexpr std::uint64_t kFoundedMs = 1'800'000'000'000;

void apply_entry(Nodes& nodes, const std::string& entry) {
  const Batch batch = decode_batch(entry).value();
  nodes.apply(batch.operations, batch.time_ms);
}

/// Returns the totals after a recovery at `now_ms` of data whose tree has the entry `first`, or of
/// data without a tree if `first` is empty.
Totals recovered(const std::string& first, std::uint64_t now_ms,
                 raft::LogFormat format = raft::kNewestLogFormat) {
  Nodes nodes;
  if (!first.empty()) apply_entry(nodes, first);
  std::vector<services::Record> records;
  if (!first.empty()) records.push_back({std::string(kTotalsKey), encode(nodes.totals())});
  const std::vector<std::string> entries = StateMachine().recovery(records, {0, now_ms, format});
  for (const std::string& entry : entries) apply_entry(nodes, entry);
  const Totals once = nodes.totals();
  apply_entry(nodes, entries.back());  // `keep` repeats an entry after a lost reply
  CHECK(nodes.totals().zxid <= once.zxid + 1);
  CHECK(nodes.totals().next_session == once.next_session);
  CHECK(nodes.agrees());
  return nodes.totals();
}

TEST_CASE("a recovery passes the zxids and session ids of other data, even if its clock is fast") {
  constexpr raft::LogFormat kBefore = raft::kZxidsFromClockSince - 1;
  for (const std::string& first : {first_entry(0, kFoundedMs), encode_batch(0, kFoundedMs, {})}) {
    for (const std::uint64_t ahead_ms : {0U, 86'400'000U}) {
      Nodes there;
      apply_entry(there, first);
      for (const auto& entry : StateMachine().recovery({}, {0, kFoundedMs + ahead_ms, kBefore})) {
        apply_entry(there, entry);
      }
      Totals theirs = there.totals();
      theirs.zxid += 5;
      theirs.next_session += 5;
      Nodes here;
      const std::vector<services::Record> records{{std::string(kTotalsKey), encode(theirs)}};
      for (const auto& entry :
           StateMachine().recovery(records, {0, kFoundedMs, raft::kNewestLogFormat})) {
        apply_entry(here, entry);
      }
      CHECK(here.totals().zxid > theirs.zxid);
      CHECK(here.totals().next_session > theirs.next_session);
    }
  }
}

TEST_CASE("each recovery of the same data passes the zxids and session ids of the one before") {
  const std::string before_1_0 = encode_batch(0, kFoundedMs, {});
  for (const std::string& first : {first_entry(0, kFoundedMs), before_1_0, std::string()}) {
    std::uint64_t now_ms = kFoundedMs + 1;
    Totals lost = recovered(first, now_ms);
    for (const std::uint64_t later_ms : {1U, 999U, 1'000U, 3'600'000U, 4'000'000'000U}) {
      now_ms += later_ms;
      const Totals totals = recovered(first, now_ms);
      CHECK(totals.zxid > lost.zxid + 1'000 * later_ms);
      CHECK(totals.next_session > lost.next_session + 10 * later_ms);
      CHECK((totals.zxid < std::uint64_t{1} << 53) == (first != before_1_0));
      lost = totals;
    }
  }
}

TEST_CASE("a recovery skips a fixed distance if the clock is behind, as older entries always do") {
  const std::string first = first_entry(0, kFoundedMs);
  Nodes old;
  apply_entry(old, first);
  apply_entry(old, encode_batch(0, kFoundedMs + 86'400'000, {encode(Skip{})}));
  CHECK(old.totals().zxid == ((kFoundedMs / 1'000 >> 12) + 2) << 32);
  const Totals behind = recovered(first, kFoundedMs - 1);
  CHECK(behind.zxid == old.totals().zxid);
  CHECK(behind.next_session == old.totals().next_session);
  CHECK(encode(Skip{}).size() == 1);  // as release 1.3.0 has written it
}

TEST_CASE("a recovery ends more sessions than fit into one entry") {
  Nodes nodes;
  nodes.apply(std::vector<Operation>(2'500, Open{std::string(kPasswordBytes, 'p'), 10'000}));
  const auto sessions = nodes.state.list({std::string(kSessionsPrefix), "", 10'000});
  const std::vector<std::string> entries = StateMachine().recovery(sessions, {});
  CHECK(entries.size() > 2);  // the first one only creates the tree
  for (const std::string& entry : entries) nodes.apply(decode_batch(entry).value().operations);
  CHECK(nodes.totals().sessions == 0);
  CHECK(nodes.fault() == "");
}

TEST_CASE(
    "there are limits on the number of sessions, and on the ephemeral nodes of each session") {
  Nodes nodes;
  const std::uint64_t session = nodes.open();
  Session full = decode_session(*nodes.state.find(session_key(session))).value();
  full.ephemerals = kSmallSession.ephemerals;
  nodes.state.change(session_key(session), nodes.state.find(session_key(session)), encode(full));
  CHECK(nodes.create(session, "/e", Node::Kind::kEphemeral) == Code::kSystemError);
  CHECK(nodes.create(session, "/e") == Code::kOk);
  Totals totals = nodes.totals();
  totals.sessions = kMaxSessions;
  nodes.state.change(kTotalsKey, nodes.state.find(kTotalsKey), encode(totals));
  CHECK(nodes.apply_one(Open{std::string(kPasswordBytes, 'q'), 1}).fate == Outcome::Fate::kFull);
}

TEST_CASE(
    "a session cannot be resumed while its ephemeral nodes are being deleted in several steps") {
  using Fate = Outcome::Fate;
  Nodes nodes;
  nodes.large_sessions = true;
  const std::uint64_t session = nodes.open();
  const Change lock = Create{"/lock-", "", {}, Node::Kind::kEphemeral, true, 0};
  const std::vector<Change> locks(kEphemeralsPerEntry, lock);
  REQUIRE(nodes.apply_one(nodes.write(session, locks)).results.front().code == Code::kOk);
  REQUIRE(nodes.change(session, lock).code == Code::kOk);
  CHECK(nodes.apply_one(Close{session, 1, 0}).events.size() == 2 * kEphemeralsPerEntry);
  CHECK(nodes.totals().ephemerals == 1);
  CHECK(nodes.fault() == "");
  CHECK(nodes.apply_one(nodes.write(session, {lock})).fate == Fate::kFenced);
  const Attach again{session, std::string(kPasswordBytes, 'p'), 1, 10'000};
  CHECK(nodes.apply_one(again).fate == Fate::kNoSession);
  CHECK(nodes.apply_one(Close{session, 2, 0}).fate == Fate::kDone);
  CHECK(nodes.totals().ephemerals == 0);
  CHECK(nodes.totals().sessions == 0);
  CHECK(nodes.agrees());
}

TEST_CASE("the ephemeral nodes of small and large sessions are limited by number and by bytes") {
  for (const bool is_large : {false, true}) {
    for (const bool limits_bytes : {false, true}) {
      CAPTURE(is_large);
      CAPTURE(limits_bytes);
      const SessionLimits& most = is_large ? kLargeSession : kSmallSession;
      Nodes nodes;
      nodes.large_sessions = is_large;
      const std::uint64_t session = nodes.open();
      const std::string key = session_key(session);
      Session nearly_full = decode_session(*nodes.state.find(key)).value();
      nearly_full.ephemerals = limits_bytes ? 1 : most.ephemerals - 1;
      nearly_full.ephemeral_bytes = limits_bytes ? most.ephemeral_bytes - 2 : 2;
      nodes.state.change(key, nodes.state.find(key), encode(nearly_full));
      CHECK(nodes.create(session, "/a", Node::Kind::kEphemeral) == Code::kOk);
      CHECK(nodes.create(session, "/b", Node::Kind::kEphemeral) == Code::kSystemError);
    }
  }
}

}  // namespace
}  // namespace ticketd::tree
