// How a follower receives snapshots (Raft 7).
#include <string>

#include "tests/raft/fixture.h"

namespace ticketd::raft::testing {
namespace {

constexpr std::uint64_t kFile = 5;
const SnapshotId kSnapshotId{Index(10), Term(2)};

SnapshotRequest piece(std::uint64_t offset, std::size_t size, std::uint64_t term = 3,
                      std::uint64_t file = kFile, SnapshotId snapshot_id = kSnapshotId) {
  return {Term(term), {snapshot_id, file, 100, offset, Payload(std::string(size, 'x'))}};
}

/// A response that asks the leader to resume at `next_offset`.
SnapshotResponse wants(std::uint64_t next_offset) {
  return {Term(3), kSnapshotId, kFile, next_offset, false};
}

/// A response that acknowledges the bytes before `next_offset`, and offers a window for more.
SnapshotResponse holds(std::uint64_t next_offset) {
  return {Term(3), kSnapshotId, kFile, next_offset, false, Options().snapshot_window_bytes};
}

const SnapshotResponse kInstalled{Term(3), kSnapshotId, kFile, 0, true};

Start receiver(Entries log = {}, std::uint64_t commit = 0) {
  Start start = at_term(3);
  start.log = std::move(log);
  start.hard_state.commit_index = Index(commit);
  start.applied = Index(commit);
  return start;
}

/// Confirms that the last staged chunk was written.
void staged(Stage& stage) {
  REQUIRE(!stage.staged.empty());
  const SnapshotChunk chunk = stage.staged.back();
  stage.node().staged(stage.now(), chunk.snapshot_id, chunk.file_id,
                      chunk.offset + chunk.data.size());
  stage.carry_out();
}

void receive_whole(Stage& stage) {
  stage.receive(2, piece(0, 60));
  staged(stage);
  stage.receive(2, piece(60, 40));
  staged(stage);
}

TEST_CASE("a follower writes snapshot chunks one by one, then replaces its state and log") {
  Stage stage(receiver(entries(1, {1, 1, 1}), 1));
  stage.receive(2, piece(0, 60));
  REQUIRE(stage.staged.size() == 1);
  CHECK(stage.sent.empty());  // no response before the chunk is written
  staged(stage);
  CHECK(stage.take_one<SnapshotResponse>(2) == holds(60));
  stage.receive(2, piece(60, 40));
  staged(stage);
  CHECK(stage.take_one<SnapshotResponse>(2) == holds(100));
  REQUIRE(stage.installs.size() == 1);
  CHECK(stage.installs[0] == kSnapshotId);
  CHECK(stage.node().last_index() == Index(3));

  stage.node().installed(stage.now(), kSnapshotId, {Index(7), voters({1, 2, 3, 4})});
  stage.carry_out();
  CHECK(stage.take_one<SnapshotResponse>(2) == kInstalled);
  CHECK(stage.node().last_index() == Index(10));
  CHECK(stage.node().last_term() == Term(2));
  CHECK(stage.node().compacted_snapshot() == kSnapshotId);
  CHECK(stage.node().commit_index() == Index(10));
  CHECK(stage.node().applied_index() == Index(10));
  CHECK(stage.node().configuration().index == Index(7));
  CHECK(stage.node().committed_configuration().configuration == voters({1, 2, 3, 4}));
  // The log continues right after the snapshot.
  stage.receive(2, append(3, 10, 2, entries(11, {3}), 11));
  CHECK(stage.take_one<AppendResponse>(2) == stored(3, 11));
  REQUIRE(stage.applied.size() == 1);
  CHECK(stage.applied[0].index == Index(11));
}

TEST_CASE("if a snapshot chunk has the wrong offset, the follower replies with the expected one") {
  Stage stage(receiver());
  stage.receive(2, piece(60, 40));  // as if this node had restarted in the middle of the transfer
  CHECK(stage.take_one<SnapshotResponse>(2) == wants(0));
  stage.receive(2, piece(0, 60));
  staged(stage);
  stage.take<SnapshotResponse>();
  stage.receive(2, piece(0, 60));  // a duplicate chunk
  CHECK(stage.take_one<SnapshotResponse>(2) == holds(60));
  CHECK(stage.staged.size() == 1);
}

TEST_CASE("snapshot chunks that arrive while another one is being written are queued") {
  Stage stage(receiver());
  for (const std::uint64_t offset : {0U, 20U, 40U}) {
    stage.receive(2, piece(offset, 20));
  }
  CHECK(stage.staged.size() == 1);
  CHECK(stage.sent.empty());
  for (const std::uint64_t held : {20U, 40U, 60U}) {
    staged(stage);
    CHECK(stage.take_one<SnapshotResponse>(2) == holds(held));
  }
  CHECK(stage.staged.size() == 3);
}

TEST_CASE("snapshot chunks after a gap are dropped, and the missing chunk is requested") {
  Stage stage(receiver());
  stage.receive(2, piece(0, 20));
  stage.receive(2, piece(40, 20));
  CHECK(stage.take_one<SnapshotResponse>(2) == wants(20));
  staged(stage);
  CHECK(stage.take_one<SnapshotResponse>(2) == holds(20));
  CHECK(stage.staged.size() == 1);
}

TEST_CASE("if the leader resends with different chunk sizes, the follower says where to continue") {
  Stage stage(receiver());
  for (const std::uint64_t offset : {0U, 20U}) {
    stage.receive(2, piece(offset, 20));
  }
  stage.receive(2, piece(0, 30));
  stage.receive(2, piece(30, 70));
  CHECK(stage.take_one<SnapshotResponse>(2) == wants(40));
}

TEST_CASE("queued snapshot chunks are dropped if the chunk before them could not be written") {
  Stage stage(receiver());
  stage.receive(2, piece(0, 20));
  stage.receive(2, piece(20, 20));
  stage.node().staged(stage.now(), kSnapshotId, kFile, 0);
  stage.carry_out();
  CHECK(stage.take_one<SnapshotResponse>(2) == wants(0));
  CHECK(stage.staged.size() == 1);
  stage.receive(2, piece(0, 20));
  CHECK(stage.staged.size() == 2);
}

TEST_CASE("snapshot chunks beyond the window that the follower offered are not queued") {
  Start start = receiver();
  start.options.snapshot_window_bytes = 40;
  Stage stage(start);
  for (const std::uint64_t offset : {0U, 20U, 40U}) {
    stage.receive(2, piece(offset, 20));
  }
  CHECK(stage.take_one<SnapshotResponse>(2) == wants(40));
}

TEST_CASE("a chunk that arrives again while it is being written is not written twice") {
  Stage stage(receiver());
  stage.receive(2, piece(0, 60));
  stage.receive(2, piece(0, 60));
  staged(stage);
  CHECK(stage.staged.size() == 1);
  CHECK(stage.take_one<SnapshotResponse>(2) == holds(60));
}

TEST_CASE("chunks of different snapshot files are never mixed, even for the same log position") {
  Stage stage(receiver());
  stage.receive(2, piece(0, 60));
  // A new leader sends its own file while the first one is still being written.
  stage.receive(3, piece(60, 40, 4, kFile + 1));
  CHECK(stage.take_one<SnapshotResponse>(3).next_offset == 0);
  stage.receive(3, piece(0, 50, 4, kFile + 1));
  CHECK(stage.staged.size() == 1);
  staged(stage);
  CHECK(stage.sent.empty());
  REQUIRE(stage.staged.size() == 2);  // the first write is complete
  CHECK(stage.staged[1].file_id == kFile + 1);
  staged(stage);
  CHECK(stage.take_one<SnapshotResponse>(3).next_offset == 50);
}

TEST_CASE("a late chunk of an abandoned snapshot does not interrupt the newer one") {
  Stage stage(receiver());
  stage.receive(2, piece(0, 60));
  staged(stage);
  stage.take<SnapshotResponse>();
  stage.receive(2, piece(0, 60, 3, 4, {Index(8), Term(2)}));
  CHECK(stage.sent.empty());
  stage.receive(2, piece(60, 40));
  staged(stage);
  CHECK(stage.installs.size() == 1);
}

TEST_CASE("a follower does not install a snapshot whose last entry is already in its log") {
  Start start = receiver(entries(1, {1, 1, 1, 1, 1, 1, 1, 2, 2, 2, 2, 3}), 2);
  Stage stage(start);
  stage.receive(2, piece(0, 60));
  CHECK(stage.take_one<SnapshotResponse>(2) == kInstalled);
  CHECK(stage.staged.empty());
  CHECK(stage.node().last_index() == Index(12));
  CHECK(stage.node().commit_index() == Index(10));
  CHECK(stage.applied.size() == 8);
}

TEST_CASE(
    "a follower that already has a snapshot's entries acknowledges it once they are durable") {
  Stage stage(receiver());
  stage.stop_disk();
  stage.receive(2, append(3, 0, 0, entries(1, {1, 1, 1, 1, 1, 1, 1, 2, 2, 2, 2})));
  stage.receive(2, piece(0, 60));
  CHECK(stage.sent.empty());
  stage.confirm();
  CHECK(stage.take_one<SnapshotResponse>(2) == kInstalled);
}

TEST_CASE("a snapshot older than the commit index is not installed") {
  Start start = receiver();
  start.compacted = {Index(20), Term(2)};
  Stage stage(start);
  stage.receive(2, piece(0, 60));
  CHECK(stage.take_one<SnapshotResponse>(2) == kInstalled);
  CHECK(stage.staged.empty());
  CHECK(stage.node().commit_index() == Index(20));
}

TEST_CASE("a partly received snapshot is dropped once the log has caught up with it") {
  Stage stage(receiver());
  stage.receive(2, piece(0, 60));
  staged(stage);
  stage.receive(2, append(3, 0, 0, entries(1, {1, 1, 1, 1, 1, 1, 1, 2, 2, 2, 2}), 11));
  stage.receive(2, piece(60, 40));
  CHECK(stage.staged.size() == 1);
  CHECK(stage.installs.empty());
}

/// Returns a follower that has received a whole snapshot while it is still saving entry 1. The
/// entries in `later` are waiting for the next save.
Stage with_unsaved(Entries later, std::uint64_t commit) {
  Stage stage(receiver());
  stage.stop_disk();
  stage.receive(2, append(3, 0, 0, entries(1, {1})));
  stage.receive(2, append(3, 1, 1, std::move(later), commit));
  receive_whole(stage);
  stage.sent.clear();
  return stage;
}

TEST_CASE("a snapshot is never installed while log entries are being saved") {
  Stage stage = with_unsaved(entries(2, {1}), 0);
  CHECK(stage.installs.empty());
  stage.confirm();
  REQUIRE(stage.installs.size() == 1);
  CHECK(!stage.is_saving());  // entry 2 will not be saved
  stage.sent.clear();
  stage.receive(2, append(3, 1, 1, entries(2, {1})));
  CHECK(stage.sent.empty());
  CHECK(!stage.is_saving());
}

TEST_CASE("a follower does not acknowledge entries that a snapshot has replaced") {
  Stage stage = with_unsaved(entries(2, {1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1}), 0);
  stage.confirm();
  stage.take<AppendResponse>();
  stage.node().installed(stage.now(), kSnapshotId, {Index(1), voters({1, 2, 3})});
  stage.carry_out();
  CHECK(stage.take<AppendResponse>().empty());
  CHECK(stage.take_one<SnapshotResponse>(2) == kInstalled);
  stage.receive(2, append(3, 10, 2, entries(11, {3})));
  stage.confirm();
  CHECK(stage.take_one<AppendResponse>(2) == stored(3, 11));
}

TEST_CASE("during a snapshot installation, the saved commit index stays within the log on disk") {
  Stage stage = with_unsaved(entries(2, {1}), 2);
  REQUIRE(stage.node().commit_index() == Index(2));
  stage.confirm();
  CHECK(stage.applied.empty());  // entry 1 is durable, but the state is about to be replaced
  stage.receive(3, HeartbeatRequest{Term(4), Index(0), 0});
  REQUIRE(stage.is_saving());
  CHECK(stage.saves.back().entries.empty());
  CHECK(stage.saves.back().hard_state->commit_index == Index(1));
}

TEST_CASE("a node that is installing a snapshot votes, but does not campaign") {
  Stage stage(receiver());
  receive_whole(stage);
  REQUIRE(stage.installs.size() == 1);
  stage.sent.clear();
  stage.pass(10 * stage.node().options().election_timeout_max);
  CHECK(stage.sent.empty());
  stage.receive(2, TimeoutNowRequest{Term(3)});
  CHECK(stage.node().role() == Role::kFollower);
  stage.receive(3, vote(4, 50, 3));
  CHECK(stage.take_one<VoteResponse>(3).granted);
  CHECK(stage.saves.back().hard_state->current_term == Term(4));
  stage.node().installed(stage.now(), kSnapshotId, {Index(1), voters({1, 2, 3})});
  stage.carry_out();
  stage.pass(stage.node().options().election_timeout_max);
  CHECK(stage.node().role() == Role::kPreCandidate);
}

TEST_CASE("a candidate gives up its campaign to install a complete snapshot") {
  Stage stage(receiver());
  stage.receive(2, piece(0, 100));
  while (stage.node().role() != Role::kPreCandidate) {
    stage.pass_to_deadline();
  }
  staged(stage);
  CHECK(stage.node().role() == Role::kFollower);
  CHECK(stage.installs.size() == 1);
}

TEST_CASE("a follower answers the leader's progress query while it is installing a snapshot") {
  Stage stage(receiver());
  receive_whole(stage);
  stage.sent.clear();
  stage.receive(2, piece(100, 0));
  CHECK(stage.take_one<SnapshotResponse>(2) == holds(100));
  CHECK(stage.installs.size() == 1);
}

TEST_CASE("a snapshot that cannot be installed is requested again") {
  Stage stage(receiver(entries(1, {1}), 1));
  receive_whole(stage);
  stage.sent.clear();
  stage.node().install_failed(stage.now(), kSnapshotId);
  stage.carry_out();
  CHECK(stage.take_one<SnapshotResponse>(2) == wants(0));
  CHECK(stage.node().last_index() == Index(1));
  receive_whole(stage);
  CHECK(stage.installs.size() == 2);
}

TEST_CASE("malformed chunks are dropped") {
  Stage stage(receiver());
  for (const SnapshotRequest& request :
       {piece(0, 101), piece(90, 11), piece(101, 0), piece(0, 0), piece(~std::uint64_t{0}, 2),
        piece(0, 10, 3, kFile, {Index(0), Term(0)})}) {
    stage.receive(2, request);
  }
  CHECK(stage.sent.empty());
  CHECK(stage.staged.empty());
  CHECK(stage.node().malformed_messages() == 6);
}

TEST_CASE("the configuration in a snapshot replaces an uncommitted one") {
  Entries log = entries(1, {1});
  log.push_back(configuration_entry(2, 1, voters({1, 2, 3, 4, 5})));
  Stage stage(receiver(log, 1));
  receive_whole(stage);
  stage.node().installed(stage.now(), kSnapshotId, {Index(0), voters({1, 2, 3})});
  stage.carry_out();
  CHECK(stage.node().configuration().configuration == voters({1, 2, 3}));
}

}  // namespace
}  // namespace ticketd::raft::testing
