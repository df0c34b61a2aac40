// Removing, caching and sending the records of a disk.
#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "services/ticket/records.h"
#include "tests/store/fixture.h"

namespace ticketd::store::testing {
namespace {

using Keys = std::vector<std::string>;

ticket::Operation keyed_take(const std::string& sequence, const std::string& key) {
  return {ticket::Kind::kTake, sequence, {1}, key};
}

ticket::Operation removal(const std::string& sequence) {
  return {ticket::Kind::kRemove, sequence, {0}, ""};
}

/// Each entry creates sequences and keys, and removes some that an earlier entry has created.
raft::Entries changing_entries(std::uint64_t entries) {
  raft::Entries log = {configuration_entry(1, 1, 3)};
  for (std::uint64_t i = 2; i <= entries; ++i) {
    const std::string number = std::to_string(i);
    log.push_back(command_entry(
        i, 1,
        {keyed_take("sequence-" + number, "key-" + number),
         removal("sequence-" + std::to_string(i / 2)), keyed_take("", "other-" + number)},
        {.age_us = 30'000, .keys = 1000}));
  }
  return log;
}

}  // namespace

TEST_CASE("removed records stay removed after checkpoints and a restart") {
  TemporaryDirectory directory;
  const DiskOptions options = small_options(directory.path());
  const raft::Entries log = changing_entries(300);
  {
    TestReplica replica(options);
    for (std::size_t i = 0; i < log.size(); i += 20) {
      const auto begin = log.begin() + static_cast<long>(i);
      replica.append_and_apply(raft::Entries(begin, begin + 20));
      if (i % 60 == 0) {
        replica.checkpoint();
      }
      const StateAt expected = state_at(log, raft::Index(i + 20));
      REQUIRE(replica.records() == expected.records);
      REQUIRE(replica.applied().position == expected.applied.position);
    }
    CHECK(replica.applied().position.counters[1] > 0);
    CHECK(replica.last("sequence-100") == std::nullopt);
    CHECK(replica.last("sequence-200") == 0);
  }
  TestReplica replica(options);
  CHECK(difference(replica.disk(), log) == "");
}

TEST_CASE("a snapshot contains idempotency keys, but no removed records") {
  const raft::Entries log = changing_entries(300);
  TemporaryDirectory sending;
  TemporaryDirectory receiving;
  TestReplica sender(small_options(sending.path()));
  const DiskOptions options = small_options(receiving.path());
  sender.append_and_apply(raft::Entries(log.begin(), log.begin() + 200));
  sender.checkpoint();
  sender.append_and_apply(raft::Entries(log.begin() + 200, log.end()));
  sender.checkpoint();
  {
    TestReplica receiver(options);
    // The snapshot removes some of these records and changes others.
    receiver.append_and_apply(raft::Entries(log.begin(), log.begin() + 100));
    receiver.checkpoint();
    receiver.append_and_apply(raft::Entries(log.begin() + 100, log.begin() + 120));
    raft::SnapshotId snapshot_id;
    for (const raft::SnapshotChunk& chunk : sender.fetch_snapshot(1000)) {
      receiver.stage(chunk);
      snapshot_id = chunk.snapshot_id;
    }
    REQUIRE(receiver.install(snapshot_id).ok());
    CHECK(receiver.records() == state_at(log, raft::Index(300)).records);
    CHECK(receiver.last("sequence-20") == std::nullopt);
    // The receiver has the idempotency keys from the snapshot, and expires them as usual.
    receiver.append_and_apply({command_entry(301, 1, {keyed_take("sequence-300", "key-300")},
                                             {.age_us = 30'000, .keys = 1000})});
    CHECK(receiver.last("sequence-300") == 0);
  }
  raft::Entries full_log = log;
  full_log.push_back(command_entry(301, 1, {keyed_take("sequence-300", "key-300")},
                                   {.age_us = 30'000, .keys = 1000}));
  TestReplica receiver(options);
  CHECK(difference(receiver.disk(), full_log) == "");
}

TEST_CASE("prefetch() calls back asynchronously, once the records are cached") {
  TemporaryDirectory directory;
  const DiskOptions options = small_options(directory.path());
  const raft::Entries log = changing_entries(100);
  { TestReplica(options).append_and_apply(log); }
  TestReplica replica(options);
  services::Records& state = replica.disk().state();
  const std::string there = ticket::sequence_key("sequence-90");
  const std::string gone = ticket::sequence_key("sequence-20");
  CHECK_FALSE(state.is_cached(there));
  bool done = false;
  SUBCASE("prefetch() is asynchronous if the records are not cached yet") {}
  SUBCASE("prefetch() is asynchronous even if the records are already cached") {
    replica.prefetch(Keys{there, gone});
  }
  replica.disk().prefetch(Keys{there, gone}, [&] {
    done = true;
    CHECK(state.is_cached(there));
    CHECK(state.is_cached(gone));
  });
  CHECK_FALSE(done);
  replica.loop().run_until([&] { return done; });
  CHECK(state.find(there) == ticket::encode_last(0));
  CHECK(state.find(gone) == std::nullopt);
}

TEST_CASE("any number of prefetches can be pending, and they complete in order") {
  TemporaryDirectory directory;
  TestReplica replica(small_options(directory.path()));
  replica.append_and_apply(changing_entries(100));
  std::vector<int> done;
  std::vector<int> expected;
  for (int i = 0; i < 5000; ++i) {
    expected.push_back(i);
    const auto note = [&done, i] { done.push_back(i); };
    if (i % 7 == 0) {
      replica.disk().prefetch(services::Range{"s", "", 10}, note);
    } else {
      replica.disk().prefetch(Keys{ticket::sequence_key(std::to_string(i))}, note);
    }
  }
  CHECK(done.empty());
  replica.loop().run_until([&] { return done.size() >= expected.size(); });
  CHECK(done == expected);
}

TEST_CASE("prefetches wait while too many changes wait for a checkpoint") {
  TemporaryDirectory directory;
  DiskOptions options = small_options(directory.path());
  options.map_bytes = 100 << 20;
  TestReplica replica(options);
  LmdbDisk& disk = replica.disk();
  const auto change = [&](std::size_t records) {
    for (std::size_t i = 0; i < records; ++i) disk.state().put("s" + std::to_string(i), "1");
    disk.applied(replica.applied());
  };
  replica.append_and_apply({configuration_entry(1, 1, 1)});
  replica.checkpoint();
  // The checkpoint that this begins cannot end until the loop runs.
  change(16'384);
  const std::uint64_t checkpoints = disk.counters().checkpoints;
  change(16'383);
  CHECK_FALSE(disk.has_backlog());
  change(16'384);
  CHECK(disk.has_backlog());
  CHECK_FALSE(disk.is_busy());
  change(131'071);
  CHECK(disk.is_busy());
  CHECK_FALSE(disk.is_behind());
  change(131'072);
  CHECK(disk.is_behind());
  std::vector<std::uint64_t> checkpoints_when_done;
  const auto note = [&] { checkpoints_when_done.push_back(disk.counters().checkpoints); };
  disk.prefetch(Keys{"sa"}, note);
  replica.loop().run_until([&] { return checkpoints_when_done.size() == 1; });
  CHECK(std::ranges::min(checkpoints_when_done) > checkpoints);
  CHECK_FALSE(disk.is_behind());
}

TEST_CASE("no prefetch completes after the disk was closed") {
  TemporaryDirectory directory;
  TestReplica replica(small_options(directory.path()));
  int done = 0;
  SUBCASE("no prefetch callback runs if the disk is closed first") {
    replica.disk().prefetch(Keys{"sa"}, [&] { ++done; });
    replica.close();
    CHECK(done == 0);
  }
  SUBCASE("if a prefetch callback closes the disk, the remaining callbacks do not run") {
    for (int i = 0; i < 10; ++i) {
      replica.disk().prefetch(Keys{"sa"}, [&] {
        ++done;
        replica.close();
      });
    }
    replica.loop().run_until([&] { return done > 0; });
    CHECK(done == 1);
  }
  bool ran = false;
  replica.loop().post([&] { ran = true; });
  replica.loop().run_until([&] { return ran; });
  CHECK(done <= 1);
}

TEST_CASE("a prefetch during a snapshot installation finds the new records") {
  const raft::Entries log = changing_entries(300);
  TemporaryDirectory sending;
  TemporaryDirectory receiving;
  TestReplica sender(small_options(sending.path()));
  sender.append_and_apply(log);
  sender.checkpoint();
  const std::vector<raft::SnapshotChunk> chunks = sender.fetch_snapshot(1 << 20);
  REQUIRE(chunks.size() == 1);
  TestReplica receiver(small_options(receiving.path()));
  const std::string key = ticket::sequence_key("sequence-300");
  receiver.prefetch(Keys{key});
  CHECK(receiver.disk().state().is_cached(key));
  receiver.stage(chunks[0]);
  bool installed = false;
  int outstanding = 0;
  raft::Save term;
  term.hard_state = hard_state_of(chunks[0].snapshot_id.term.value);
  receiver.save(term);
  receiver.disk().install(chunks[0].snapshot_id,
                          [&](const Result<AppliedState>& state) { installed = state.ok(); });
  const StateAt expected = state_at(log, raft::Index(300));
  for (int i = 0; i < 1000 || !installed; ++i) {
    ++outstanding;
    receiver.disk().prefetch(Keys{key}, [&] {
      --outstanding;
      CHECK(receiver.disk().state().is_cached(key));
      CHECK(receiver.disk().state().find(key).has_value() == installed);
    });
    receiver.loop().run_until([&] { return outstanding < 2; });
  }
  receiver.loop().run_until([&] { return outstanding == 0; });
  CHECK(receiver.disk().state().find(key) == expected.records.at(key));
}

}  // namespace ticketd::store::testing
