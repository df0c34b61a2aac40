// Making snapshots, and keeping their files for those who fetch them.
#include <doctest/doctest.h>

#include <optional>
#include <string>
#include <vector>

#include "store/files/durable.h"
#include "store/files/file.h"
#include "tests/store/fixture.h"

namespace ticketd::store::testing {

TEST_CASE("a snapshot file is reused until the log is compacted past it") {
  TemporaryDirectory directory;
  DiskOptions options = small_options(directory.path());
  options.log_tail_bytes = 100'000;
  TestReplica sender(options);
  sender.append_and_apply(log_of_sequences(50, 100));
  sender.checkpoint();
  raft::FetchChunk request;
  request.max_bytes = 100;
  const std::optional<raft::SnapshotChunk> first = sender.fetch_chunk(request);
  REQUIRE(first.has_value());
  const std::optional<raft::SnapshotChunk> second = sender.fetch_chunk(request);
  REQUIRE(second.has_value());
  CHECK(*first == *second);
  CHECK(sender.disk().counters().snapshots_made == 1);

  std::uint64_t index = 50;
  while (sender.compacted() <= first->snapshot_id.index) {
    ++index;
    sender.append_and_apply({large_entry(index, 2, 50'000)});
  }
  sender.checkpoint();
  const std::optional<raft::SnapshotChunk> third = sender.fetch_chunk(request);
  REQUIRE(third.has_value());
  CHECK(third->snapshot_id.index > first->snapshot_id.index);
  CHECK(third->file_id != first->file_id);
  CHECK(sender.disk().counters().snapshots_made == 2);
  // The oldest snapshot file can still be read. For an unknown file, fetch() returns no chunk.
  request.snapshot_id = first->snapshot_id;
  request.file_id = first->file_id;
  request.offset = 100;
  CHECK(sender.fetch_chunk(request).has_value());
  request.file_id ^= 1;
  CHECK_FALSE(sender.fetch_chunk(request).has_value());
  CHECK(snapshot_files(directory.path()).size() == 2);
}

TEST_CASE("a snapshot stays readable while newer ones are made") {
  TemporaryDirectory directory;
  TestReplica sender(small_options(directory.path()));
  sender.append_and_apply(log_of_sequences(50, 100));
  raft::FetchChunk request;
  request.max_bytes = 50;
  std::optional<raft::SnapshotChunk> chunk = sender.fetch_chunk(request);
  REQUIRE(chunk.has_value());
  REQUIRE_FALSE(chunk->last());
  request.snapshot_id = chunk->snapshot_id;
  request.file_id = chunk->file_id;
  for (std::uint64_t index = 51; !chunk->last(); index += 3) {
    for (std::uint64_t newer = index; newer < index + 3; ++newer) {
      sender.append_and_apply({take_entry(newer, 2, {"new"})});
      REQUIRE(sender.make_snapshot().value());
    }
    request.offset = chunk->offset + chunk->data.size();
    chunk = sender.fetch_chunk(request);
    REQUIRE(chunk.has_value());
  }
  CHECK(snapshot_files(directory.path()).size() == 2);
}

TEST_CASE("snapshot files outlast a restart, unless they are unfinished or damaged") {
  TemporaryDirectory directory;
  const DiskOptions options = small_options(directory.path());
  std::vector<raft::SnapshotChunk> before;
  {
    TestReplica sender(options);
    sender.append_and_apply(log_of_sequences(50, 100));
    sender.checkpoint();
    before = sender.fetch_snapshot();
  }
  const std::string unfinished = directory.path() + "/snapshot-1-1-00.snap.new";
  { File::open(unfinished, File::Mode::kCreate).value(); }
  TestReplica sender(options);
  CHECK_FALSE(exists(unfinished));
  CHECK(sender.fetch_snapshot() == before);
  CHECK(sender.disk().counters().snapshots_made == 0);
  // A file that has rotted since is replaced.
  const std::string rotten = directory.path() + "/" + snapshot_files(directory.path()).at(0);
  flip_byte(rotten, before.front().total_bytes / 2);
  CHECK(sender.fetch_snapshot().at(0).file_id != before.front().file_id);
  CHECK_FALSE(exists(rotten));
}

TEST_CASE("a requested snapshot contains everything that was applied before the request") {
  TemporaryDirectory directory;
  const DiskOptions options = small_options(directory.path());
  const raft::Entries log = log_of_sequences(50, 100);
  {
    TestReplica replica(options);
    CHECK(replica.disk().newest_snapshot() == raft::SnapshotId{});
    CHECK(replica.make_snapshot().value() == false);
    for (const raft::Entry& entry : log) {
      replica.append_and_apply({entry});
      const bool due = entry.index.value % 25 == 0;
      if (due) {
        // The snapshot must include the applied state, although that state is usually not in LMDB
        // yet.
        CHECK(replica.make_snapshot().value() == true);
        CHECK(replica.disk().newest_snapshot() == raft::SnapshotId{entry.index, entry.term});
        CHECK(replica.make_snapshot().value() == false);
      }
    }
    CHECK(replica.disk().counters().snapshots_made == 2);
    CHECK(replica.fetch_snapshot().front().snapshot_id == replica.disk().newest_snapshot());
  }
  TestReplica replica(options);
  CHECK(replica.disk().newest_snapshot().index == raft::Index(50));
  CHECK(replica.make_snapshot().value() == false);
  replica.append_and_apply({take_entry(51, 2, {"new"})});
  CHECK(replica.make_snapshot().value() == true);
  CHECK(snapshot_files(directory.path()).size() == 2);
}

TEST_CASE("a snapshot request reuses the snapshot being written, unless that one is too old") {
  TemporaryDirectory directory;
  TestReplica replica(small_options(directory.path()));
  const raft::Entries log = log_of_sequences(50, 20'000);
  replica.append_and_apply(log);
  std::vector<bool> made;
  const auto order = [&] {
    replica.disk().make_snapshot([&](const Result<bool>& result) { made.push_back(*result); });
  };
  order();
  order();
  replica.append_and_apply({take_entry(51, 2, {"new"})});
  order();
  replica.loop().run_until([&] { return made.size() == 3; });
  CHECK(made == std::vector<bool>{true, true, true});
  CHECK(replica.disk().newest_snapshot().index == raft::Index(51));
}

}  // namespace ticketd::store::testing
