// Tests that the oracle detects each kind of violation.
#include "tests/sim/checks/oracle.h"

#include <doctest/doctest.h>

#include "tests/sim/violation.h"

namespace ticketd::sim {
namespace {

/// Three members whose logs have one entry.
class Watched {
 public:
  Watched() {
    std::vector<raft::Member> members;
    for (std::uint64_t node = 1; node <= 3; ++node) {
      raft::Member member;
      member.id = {raft::NodeId(node), raft::Incarnation(1)};
      member.voter = true;
      member.addresses.peer = "a:" + std::to_string(node);
      members.push_back(member);
    }
    const raft::Entry first{raft::Index(1), raft::Term(1), raft::EntryType::kConfiguration,
                            raft::Payload(raft::Configuration(members).encode())};
    for (std::uint32_t process = 0; process < 3; ++process) {
      DurableState& durable = durable_states[process];
      durable.identity.node = members[process].id.node;
      durable.identity.incarnation = raft::Incarnation(1);
      durable.hard_state.current_term = raft::Term(1);
      durable.log.push_back({first, chain_of(0, first)});
      oracle.add_disk(process, durable);
      oracle.bootstrapped(durable);
    }
  }

  /// The state from which a process starts after it has applied the first entry.
  raft::Restored restored(std::uint32_t process) const {
    const DurableState& durable = durable_states[process];
    raft::Restored from;
    from.hard_state = durable.hard_state;
    from.term_starts.push_back({raft::Index(1), raft::Term(1)});
    from.last_index = durable.last_index();
    from.applied_index = raft::Index(1);
    for (const StoredEntry& stored : durable.log) {
      const raft::Entry& entry = stored.entry;
      if (entry.index > from.applied_index) from.entries.push_back(entry);
      if (entry.type != raft::EntryType::kConfiguration) continue;
      from.configurations.push_back(
          {entry.index, raft::Configuration::decode(entry.payload.view()).value()});
    }
    return from;
  }
  void start(std::uint32_t process, raft::Restored from) {
    raft::Options options;
    options.self = member(process);
    const raft::Node node(options, std::move(from), raft::Time());
    oracle.started(process, 0, node);
  }
  raft::MemberId member(std::uint32_t process) const { return durable_states[process].member(); }
  static raft::Entry entry(std::uint64_t index, std::uint64_t term, const char* payload = "") {
    return {raft::Index(index), raft::Term(term), raft::EntryType::kNoop, raft::Payload(payload)};
  }
  raft::Save vote(std::uint64_t term, std::uint32_t candidate) const {
    raft::Save save;
    save.hard_state = raft::HardState{raft::Term(term), true, member(candidate), raft::Index(1)};
    return save;
  }
  void save(std::uint32_t process, const raft::Save& what) {
    oracle.saving(process, what);
    if (what.hard_state) durable_states[process].hard_state = *what.hard_state;
  }

  DurableState durable_states[3];
  raft::Micros elapsed = 0;  // the time on every process's clock
  Oracle oracle{raft::Options(), [this](std::uint32_t) { return elapsed; }};
};

TEST_CASE_FIXTURE(Watched, "a member must not vote twice in the same term, or forget its vote") {
  save(0, vote(2, 1));
  CHECK_NOTHROW(oracle.saving(0, vote(2, 1)));
  CHECK_THROWS_AS(oracle.saving(0, vote(2, 2)), Violation);
  raft::Save forgets;
  forgets.hard_state = raft::HardState{raft::Term(2), false, {}, raft::Index(1)};
  CHECK_THROWS_AS(oracle.saving(0, forgets), Violation);
  forgets.hard_state->current_term = raft::Term(1);
  CHECK_THROWS_AS(oracle.saving(0, forgets), Violation);
}

TEST_CASE_FIXTURE(Watched, "a node must not save a commit index that no leader has reached") {
  raft::Save save_ahead = vote(2, 0);
  save_ahead.hard_state->commit_index = raft::Index(2);
  CHECK_THROWS_AS(oracle.saving(0, save_ahead), Violation);
}

TEST_CASE_FIXTURE(Watched, "index and term identify an entry and the whole log before it") {
  const std::uint64_t chain = durable_states[0].log.back().chain;
  oracle.saving_entry(0, chain, entry(2, 2, "a"));
  CHECK_NOTHROW(oracle.saving_entry(1, chain, entry(2, 2, "a")));
  CHECK_THROWS_AS(oracle.saving_entry(1, chain, entry(2, 2, "b")), Violation);
  CHECK_NOTHROW(oracle.saving_entry(1, chain, entry(2, 3, "b")));
  // Two logs that contain the same entry must also have the same entries before it.
  CHECK_THROWS_AS(oracle.saving_entry(2, chain + 1, entry(2, 3, "b")), Violation);
  // The oracle also remembers entries of older terms.
  CHECK_THROWS_AS(oracle.saving_entry(2, chain, entry(2, 2, "c")), Violation);
}

TEST_CASE_FIXTURE(Watched, "committed entries must not be truncated") {
  raft::Save cut = vote(2, 0);
  cut.entries.push_back(entry(1, 2));
  CHECK_THROWS_AS(oracle.saving(0, cut), Violation);
}

TEST_CASE_FIXTURE(Watched, "a node uses the newest configuration on its disk") {
  const raft::Configuration first = oracle.reference.configuration(raft::Index(1)).configuration;
  const raft::Entry second{raft::Index(2), raft::Term(1), raft::EntryType::kConfiguration,
                           raft::Payload(first.without(member(2)).encode())};
  durable_states[0].log.push_back({second, chain_of(durable_states[0].log.back().chain, second)});
  raft::Restored from = restored(0);
  CHECK_NOTHROW(start(0, from));
  oracle.stopped(0);
  SUBCASE("starting with an outdated configuration is a violation") {
    from.configurations.pop_back();
    CHECK_THROWS_AS(start(0, from), Violation);
  }
  SUBCASE("starting with other members than those on disk is a violation") {
    from.configurations.back().configuration = first;
    CHECK_THROWS_AS(start(0, from), Violation);
  }
}

TEST_CASE_FIXTURE(Watched, "a vote or an acknowledgment must not be sent before it is durable") {
  const auto sent = [&](const raft::Message& message) {
    oracle.sent(0, {member(0), member(1), message});
  };
  SUBCASE("a vote is granted only after it is durable") {
    const raft::VoteResponse granted{raft::Term(2), false, true};
    CHECK_THROWS_AS(sent(granted), Violation);
    save(0, vote(2, 2));
    CHECK_THROWS_AS(sent(granted), Violation);
    durable_states[0].hard_state.voted_for = member(1);
    CHECK_NOTHROW(sent(granted));
  }
  SUBCASE("a candidate requests votes only after its own vote is durable") {
    const raft::VoteRequest request{raft::Term(2), raft::Index(1), raft::Term(1), false, false};
    CHECK_THROWS_AS(sent(request), Violation);
    save(0, vote(2, 0));
    CHECK_NOTHROW(sent(request));
  }
  SUBCASE("a pre-vote request may be sent without saving anything") {
    CHECK_NOTHROW(sent(raft::VoteRequest{raft::Term(2), raft::Index(1), raft::Term(1), true, false}));
  }
  SUBCASE("entries are acknowledged only after they are durable") {
    CHECK_NOTHROW(sent(raft::AppendResponse{raft::Term(1), true, raft::Index(1), {}, {}}));
    CHECK_THROWS_AS(sent(raft::AppendResponse{raft::Term(1), true, raft::Index(2), {}, {}}),
                    Violation);
  }
  SUBCASE("a snapshot is acknowledged only after it is durable") {
    const raft::SnapshotId snapshot_id{raft::Index(5), raft::Term(1)};
    CHECK_THROWS_AS(sent(raft::SnapshotResponse{raft::Term(1), snapshot_id, 1, 0, true}),
                    Violation);
  }
  SUBCASE("acknowledging an entry that differs from the committed one is a violation") {
    const raft::AppendResponse append{raft::Term(1), true, raft::Index(1), {}, {}};
    const raft::SnapshotId snapshot_id{raft::Index(1), raft::Term(1)};
    const raft::SnapshotResponse snapshot{raft::Term(1), snapshot_id, 1, 0, true};
    CHECK_NOTHROW(sent(append));
    CHECK_NOTHROW(sent(snapshot));
    ++durable_states[0].log.back().chain;
    CHECK_THROWS_AS(sent(append), Violation);
    CHECK_THROWS_AS(sent(snapshot), Violation);
  }
  SUBCASE("a message carries a new term only after the term is durable") {
    CHECK_THROWS_AS(sent(raft::HeartbeatResponse{raft::Term(2), 1}), Violation);
  }
  SUBCASE("a message with a forged sender is a violation") {
    const raft::Envelope forged{member(1), member(2), raft::HeartbeatResponse{raft::Term(1), 1}};
    CHECK_THROWS_AS(oracle.sent(0, forged), Violation);
  }
}

TEST_CASE_FIXTURE(Watched, "only a message with a single entry may exceed the size limit") {
  raft::AppendRequest append{raft::Term(1), raft::Index(1), raft::Term(1), raft::Index(1), {}};
  const std::string bytes(raft::Options().max_append_bytes + 1, 'x');
  append.entries.push_back(entry(2, 1, bytes.c_str()));
  CHECK_NOTHROW(oracle.sent(0, {member(0), member(1), append}));
  append.entries.push_back(entry(3, 1));
  CHECK_THROWS_AS(oracle.sent(0, {member(0), member(1), append}), Violation);
}

TEST_CASE_FIXTURE(Watched, "a state that differs from the reference log is detected") {
  CHECK_NOTHROW(
      oracle.check_state_digest(0, raft::Index(1), oracle.reference.digest(raft::Index(1))));
  CHECK_THROWS_AS(oracle.check_state_digest(0, raft::Index(1), 17), Violation);
  CHECK_THROWS_AS(oracle.check_state_digest(0, raft::Index(2), 0), Violation);
  durable_states[0].records["skey"] = "value";
  CHECK_THROWS_AS(oracle.scan(), Violation);
}

TEST_CASE_FIXTURE(Watched, "a node must not campaign while a snapshot replaces its log") {
  raft::Options options;
  options.self = member(0);
  raft::Node node(options, restored(0), raft::Time());
  oracle.started(0, 0, node);
  oracle.set_replacing_log(0, true);
  CHECK_NOTHROW(oracle.observed(0, node));
  node.tick(raft::Time(10'000'000));
  REQUIRE(node.role() == raft::Role::kPreCandidate);
  CHECK_THROWS_AS(oracle.observed(0, node), Violation);
  oracle.set_replacing_log(0, false);
  CHECK_NOTHROW(oracle.observed(0, node));
}

TEST_CASE_FIXTURE(
    Watched,
    "an installed snapshot must contain committed state that is newer than the node's state") {
  SnapshotContent content;
  content.state.position.index = raft::Index(1);
  content.state.position.term = raft::Term(1);
  content.state.position.digest = oracle.reference.digest(raft::Index(1));
  content.state.configuration = oracle.reference.configuration(raft::Index(1));
  durable_states[0].log.clear();
  CHECK_NOTHROW(oracle.installing(0, {raft::Index(1), raft::Term(1)}, content));
  CHECK_THROWS_AS(oracle.installing(0, {raft::Index(2), raft::Term(1)}, content), Violation);
  content.state.position.digest = 17;
  CHECK_THROWS_AS(oracle.installing(0, {raft::Index(1), raft::Term(1)}, content), Violation);
}

}  // namespace
}  // namespace ticketd::sim
