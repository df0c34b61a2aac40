// A restored cluster must not reissue numbers that were issued after the backup.
#include "replica/restoration.h"

#include <doctest/doctest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <filesystem>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include "replica/services.h"
#include "store/files/durable.h"
#include "store/files/layout.h"
#include "tests/store/fixture.h"
#include "tests/store/memory_file.h"

namespace ticketd::replica::testing {
namespace {

using store::testing::TestReplica;
using ticket::Kind;

constexpr std::uint64_t kLargest = std::numeric_limits<std::uint64_t>::max();

store::DiskOptions roomy_options(const std::string& path) {
  store::DiskOptions options = store::testing::small_options(path);
  options.map_bytes = 256 << 20;
  options.machines = &machines();
  return options;
}

/// Returns a snapshot of a cluster that has carried out `operations`.
store::testing::MemoryFile snapshot_after(std::vector<ticket::Operation> operations) {
  const store::testing::TemporaryDirectory directory;
  TestReplica replica(roomy_options(directory.path()));
  replica.append_and_apply({store::testing::configuration_entry(1, 1, 3, raft::kOldestLogFormat),
                            store::testing::command_entry(2, 1, std::move(operations))});
  REQUIRE(replica.make_snapshot().ok());
  store::testing::MemoryFile file;
  for (const raft::SnapshotChunk& chunk : replica.fetch_snapshot())
    file.bytes() += chunk.data.view();
  return file;
}

RecoveryPlan plan_of(const store::ReadableFile& snapshot, std::uint64_t forward,
                     std::map<std::string, std::uint64_t> floors = {}) {
  auto reader = store::SnapshotReader::open(snapshot, store::testing::machines());
  RecoveryPlan plan = plan_restoration({}, *reader).value();
  plan.forward = forward;
  plan.set_floors(std::move(floors));
  return plan;
}

/// Restores the snapshot as node 7.
Status restore_into(const store::DiskOptions& options, const store::ReadableFile& snapshot,
                    const RecoveryPlan& plan) {
  auto reader = store::SnapshotReader::open(snapshot, store::testing::machines());
  auto lock = store::DirectoryLock::acquire(options.path, true);
  raft::Member self;
  self.id.node = raft::NodeId(7);
  self.addresses.peer = "a:1";
  return restore(std::move(**lock), options, *reader, plan, self);
}

int steps_left = 0;

/// Restores in a child process that dies before the k-th durable step. Returns true if it finished.
bool restore_in_child(const store::DiskOptions& options, const store::ReadableFile& snapshot,
                      int k) {
  const pid_t child = ::fork();
  if (child == 0) {
    steps_left = k;
    store::set_durable_step_hook([](const char*) {
      if (--steps_left == 0) ::_exit(9);
    });
    ::_exit(restore_into(options, snapshot, plan_of(snapshot, 1'000)).ok() ? 0 : 1);
  }
  int status = 0;
  ::waitpid(child, &status, 0);
  REQUIRE(WIFEXITED(status));
  REQUIRE(WEXITSTATUS(status) != 1);
  return WEXITSTATUS(status) == 0;
}

/// A node that was restored from the snapshot.
class Restored {
 public:
  Restored(const store::ReadableFile& snapshot, std::uint64_t forward,
           std::map<std::string, std::uint64_t> floors = {})
      : plan(plan_of(snapshot, forward, std::move(floors))) {
    REQUIRE(restore_into(options_, snapshot, plan).ok());
  }

  /// Takes the next number of the sequence.
  std::uint64_t next(const std::string& sequence) {
    TestReplica replica(options_);
    const raft::Restored& restored = replica.opened().restored;
    const std::uint64_t last = restored.last_index.value;
    const std::uint64_t from = replica.applied().position.index.value + 1;
    if (from <= last) replica.apply(replica.fetch_all(from, last));
    replica.append_and_apply({store::testing::command_entry(
        last + 1, restored.hard_state.current_term.value, {{Kind::kTake, sequence, {1}, ""}})});
    return *replica.last(sequence);
  }
  /// Reads the loaded state. Applying the log would recreate any sequence that is missing from it.
  bool has_loaded(const std::string& sequence) {
    return TestReplica(options_).last(sequence).has_value();
  }
  store::Identity identity() { return *TestReplica(options_).opened().identity; }

  const RecoveryPlan plan;

 private:
  store::testing::TemporaryDirectory directory_;
  store::DiskOptions options_ = roomy_options(directory_.path());
};

}  // namespace

TEST_CASE("a restore with --forward N makes both existing and new sequences skip N numbers") {
  const auto snapshot =
      snapshot_after({{Kind::kTake, "known", {5}, ""}, {Kind::kTake, "", {7}, ""}});
  Restored node(snapshot, 1'000);
  CHECK(node.plan.beginning() == 1'000);
  CHECK(node.identity().node == raft::NodeId(7));
  CHECK(node.next("known") == 1'005);
  CHECK(node.next("") == 1'008);
  CHECK(node.next("lost") == 1'000);
  Restored other(snapshot, 1'000);
  CHECK(other.identity().cluster_id != node.identity().cluster_id);
}

TEST_CASE("a restore loads a backup that does not fit into one transaction") {
  std::vector<ticket::Operation> takes;
  for (int i = 10'000; i < 45'000; ++i) {
    takes.push_back({Kind::kTake, std::to_string(i) + std::string(250, 'x'), {5}, ""});
  }
  const auto snapshot = snapshot_after(takes);
  REQUIRE(snapshot.size() > 8 << 20);
  CHECK(Restored(snapshot, 0).has_loaded(takes.back().sequence));
}

TEST_CASE("a restored sequence continues after its floor, the last number that the operator gave") {
  const auto snapshot = snapshot_after(
      {{Kind::kTake, "a", {10}, ""}, {Kind::kTake, "b", {10}, ""}, {Kind::kTake, "c", {10}, ""}});
  Restored node(snapshot, 1'000, {{"", 50}, {"a", 12}, {"b", 10}, {"new", 4}});
  CHECK(node.next("") == 51);
  CHECK(node.next("a") == 13);
  CHECK(node.next("b") == 11);
  CHECK(node.next("c") == 1'010);
  CHECK(node.next("new") == 5);
  CHECK(node.next("newer") == 1'000);
}

TEST_CASE("a restore ignores the floor of a new sequence if it is below the start value") {
  const auto snapshot = snapshot_after({{Kind::kRaiseBeginning, "", {500}, ""}});
  Restored node(snapshot, 1'000, {{"new", 400}, {"further", 600}});
  CHECK(node.plan.unused_floors == std::vector<std::string>{"new"});
  CHECK(node.next("new") == 1'500);
  CHECK(node.next("further") == 601);
}

TEST_CASE("a restore leaves nothing in the directory if the backup does not fit") {
  const auto snapshot = snapshot_after({{Kind::kTake, "known", {5}, ""}});
  auto reader = store::SnapshotReader::open(snapshot, store::testing::machines());
  const store::testing::TemporaryDirectory directory;
  store::DiskOptions options = store::testing::small_options(directory.path());
  options.map_bytes = 1;
  auto lock = store::DirectoryLock::acquire(options.path, true);
  CHECK_FALSE(restore(std::move(**lock), options, *reader, {}, {}).ok());
  CHECK_FALSE(store::holds_data(options.path));
}

TEST_CASE("an interrupted restore leaves no usable node, and can be repeated") {
  const auto snapshot = snapshot_after({{Kind::kTake, "known", {5}, ""}});
  bool finished = false;
  int halves = 0;
  for (int k = 1; !finished; ++k) {
    const store::testing::TemporaryDirectory directory;
    const store::DiskOptions options = store::testing::small_options(directory.path());
    finished = restore_in_child(options, snapshot, k);
    if (!store::is_half_restored(options.path)) continue;
    ++halves;
    CHECK(store::holds_data(options.path));
    store::testing::TestLoop loop;
    const auto opened = store::testing::open_disk(options, loop);
    REQUIRE_FALSE(opened.ok());
    CHECK(opened.error().message.contains("run `ticketd restore` again"));
    CHECK(restore_into(options, snapshot, plan_of(snapshot, 1'000)).ok());
    CHECK(TestReplica(options).opened().identity->node == raft::NodeId(7));
  }
  CHECK(halves > 5);
}

TEST_CASE("a restore removes the files that an interrupted `ticketd drop` left") {
  const auto snapshot = snapshot_after({{Kind::kTake, "known", {5}, ""}});
  const store::testing::TemporaryDirectory directory;
  const store::DiskOptions options = store::testing::small_options(directory.path());
  TestReplica(options).close();
  std::filesystem::rename(store::in_directory(options.path, store::kDatabaseFile),
                          store::in_directory(options.path, store::kDestroyedFile));
  CHECK(restore_into(options, snapshot, plan_of(snapshot, 1'000)).ok());
  CHECK(TestReplica(options).opened().identity->node == raft::NodeId(7));
}

}  // namespace ticketd::replica::testing
