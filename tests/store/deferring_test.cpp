// Deferred changes and segments in a real data directory.
#include <doctest/doctest.h>

#include <atomic>
#include <cerrno>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/random.h"
#include "store/files/durable.h"
#include "store/lmdb/record_walk.h"
#include "store/lmdb/schema.h"
#include "store/offline/read_only.h"
#include "tests/store/fixture.h"

namespace ticketd::store::testing {
namespace {

/// A disk that makes a checkpoint for each entry, and no others unless the test waits.
struct ScatteredDisk {
  ScatteredDisk() { options.checkpoint_interval_us = 3'600'000'000; }

  void start(raft::LogFormat format, int sequences = 20'000) {
    replica.emplace(options);
    add(configuration_entry(1, 1, 1, format));
    create(sequences);
  }
  void add(const raft::Entry& entry) {
    log.push_back(entry);
    replica->append_and_apply({entry});
  }
  /// Creates sequences with random names. A large entry then makes a checkpoint due.
  void create(int count) {
    std::vector<std::string> names;
    while (count-- > 0) names.push_back(std::to_string(random.next()));
    if (!names.empty()) add(take_entry(log.size() + 1, 1, names));
    const std::uint64_t before = replica->disk().counters().checkpoints;
    add(take_entry(log.size() + 1, 1, std::vector(400, std::string(245, 'x'))));
    replica->loop().run_until([&] { return replica->disk().counters().checkpoints > before; });
  }
  std::uint64_t deferred_bytes() { return replica->disk().counters().deferred_bytes; }
  void reopen() {
    replica.reset();
    replica.emplace(options);
  }

  TemporaryDirectory directory;
  DiskOptions options = small_options(directory.path());
  std::optional<TestReplica> replica;
  raft::Entries log;
  Random random{7};
};

}  // namespace

TEST_CASE_FIXTURE(ScatteredDisk, "every reader of a directory sees its deferred changes") {
  start(raft::kNewestLogFormat);
  for (int i = 0; i < 5; ++i) create(500);
  reopen();
  REQUIRE(deferred_bytes() > 0);
  CHECK(difference(replica->disk(), log) == "");
  const RecordMap expected = state_at(log, log.back().index).records;

  const TemporaryDirectory other;
  TestReplica receiver(small_options(other.path()));
  const std::vector<raft::SnapshotChunk> chunks = replica->fetch_snapshot();
  for (const raft::SnapshotChunk& chunk : chunks) receiver.stage(chunk);
  REQUIRE(receiver.install(chunks.front().snapshot_id).ok());
  CHECK(receiver.records() == expected);

  REQUIRE(deferred_bytes() > 0);
  receiver.close();
  replica.reset();
  RecordMap offline;  // read_directory() also verifies the database
  const auto read = [&](const Opened&, services::Records& state) { offline = records_of(state); };
  CHECK(read_directory(directory.path(), machines(), read).ok());
  CHECK(offline == expected);
}

TEST_CASE_FIXTURE(ScatteredDisk, "a restarted node merges its deferred changes while it is idle") {
  start(raft::kNewestLogFormat);
  for (int i = 0; i < 3; ++i) create(500);
  options.checkpoint_interval_us = 1'000;
  reopen();
  REQUIRE(deferred_bytes() > 0);
  replica->loop().run_until([&] { return deferred_bytes() == 0; });
  reopen();
  CHECK(deferred_bytes() == 0);
  CHECK(difference(replica->disk(), log) == "");
}

TEST_CASE_FIXTURE(ScatteredDisk, "a merging disk clears its backlog at once, and is busy sooner") {
  start(raft::kNewestLogFormat);
  LmdbDisk& disk = replica->disk();
  for (int i = 0; i < 20 && !disk.has_backlog(); ++i) create(2'000);
  REQUIRE(disk.has_backlog());
  replica->loop().run_until([&] { return !disk.has_backlog(); });

  // The first changes begin a checkpoint, which cannot end until the loop runs.
  for (int round = 0; round < 2; ++round) {
    for (int i = 0; i < 16'384; ++i) disk.state().put("sz" + std::to_string(i), "1");
    disk.applied(replica->applied());
  }
  CHECK(disk.is_busy());
}

TEST_CASE_FIXTURE(ScatteredDisk, "nothing is deferred while an older release may open the data") {
  start(5);
  for (int i = 0; i < 3; ++i) {
    create(500);
    CHECK(deferred_bytes() == 0);
  }
}

TEST_CASE_FIXTURE(ScatteredDisk,
                  "space is low in time, even if every deferred change splits a page") {
  options.map_bytes = 4 << 20;
  options.log_tail_bytes = 1;
  start(raft::kNewestLogFormat, 60'000);  // in key order, so the pages are full
  for (int i = 0; i < 3; ++i) create(0);  // compacts the log
  REQUIRE_FALSE(replica->disk().space().low);
  while (!replica->disk().space().low) create(30);
  while (deferred_bytes() > 0) create(0);
  CHECK(replica->disk().space().used_bytes < options.map_bytes * 11 / 10);
}

TEST_CASE_FIXTURE(ScatteredDisk, "a node that has outgrown --db-size starts with that size again") {
  options.map_bytes = 2 << 20;
  start(raft::kNewestLogFormat, 60'000);
  reopen();
  CHECK(replica->disk().space().used_bytes > options.map_bytes);
  CHECK(replica->disk().space().low);
  CHECK(difference(replica->disk(), log) == "");
  options.map_bytes += 4096;
  reopen();
  replica.reset();
  options.map_bytes -= 8192;
  CHECK_THROWS_WITH(replica.emplace(options), doctest::Contains("larger than --db-size"));
}

TEST_CASE_FIXTURE(ScatteredDisk, "old records get segments once the log format allows it" *
                                     doctest::test_suite("slow")) {
  options.map_bytes = 64 << 20;
  start(6);
  for (int i = 0; i < 3; ++i) create(60'000);  // too many for one checkpoint's segments
  replica.reset();
  {
    const Environment environment({options.path, options.map_bytes});
    WriteTransaction transaction(environment);
    const Tables tables = open_tables(transaction);
    CHECK(read_record(transaction, tables).segments == 0);
    const Table state = tables.state(0);
    CHECK_FALSE(StoredWalk(transaction, state, {std::string(kSegmentRows), {}}).next());
  }
  reopen();
  add(configuration_entry(log.size() + 1, 1, 1, 7));
  options.checkpoint_interval_us = 1'000;
  reopen();
  REQUIRE_FALSE(replica->disk().counters().has_checksums);
  replica->loop().run_until([&] { return replica->disk().counters().has_checksums; });
  reopen();
  CHECK(difference(replica->disk(), log) == "");
}

// A false alarm ends this process.
TEST_CASE_FIXTURE(ScatteredDisk, "a busy disk that is sometimes full reports no damage" *
                                     doctest::test_suite("slow")) {
  start(raft::kNewestLogFormat, 60'000);
  const TemporaryDirectory other;
  std::optional<TestReplica> receiver;
  static std::atomic<int> commits = 0;
  replica.reset();
  set_durable_step_hook([](const char* step) {
    if (std::string_view(step).ends_with(": commit") && ++commits % 23 == 0) {
      throw DatabaseError(ENOSPC, "a test's full disk");
    }
  });
  int verified = 0;
  const std::function<void(LmdbDisk&)> read_forever = [&](LmdbDisk& disk) {
    disk.prefetch(services::Range{"s", "s" + std::to_string(random.next()), 100},
                  [&] { read_forever(disk); });
  };
  const std::function<void(LmdbDisk&)> verify_forever = [&](LmdbDisk& disk) {
    disk.verify_step([&](bool finished) {
      verified += finished ? 1 : 0;
      verify_forever(disk);
    });
  };
  for (int installed = 0, round = 0; installed < 3 || verified < 5; ++round) {
    if (round % 2 == 0) {
      commits = 0;  // so that opening succeeds
      reopen();
      receiver.reset();
      commits = 0;
      receiver.emplace(small_options(other.path()));
      for (LmdbDisk* disk : {&replica->disk(), &receiver->disk()}) {
        read_forever(*disk);
        verify_forever(*disk);
      }
    }
    for (int i = 0; i < 12 + round; ++i) create(300);
    const std::vector<raft::SnapshotChunk> chunks = replica->fetch_snapshot(1 << 20);
    for (const raft::SnapshotChunk& chunk : chunks) receiver->stage(chunk);
    installed += receiver->install(chunks.front().snapshot_id).ok() ? 1 : 0;
  }
  receiver.reset();
  replica.reset();
  set_durable_step_hook(nullptr);
  reopen();
  CHECK(difference(replica->disk(), log) == "");
}

}  // namespace ticketd::store::testing
