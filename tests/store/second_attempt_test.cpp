// A disk that has failed to install a snapshot, or was overloaded, works as before.
#include <doctest/doctest.h>

#include <string>

#include "tests/store/fixture.h"

namespace ticketd::store::testing {
namespace {

TEST_CASE("a snapshot has no record of the one before, even if that failed halfway") {
  const TemporaryDirectory directory;
  DiskOptions options = small_options(directory.path());
  options.map_bytes = 1 << 20;
  options.steps.loaded_records = 150;
  TestReplica receiver(options);
  std::uint64_t round = 0;
  for (const bool fits : {true, false, true, true}) {
    ++round;
    CAPTURE(round);
    raft::Entries log = {configuration_entry(1, 2, 3)};
    while (log.size() < round + (fits ? 3 : 80)) {
      std::vector<std::string> names(100, std::string(240, static_cast<char>('z' - round)));
      for (std::size_t i = 0; i < names.size(); ++i)
        names[i] += std::to_string(100 * log.size() + i);
      log.push_back(take_entry(log.size() + 1, 2, names));
    }
    const TemporaryDirectory other;
    DiskOptions large = small_options(other.path());
    large.map_bytes = 32 << 20;
    TestReplica(large).append_and_apply(log);
    const std::vector<raft::SnapshotChunk> chunks = TestReplica(large).fetch_snapshot(1 << 20);
    const RecordMap expected = fits ? state_at(log, log.back().index).records : receiver.records();
    for (const raft::SnapshotChunk& chunk : chunks) receiver.stage(chunk);
    REQUIRE(receiver.install(chunks.at(0).snapshot_id).ok() == fits);
    CHECK(receiver.records() == expected);
    receiver.verify();
  }
}

TEST_CASE("a few large changes make a disk busy, each time until they are stored") {
  const TemporaryDirectory directory;
  DiskOptions options = small_options(directory.path());
  options.map_bytes = 200 << 20;
  TestReplica replica(options);
  replica.append_and_apply({configuration_entry(1, 1, 1)});
  for (int round = 0; round < 2; ++round) {
    char mebibytes = 0;
    for (; mebibytes < 20 && !replica.disk().is_busy(); ++mebibytes) {
      replica.disk().state().put(std::string{'s', mebibytes}, std::string(1 << 20, 'v'));
    }
    CHECK(mebibytes == 16);
    replica.disk().applied(replica.applied());
    replica.checkpoint();
  }
}

}  // namespace
}  // namespace ticketd::store::testing
