// How the leader sends snapshots (Raft 7).
#include <string>
#include <vector>

#include "tests/raft/fixture.h"

namespace ticketd::raft::testing {
namespace {

constexpr std::uint64_t kSentFile = 5;
const SnapshotId kSentId{Index(10), Term(1)};

/// Returns a leader of term 2 whose log starts after index 10. Follower 3 has no entries.
Stage with_empty_follower(const Options& options = {}) {
  Start start = at_term(1);
  start.options = options;
  start.compacted = kSentId;
  start.log = entries(11, {1});
  Stage stage(start);
  stage.lead({2});
  stage.take<AppendRequest>(3);
  stage.receive(3, AppendResponse{Term(2), false, Index(11), Index(0), Term(0)});
  return stage;
}

SnapshotChunk chunk(std::uint64_t offset, std::size_t size, std::uint64_t total = 100) {
  return {kSentId, kSentFile, total, offset, Payload(std::string(size, 'x'))};
}

void fetched(Stage& stage, std::optional<SnapshotChunk> read) {
  REQUIRE(!stage.fetch_chunks.empty());
  stage.node().fetched(stage.now(), stage.fetch_chunks.back(), std::move(read));
  stage.fetch_chunks.clear();
  stage.carry_out();
}

/// A response that requests only the chunk at `next_offset`, without a window.
SnapshotResponse asks_for(std::uint64_t next_offset) {
  return {Term(2), kSentId, kSentFile, next_offset, false};
}

SnapshotResponse buffers(std::uint64_t next_offset, std::uint64_t window_bytes = 100) {
  return {Term(2), kSentId, kSentFile, next_offset, false, window_bytes};
}

/// Delivers chunks of 10 bytes until the node requests no more.
void read_all(Stage& stage) {
  while (!stage.fetch_chunks.empty()) {
    const FetchChunk request = stage.fetch_chunks.back();
    fetched(stage, chunk(request.offset, 10));
  }
}

std::vector<std::uint64_t> sent_offsets(Stage& stage) {
  std::vector<std::uint64_t> offsets;
  for (const SnapshotRequest& request : stage.take<SnapshotRequest>(3)) {
    offsets.push_back(request.chunk.offset);
  }
  return offsets;
}

/// Follower 3 has 10 bytes, and 20 more are in flight.
Stage with_full_window() {
  Stage stage = with_empty_follower([] {
    Options options;
    options.snapshot_chunk_bytes = options.max_snapshot_chunk_bytes = 10;
    return options;
  }());
  read_all(stage);
  stage.receive(3, buffers(10, 20));
  read_all(stage);
  return stage;
}

TEST_CASE("a follower whose next entry has been compacted gets a snapshot, chunk by chunk") {
  Stage stage = with_empty_follower();
  REQUIRE(stage.fetch_chunks.size() == 1);
  CHECK(stage.fetch_chunks[0].follower == member(3));
  CHECK(!stage.fetch_chunks[0].snapshot_id);
  CHECK(stage.fetch_chunks[0].offset == 0);
  CHECK(stage.fetch_chunks[0].max_bytes == stage.node().options().snapshot_chunk_bytes);
  fetched(stage, chunk(0, 60));
  CHECK(stage.take_one<SnapshotRequest>(3) == SnapshotRequest{Term(2), chunk(0, 60)});
  CHECK(stage.fetch_chunks.empty());  // only one chunk may be in flight

  stage.receive(3, asks_for(60));
  REQUIRE(stage.fetch_chunks.size() == 1);
  CHECK(stage.fetch_chunks[0].snapshot_id == kSentId);
  CHECK(stage.fetch_chunks[0].file_id == kSentFile);
  CHECK(stage.fetch_chunks[0].offset == 60);
  fetched(stage, chunk(60, 40));
  CHECK(stage.take_one<SnapshotRequest>(3).chunk.last());
  stage.receive(3, asks_for(100));
  CHECK(stage.fetch_chunks.empty());

  stage.receive(3, SnapshotResponse{Term(2), kSentId, kSentFile, 0, true});
  CHECK(stage.node().followers(stage.now())[1].match_index == Index(10));
  const AppendRequest next = stage.take_one<AppendRequest>(3);
  CHECK(next.prev_log_index == Index(10));
  CHECK(next.prev_log_term == Term(1));
  CHECK(next.entries.size() == 2);
}

TEST_CASE("the leader sends as many chunks as fit into the follower's window") {
  Stage stage = with_full_window();
  CHECK(sent_offsets(stage) == std::vector<std::uint64_t>{0, 10, 20});
  stage.receive(3, buffers(20, 20));
  read_all(stage);
  CHECK(sent_offsets(stage) == std::vector<std::uint64_t>{30});
  stage.receive(3, buffers(10, 20));  // a delayed, outdated response
  CHECK(stage.fetch_chunks.empty());
}

TEST_CASE("the leader limits snapshot bytes in flight, even if the follower's window is larger") {
  Options options;
  options.snapshot_chunk_bytes = options.max_snapshot_chunk_bytes = 10;
  options.snapshot_window_bytes = 30;
  Stage stage = with_empty_follower(options);
  read_all(stage);
  stage.receive(3, buffers(10));
  read_all(stage);
  CHECK(sent_offsets(stage) == std::vector<std::uint64_t>{0, 10, 20, 30});
}

TEST_CASE("snapshot chunks grow while the follower acknowledges them quickly") {
  Stage stage = with_empty_follower();
  constexpr std::uint64_t kTotal = 1 << 30;
  std::uint64_t held = 0;
  for (int i = 0; i < 20; ++i) {
    const std::size_t bytes = stage.fetch_chunks.back().max_bytes;
    fetched(stage, chunk(held, bytes, kTotal));
    held += bytes;
    stage.receive(3, buffers(held, 4 << 20));
  }
  CHECK(stage.fetch_chunks.back().max_bytes == stage.node().options().max_snapshot_chunk_bytes);
}

TEST_CASE("the leader resends a lost chunk once, even if the follower requests it repeatedly") {
  Stage stage = with_full_window();
  sent_offsets(stage);
  stage.receive(3, asks_for(10));  // the chunk at 10 was lost, and the one at 20 arrived
  stage.receive(3, asks_for(10));  // each later chunk triggers the same request again
  read_all(stage);
  CHECK(sent_offsets(stage) == std::vector<std::uint64_t>{10});
  stage.receive(3, buffers(20, 20));
  read_all(stage);
  CHECK(sent_offsets(stage) == std::vector<std::uint64_t>{20, 30});
}

TEST_CASE("a chunk being read from disk is discarded if the follower asks for an earlier chunk") {
  Stage stage = with_full_window();
  sent_offsets(stage);
  stage.receive(3, buffers(20, 20));
  REQUIRE(stage.fetch_chunks.size() == 1);  // reads the chunk at 30
  stage.receive(3, asks_for(0));
  CHECK(stage.fetch_chunks.size() == 1);  // only one disk read runs at a time
  read_all(stage);
  CHECK(sent_offsets(stage) == std::vector<std::uint64_t>{0});
}

TEST_CASE("a follower that is receiving a snapshot gets no entries or probes") {
  Stage stage = with_empty_follower();
  fetched(stage, chunk(0, 60));
  REQUIRE(stage.node().propose(stage.now(), "x"));
  stage.carry_out();
  stage.pass_heard_by(stage.node().options().election_timeout_max, {2, 3});
  CHECK(stage.take<AppendRequest>(3).empty());
}

TEST_CASE("the leader restarts a snapshot transfer if the follower asks for offset 0") {
  Stage stage = with_empty_follower();
  fetched(stage, chunk(0, 60));
  stage.receive(3, asks_for(60));
  fetched(stage, chunk(60, 20));
  stage.receive(3, asks_for(0));  // the follower was restarted
  REQUIRE(stage.fetch_chunks.size() == 1);
  CHECK(stage.fetch_chunks[0].offset == 0);
  CHECK(stage.fetch_chunks[0].snapshot_id == kSentId);
}

TEST_CASE("the leader ignores repeated and unrelated snapshot responses") {
  Stage stage = with_empty_follower();
  fetched(stage, chunk(0, 60));
  stage.receive(3, asks_for(60));
  stage.receive(3, asks_for(60));
  CHECK(stage.fetch_chunks.size() == 1);
  fetched(stage, chunk(60, 20));
  stage.receive(3, asks_for(60));   // a duplicate response to the previous chunk
  stage.receive(3, asks_for(101));  // an offset beyond the end of the file
  stage.receive(3, SnapshotResponse{Term(2), kSentId, kSentFile + 1, 80, false});
  stage.receive(3, SnapshotResponse{Term(2), {Index(9), Term(1)}, kSentFile, 80, false});
  CHECK(stage.fetch_chunks.empty());
}

TEST_CASE("the leader sends a snapshot chunk again if the follower does not answer") {
  Stage stage = with_empty_follower();
  fetched(stage, chunk(0, 60));
  stage.take<SnapshotRequest>();
  stage.pass_heard_by(stage.node().options().snapshot_chunk_timeout, {2, 3});
  REQUIRE(stage.fetch_chunks.size() == 1);
  fetched(stage, chunk(0, 60));
  CHECK(stage.take<SnapshotRequest>(3).size() == 1);
}

TEST_CASE("after a lost connection, a chunk is sent again as soon as the follower answers") {
  Stage stage = with_empty_follower();
  fetched(stage, chunk(0, 60));
  stage.node().unreachable(stage.now(), member(3));
  stage.carry_out();
  CHECK(stage.fetch_chunks.empty());
  stage.pass_heard_by(stage.node().options().heartbeat_interval, {2, 3});
  CHECK(stage.fetch_chunks.size() == 1);
}

TEST_CASE("the leader sends an empty chunk to ask whether a complete snapshot has been installed") {
  Stage stage = with_empty_follower();
  fetched(stage, chunk(0, 100));
  stage.receive(3, asks_for(100));
  stage.take<SnapshotRequest>();
  stage.pass_heard_by(stage.node().options().snapshot_chunk_timeout, {2, 3});
  CHECK(stage.fetch_chunks.empty());
  const SnapshotRequest request = stage.take_one<SnapshotRequest>(3);
  CHECK(request.chunk == chunk(100, 0));
}

TEST_CASE("a snapshot that the follower found corrupt is requested again after a pause") {
  Stage stage = with_empty_follower();
  fetched(stage, chunk(0, 100));
  stage.receive(3, asks_for(100));
  stage.receive(3, asks_for(0));
  CHECK(stage.fetch_chunks.empty());
  stage.pass_heard_by(2 * stage.node().options().election_timeout_max, {2, 3});
  REQUIRE(stage.fetch_chunks.size() == 1);
  CHECK(!stage.fetch_chunks[0].snapshot_id);
}

TEST_CASE("if no snapshot can be read, the leader retries later, from the beginning") {
  Stage stage = with_empty_follower();
  fetched(stage, chunk(0, 60));
  stage.receive(3, asks_for(60));
  fetched(stage, std::nullopt);  // the file is gone
  CHECK(stage.fetch_chunks.empty());
  stage.pass_heard_by(stage.node().options().election_timeout_max, {2, 3});
  REQUIRE(stage.fetch_chunks.size() == 1);
  CHECK(!stage.fetch_chunks[0].snapshot_id);
  CHECK(stage.fetch_chunks[0].offset == 0);
}

TEST_CASE("the leader sends a second snapshot if the log was compacted past the first one") {
  Stage stage = with_empty_follower();
  fetched(stage, chunk(0, 100));
  stage.node().compacted(Index(12));
  stage.receive(3, SnapshotResponse{Term(2), kSentId, kSentFile, 0, true});
  REQUIRE(stage.fetch_chunks.size() == 1);
  CHECK(!stage.fetch_chunks[0].snapshot_id);
}

TEST_CASE("a follower gets a snapshot if its entries were compacted during a slow read") {
  Start start;
  start.options.cache_bytes = 0;
  Stage stage(start);
  stage.lead({2});
  REQUIRE(stage.node().propose(stage.now(), "x"));
  stage.carry_out();
  stage.acknowledge({2});
  stage.take<AppendRequest>(3);
  stage.receive(3, stored(1, 0));
  REQUIRE(stage.fetch_entries.size() == 1);
  stage.node().compacted(Index(2));
  stage.node().fetched(stage.now(), stage.fetch_entries[0], {stage.applied[0]});
  stage.carry_out();
  CHECK(stage.take<AppendRequest>(3).empty());
  CHECK(stage.fetch_chunks.size() == 1);
}

TEST_CASE("a chunk that was read after the leader stepped down is not sent") {
  Stage stage = with_empty_follower();
  stage.receive(2, append(3, 12, 2));
  stage.sent.clear();
  fetched(stage, chunk(0, 60));
  CHECK(stage.sent.empty());
}

}  // namespace
}  // namespace ticketd::raft::testing
