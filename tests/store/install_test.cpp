// Receiving and installing snapshots.
#include <doctest/doctest.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <string_view>

#include "base/random.h"
#include "store/files/durable.h"
#include "store/lmdb/database.h"
#include "tests/store/fixture.h"

namespace ticketd::store::testing {
namespace {

struct Hook {
  explicit Hook(DurableStepHook hook) { set_durable_step_hook(hook); }
  ~Hook() { set_durable_step_hook(nullptr); }
  Hook(const Hook&) = delete;
  Hook& operator=(const Hook&) = delete;
};

std::atomic<bool> at_hook{false};

/// The log of the receiver, which the snapshot replaces.
raft::Entries old_log() {
  raft::Entries log;
  for (std::uint64_t i = 1; i <= 30; ++i) {
    log.push_back(take_entry(i, 1, {"old-" + std::to_string(i), ""}));
  }
  return log;
}

void stage_all(TestReplica& receiver, const std::vector<raft::SnapshotChunk>& chunks) {
  std::uint64_t held = 0;
  for (const raft::SnapshotChunk& chunk : chunks) {
    held = receiver.stage(chunk);
    REQUIRE(held == chunk.offset + chunk.data.size());
  }
  REQUIRE(held == chunks.back().total_bytes);
}

/// Returns the snapshot of a replica that has applied `log`.
std::vector<raft::SnapshotChunk> snapshot_of(const raft::Entries& log,
                                             std::size_t chunk_bytes = 32 << 10) {
  TemporaryDirectory directory;
  DiskOptions options = small_options(directory.path());
  options.map_bytes = 256 << 20;
  TestReplica sender(options);
  sender.append_and_apply(log);
  sender.checkpoint();
  return sender.fetch_snapshot(chunk_bytes);
}

}  // namespace

TEST_CASE("a snapshot of 100,000 sequences is made, received and installed" *
          doctest::test_suite("slow")) {
  const raft::Entries log = log_of_sequences(1000, 100'000);
  TemporaryDirectory directory;
  DiskOptions options = small_options(directory.path());
  options.map_bytes = 64 << 20;
  {
    TestReplica receiver(options);
    receiver.append_and_apply(old_log());
    const std::vector<raft::SnapshotChunk> chunks = snapshot_of(log);
    REQUIRE(chunks.size() > 1);
    stage_all(receiver, chunks);
    const Result<AppliedState> installed = receiver.install(chunks.front().snapshot_id);
    REQUIRE(installed.ok());
    const StateAt expected = state_at(log, raft::Index(1000));
    CHECK(installed->position == expected.applied.position);
    CHECK(installed->configuration == expected.applied.configuration);
    CHECK(receiver.last("old-1") == std::nullopt);
    CHECK(receiver.records() == expected.records);
    CHECK(receiver.fetch(1, 30).empty());
    CHECK(receiver.disk().counters().snapshots_installed == 1);
    // The log continues after the snapshot.
    receiver.append_and_apply({take_entry(1001, 3, {"new"})});
    CHECK(receiver.fetch(1001, 1001).size() == 1);
  }
  TestReplica receiver(options);
  raft::Entries full_log = log;
  full_log.push_back(take_entry(1001, 3, {"new"}));
  CHECK(receiver.opened().restored.compacted == raft::SnapshotId{raft::Index(1000), raft::Term(2)});
  CHECK(difference(receiver.disk(), full_log) == "");
  CHECK(receiver.last("old-1") == std::nullopt);
  CHECK(snapshot_files(directory.path()).empty());
}

TEST_CASE("an empty state can be sent as a snapshot") {
  const raft::Entries log = {configuration_entry(1, 1, 1)};
  const std::vector<raft::SnapshotChunk> chunks = snapshot_of(log);
  REQUIRE(chunks.size() == 1);
  TemporaryDirectory directory;
  TestReplica receiver(small_options(directory.path()));
  stage_all(receiver, chunks);
  CHECK(receiver.install(chunks.front().snapshot_id).ok());
}

TEST_CASE("stage() returns how many bytes of the snapshot have been received") {
  const std::vector<raft::SnapshotChunk> chunks = snapshot_of(log_of_sequences(200, 2000), 5000);
  REQUIRE(chunks.size() > 3);
  TemporaryDirectory directory;
  const DiskOptions options = small_options(directory.path());
  {
    TestReplica receiver(options);
    CHECK(receiver.stage(chunks[1]) == 0);
    CHECK(receiver.stage(chunks[0]) == 5000);
    CHECK(receiver.stage(chunks[2]) == 5000);
    CHECK(receiver.stage(chunks[1]) == 10000);
    CHECK(receiver.stage(chunks[1]) == 10000);
    raft::SnapshotChunk other = chunks[2];
    other.file_id ^= 1;
    CHECK(receiver.stage(other) == 0);
    other.offset = 0;
    CHECK(receiver.stage(other) == 5000);
    CHECK(receiver.stage(chunks[0]) == 5000);
    raft::SnapshotChunk beyond = chunks[1];
    beyond.total_bytes = 6000;
    CHECK(receiver.stage(beyond) == 0);
    // Only the first chunk has been received.
    CHECK_FALSE(receiver.install(chunks[0].snapshot_id).ok());
  }
  TestReplica receiver(options);
  CHECK(receiver.stage(chunks[1]) == 0);
  stage_all(receiver, chunks);
  CHECK(receiver.install(chunks[0].snapshot_id).ok());
}

TEST_CASE("a corrupt snapshot is refused and changes nothing") {
  const raft::Entries log = log_of_sequences(100, 300);
  const std::vector<raft::SnapshotChunk> chunks = snapshot_of(log, 1 << 20);
  REQUIRE(chunks.size() == 1);
  const std::string good(chunks[0].data.view());
  TemporaryDirectory directory;
  TestReplica receiver(small_options(directory.path()));
  receiver.append_and_apply(old_log());
  Random random(1);
  for (int i = 0; i < 200; ++i) {
    std::string bad = good;
    const std::size_t at = static_cast<std::size_t>(random.below(bad.size()));
    bad[at] = static_cast<char>(bad[at] ^ (1 << random.below(8)));
    if (random.chance(1, 8)) {
      bad = good.substr(0, at);
    }
    raft::SnapshotChunk chunk = chunks[0];
    chunk.total_bytes = bad.size();
    chunk.data = raft::Payload(bad);
    stage_all(receiver, {chunk});
    CAPTURE(at);
    const Result<AppliedState> installed = receiver.install(chunk.snapshot_id);
    REQUIRE_FALSE(installed.ok());
    CHECK(installed.error().message.find(".snap") != std::string::npos);
    CHECK(installed.error().message.find("room") == std::string::npos);
  }
  CHECK(receiver.last("old-30") == 0);
  CHECK(receiver.fetch_all(1, 30) == old_log());
  stage_all(receiver, chunks);
  CHECK(receiver.install(chunks[0].snapshot_id).ok());
}

TEST_CASE("installing a snapshot does not lose a vote that is saved meanwhile") {
  const raft::Entries log = log_of_sequences(400, 60'000);
  const std::vector<raft::SnapshotChunk> chunks = snapshot_of(log, 1 << 20);
  TemporaryDirectory directory;
  DiskOptions options = small_options(directory.path());
  options.map_bytes = 64 << 20;
  {
    TestReplica receiver(options);
    receiver.append_and_apply(old_log());
    stage_all(receiver, chunks);
    std::optional<AppliedState> installed;
    receiver.disk().install(chunks[0].snapshot_id,
                            [&](const Result<AppliedState>& state) { installed = state.value(); });
    std::uint64_t term = 10;
    while (!installed) {
      raft::Save save;
      save.hard_state = hard_state_of(++term);
      receiver.save(save);
    }
    CHECK(term > 10);
    raft::Save vote;
    vote.hard_state = hard_state_of(++term);
    vote.hard_state->has_voted = true;
    vote.hard_state->voted_for = {raft::NodeId(3), raft::Incarnation(4)};
    receiver.save(vote);
    receiver.close();
    TestReplica again(options);
    CHECK(again.opened().restored.hard_state == *vote.hard_state);
    CHECK(difference(again.disk(), log) == "");
  }
}

TEST_CASE("any number of snapshots can be installed one after the other") {
  TemporaryDirectory directory;
  DiskOptions options = small_options(directory.path());
  options.map_bytes = 32 << 20;
  std::optional<TestReplica> receiver(std::in_place, options);
  raft::Entries log = {configuration_entry(1, 2, 3)};
  for (int round = 0; round < 6; ++round) {
    const std::uint64_t first = log.back().index.value + 1;
    for (std::uint64_t i = first; i < first + 300; ++i) {
      log.push_back(take_entry(i, 2, {"round-" + std::to_string(i), ""}));
    }
    const std::vector<raft::SnapshotChunk> chunks = snapshot_of(log, 1 << 20);
    stage_all(*receiver, chunks);
    REQUIRE(receiver->install(chunks[0].snapshot_id).ok());
    if (round % 2 == 1) {
      receiver.reset();
      receiver.emplace(options);
      CHECK(difference(receiver->disk(), log) == "");
    }
  }
}

TEST_CASE("after a snapshot is installed, the old data does not count as used") {
  const std::vector<raft::SnapshotChunk> chunks = snapshot_of({configuration_entry(1, 2, 3)});
  TemporaryDirectory directory;
  DiskOptions options = small_options(directory.path());
  options.map_bytes = 64 << 20;
  TestReplica receiver(options);
  receiver.append_and_apply(log_of_sequences(400, 60'000));
  receiver.checkpoint();
  stage_all(receiver, chunks);
  REQUIRE(receiver.install(chunks[0].snapshot_id).ok());
  CHECK(receiver.disk().space().used_bytes < 1 << 20);
}

TEST_CASE("installing a second snapshot fails while the old tables cannot be cleared") {
  const raft::Entries log = log_of_sequences(100, 300);
  const std::vector<raft::SnapshotChunk> chunks = snapshot_of(log, 1 << 20);
  TemporaryDirectory directory;
  at_hook = true;
  const Hook hook([](const char* step) {
    if (at_hook && std::string_view(step) == "clear: commit") {
      throw DatabaseError(ENOSPC, "a test's full disk");
    }
  });
  TestReplica receiver(small_options(directory.path()));
  receiver.append_and_apply(old_log());
  receiver.checkpoint();
  stage_all(receiver, chunks);
  REQUIRE(receiver.install(chunks[0].snapshot_id).ok());
  raft::Entries longer = log;
  longer.push_back(take_entry(101, 2, {"last"}));
  const std::vector<raft::SnapshotChunk> next = snapshot_of(longer, 1 << 20);
  stage_all(receiver, next);
  const Result<AppliedState> given_up = receiver.install(next[0].snapshot_id);
  REQUIRE_FALSE(given_up.ok());
  CHECK(given_up.error().message.find("no space") != std::string::npos);
  CHECK(receiver.last("last") == std::nullopt);
  at_hook = false;
  stage_all(receiver, next);
  CHECK(receiver.install(next[0].snapshot_id).ok());
  CHECK(receiver.last("last") == 0);
}

TEST_CASE("a snapshot that does not fit into the LMDB map is refused and changes nothing") {
  const std::vector<raft::SnapshotChunk> chunks =
      snapshot_of(log_of_sequences(400, 100'000), 1 << 20);
  TemporaryDirectory directory;
  DiskOptions options = small_options(directory.path());
  options.map_bytes = 1 << 20;
  {
    TestReplica receiver(options);
    receiver.append_and_apply(old_log());
    stage_all(receiver, chunks);
    const Result<AppliedState> installed = receiver.install(chunks[0].snapshot_id);
    REQUIRE_FALSE(installed.ok());
    CHECK(installed.error().message.find("no space") != std::string::npos);
    raft::Entries more = {take_entry(31, 2, {"old-30"})};
    receiver.append_and_apply(more);
    receiver.checkpoint();
    CHECK(receiver.last("old-30") == 1);
  }
  raft::Entries log = old_log();
  log.push_back(take_entry(31, 2, {"old-30"}));
  TestReplica receiver(options);
  CHECK(difference(receiver.disk(), log) == "");
}

TEST_CASE(
    "a new term that does not fit into the full journal is stored with the installed snapshot") {
  raft::Entries log = {configuration_entry(1, 10, 3)};
  const std::vector<raft::SnapshotChunk> chunks = snapshot_of(log);
  TemporaryDirectory directory;
  const DiskOptions options = small_options(directory.path());
  at_hook = true;
  static std::atomic<bool> reached;
  static TestLoop* loop;
  reached = false;
  const Hook hook([](const char* step) {
    if (std::string_view(step) == "install: commit") {
      reached = true;
      loop->post([] {});
      at_hook.wait(true);
    }
  });
  {
    TestReplica receiver(options);
    loop = &receiver.loop();
    stage_all(receiver, chunks);
    bool installed = false;
    receiver.disk().install(chunks[0].snapshot_id,
                            [&](const Result<AppliedState>& state) { installed = state.ok(); });
    // Fill the journal by saving new terms, one block each. After 16 saves a checkpoint is due, but
    // must wait for the snapshot installation. The next 63 saves fill the journal's other half.
    raft::Save save;
    save.hard_state = hard_state_of(1);
    receiver.loop().run_until([&] { return reached.load(); });
    for (int i = 0; i < 79; ++i) {
      receiver.save(save);
    }
    save.hard_state = hard_state_of(10);
    bool saved = false;
    receiver.disk().save(save, [&] { saved = true; });
    // The disk's other threads keep working.
    for (int i = 0; i < 100; ++i) {
      bool cached = false;
      receiver.disk().prefetch(std::vector<std::string>{"a"}, [&] { cached = true; });
      receiver.loop().run_until([&] { return cached; });
    }
    CHECK_FALSE(saved);
    at_hook = false;
    at_hook.notify_all();
    receiver.loop().run_until([&] { return installed && saved; });
    receiver.close();
  }
  TestReplica receiver(options);
  CHECK(receiver.opened().restored.hard_state == hard_state_of(10));
  CHECK(difference(receiver.disk(), log) == "");
}

}  // namespace ticketd::store::testing
