// The mark survives checkpoints and snapshots. Where it is unknown, it is too high and never too
// low.
#include <doctest/doctest.h>

#include <string>
#include <utility>
#include <vector>

#include "store/lmdb/schema.h"
#include "tests/store/fixture.h"

namespace ticketd::store::testing {
namespace {

constexpr raft::LogFormat kUnmarkedFormat = 10;
constexpr services::LogPosition kLastChange{raft::Index(2), raft::Term(1)};

/// A take, followed by an election.
raft::Entries log_after_election(raft::LogFormat format) {
  return {configuration_entry(1, 1, 3, format),
          take_entry(2, 1, {"a"}),
          {raft::Index(3), raft::Term(2), raft::EntryType::kNoop, {}}};
}

services::LogPosition mark_after_start(const DiskOptions& options) {
  return TestReplica(options).opened().applied.position.mark();
}

TEST_CASE("the mark survives a restart in any log format, unless release 1.3.0 has run since") {
  for (const raft::LogFormat format : {kUnmarkedFormat, raft::kNewestLogFormat}) {
    const TemporaryDirectory directory;
    const DiskOptions options = small_options(directory.path());
    const raft::Entries log = log_after_election(format);
    const auto run = [&options](const raft::Entries& entries) {
      TestReplica replica(options);
      replica.append_and_apply(entries);
      replica.checkpoint();
      replica.close();
    };
    const auto swap_stored_mark = [&options](std::string& value) {
      Environment environment({options.path, options.map_bytes});
      WriteTransaction transaction(environment);
      const Table meta = open_tables(transaction).meta;
      const std::string stored = get_value(transaction, meta, kMarkKey).value().value();
      put_value(transaction, meta, kMarkKey, std::exchange(value, stored));
      transaction.commit();
    };
    run(log);
    CHECK(mark_after_start(options) == kLastChange);

    // Release 1.3.0 applies a take, and leaves the value as it was.
    std::string outdated;
    swap_stored_mark(outdated);
    run({take_entry(4, 2, {"a"})});
    swap_stored_mark(outdated);
    CHECK(mark_after_start(options) == services::LogPosition{raft::Index(4), raft::Term(2)});
  }
}

TEST_CASE("a snapshot has the mark in any log format") {
  for (const raft::LogFormat format : {kUnmarkedFormat, raft::kNewestLogFormat}) {
    const TemporaryDirectory from;
    const TemporaryDirectory to;
    TestReplica sender(small_options(from.path()));
    sender.append_and_apply(log_after_election(format));
    sender.checkpoint();
    const std::vector<raft::SnapshotChunk> chunks = sender.fetch_snapshot();
    {
      TestReplica receiver(small_options(to.path()));
      for (const raft::SnapshotChunk& chunk : chunks) receiver.stage(chunk);
      CHECK(receiver.install(chunks.front().snapshot_id).value().position.mark() == kLastChange);
    }
    CHECK(mark_after_start(small_options(to.path())) == kLastChange);
  }
}

}  // namespace
}  // namespace ticketd::store::testing
