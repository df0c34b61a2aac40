// Limits on the size of the database, and the behavior when space runs out.
#include <dlfcn.h>
#include <doctest/doctest.h>
#include <sys/statvfs.h>

#include <atomic>
#include <cerrno>
#include <filesystem>

#include "store/files/layout.h"
#include "store/files/rlimits.h"
#include "tests/store/fixture.h"

namespace {

enum class FreeSpace { kReal, kNone, kLittle, kError };
std::atomic<FreeSpace> free_space{FreeSpace::kReal};

}  // namespace

/// Overrides statvfs() from the C library, so that tests can fake the free space.
extern "C" int statvfs(const char* path, struct statvfs* status) noexcept {
  using Function = int (*)(const char*, struct statvfs*);
  static const Function real = reinterpret_cast<Function>(::dlsym(RTLD_NEXT, "statvfs"));
  if (free_space == FreeSpace::kError) {
    errno = EIO;
    return -1;
  }
  const int result = real(path, status);
  if (free_space == FreeSpace::kNone) {
    status->f_bavail = 0;
  }
  if (free_space == FreeSpace::kLittle) {
    status->f_bavail = (256 << 20) / status->f_frsize;
  }
  return result;
}

namespace ticketd::store::testing {
namespace {

struct FreeSpaceOverride {
  explicit FreeSpaceOverride(FreeSpace what) { free_space = what; }
  ~FreeSpaceOverride() { free_space = FreeSpace::kReal; }
  FreeSpaceOverride(const FreeSpaceOverride&) = delete;
  FreeSpaceOverride& operator=(const FreeSpaceOverride&) = delete;
};

std::uint64_t database_bytes(const DiskOptions& options) {
  return std::filesystem::file_size(in_directory(options.path, kDatabaseFile));
}

}  // namespace

namespace {

struct Cost {
  std::uint64_t checkpoints = 0;
  std::uint64_t bytes = 0;
  std::uint64_t each() const { return bytes / checkpoints; }
};

/// Saves and applies entries of 1 KiB, `bytes` in total.
void write_entries(TestReplica& replica, std::uint64_t& index, std::uint64_t bytes) {
  constexpr std::uint64_t kEntryBytes = 1024;
  constexpr std::uint64_t kBatch = 256;
  const std::string filler(kEntryBytes, 'x');
  for (std::uint64_t written = 0; written < bytes; written += kBatch * kEntryBytes) {
    raft::Entries entries;
    for (std::uint64_t i = 0; i < kBatch; ++i) {
      // Use no-op entries instead of commands, because only the size matters.
      entries.push_back(
          {raft::Index(++index), raft::Term(1), raft::EntryType::kNoop, raft::Payload(filler)});
    }
    replica.append_and_apply(entries);
  }
}

/// Writes `bytes` in total. Returns the cost of checkpoints in the first and in the last quarter.
std::pair<Cost, Cost> measure_checkpoints(TestReplica& replica, std::uint64_t& index,
                                          std::uint64_t bytes) {
  const auto cost = [&](std::uint64_t part) {
    const DiskCounters before = replica.disk().counters();
    write_entries(replica, index, part);
    const DiskCounters after = replica.disk().counters();
    return Cost{after.checkpoints - before.checkpoints,
                after.checkpoint_bytes - before.checkpoint_bytes};
  };
  const Cost first = cost(bytes / 4);
  cost(bytes / 2);
  return {first, cost(bytes / 4)};
}

void check_bounds(std::uint64_t bytes) {
  TemporaryDirectory directory;
  DiskOptions options;
  options.path = directory.path();
  options.machines = &machines();
  options.map_bytes = 64 << 20;
  TestReplica replica(options);
  std::uint64_t index = 0;
  const auto [first, last] = measure_checkpoints(replica, index, bytes);
  MESSAGE(index << " entries, " << (bytes >> 20) << " MiB: " << first.checkpoints
                << " checkpoints of " << first.each() << " bytes in the first quarter, "
                << last.checkpoints << " of " << last.each() << " in the last; data.mdb "
                << database_bytes(options) << " bytes, of which "
                << replica.disk().space().used_bytes << " used");
  CHECK(last.each() < first.each() * 3 / 2);
  CHECK(database_bytes(options) < 32 << 20);
  CHECK(replica.compacted() > raft::Index(index / 2));
  CHECK_FALSE(replica.disk().space().low);
  CHECK(replica.fetch(1, 10).empty());
  CHECK(replica.fetch_all(index - 10, index).size() == 11);
}

}  // namespace

TEST_CASE(
    "300 MiB of entries can be written to a map of 64 MiB, at a constant cost per checkpoint" *
    doctest::test_suite("slow")) {
  check_bounds(300 << 20);
}

// The long test store_million runs this.
TEST_CASE("a million entries of 1 KiB can be written to a map of 64 MiB" * doctest::skip()) {
  check_bounds(std::uint64_t{1} << 30);
}

TEST_CASE("reading the log and making snapshots during compaction does not grow the database file" *
          doctest::test_suite("slow")) {
  TemporaryDirectory directory;
  DiskOptions options;
  options.path = directory.path();
  options.machines = &machines();
  options.map_bytes = 32 << 20;
  TestReplica replica(options);
  std::uint64_t index = 0;
  int answered = 0;
  int asked = 0;
  raft::FetchChunk chunk;
  chunk.max_bytes = 1000;
  while (index < 2000) {
    ++index;
    replica.append_and_apply({large_entry(index, 1, 40'000)});
    raft::FetchEntries request;
    request.from = raft::Index(index > 300 ? index - 300 : 1);
    request.to = raft::Index(index);
    request.max_bytes = 100'000;
    ++asked;
    replica.disk().fetch(request, [&, from = request.from](raft::Entries entries) {
      ++answered;
      if (!entries.empty()) {
        CHECK(entries.front().index == from);
      } else {
        CHECK(from <= replica.compacted() + 400);
      }
    });
    if (index % 50 == 0) {
      chunk.snapshot_id.reset();
      CHECK(replica.fetch_chunk(chunk).has_value());
    }
  }
  replica.loop().run_until([&] { return answered == asked; });
  CHECK(database_bytes(options) <= options.map_bytes);
  CHECK(replica.disk().space().free_bytes > options.map_bytes / 4);
  CHECK(replica.disk().counters().snapshots_made > 1);
}

TEST_CASE("a nearly full database finishes checkpoints that change every page") {
  TemporaryDirectory directory;
  DiskOptions options = small_options(directory.path());
  options.map_bytes = 2 << 20;
  raft::Entries log;
  std::optional<TestReplica> replica(std::in_place, options);
  const std::vector<std::string> names = fill_until_low(*replica, log);
  CHECK(database_bytes(options) < options.map_bytes * 5 / 4);
  for (std::size_t round = 0; round < 6; ++round) {
    const ticket::Kind kind = round < 4 ? ticket::Kind::kTake : ticket::Kind::kRemove;
    const std::uint64_t before = replica->disk().counters().checkpoints;
    replica->append_and_apply({touch_every_page(log, names, kind, round)});
    replica->loop().run_until([&] {
      return replica->disk().counters().checkpoints > before || replica->disk().space().full;
    });
    REQUIRE_FALSE(replica->disk().space().full);
  }
  replica.reset();
  CHECK(database_bytes(options) > options.map_bytes);
  replica.emplace(options);
  CHECK(replica->opened().applied.position.index == log.back().index);
  CHECK(difference(replica->disk(), log) == "");
}

TEST_CASE("a checkpoint stores writes that were admitted before space became low") {
  TemporaryDirectory directory;
  DiskOptions options = small_options(directory.path());
  options.map_bytes = 2 << 20;
  raft::Entries log;
  {
    TestReplica replica(options);
    fill_until_low(replica, log);
    log.push_back(large_entry(log.size() + 1, 1, 800'000));
    const std::uint64_t before = replica.disk().counters().checkpoints;
    replica.save(save_of({log.back()}));
    replica.loop().run_until([&] { return replica.disk().counters().checkpoints > before; });
    CHECK(replica.disk().space().used_bytes > options.map_bytes);
    CHECK(replica.disk().space().free_bytes == 0);
  }
  TestReplica replica(options);
  CHECK(difference(replica.disk(), log) == "");
}

TEST_CASE("saves wait while the map is full, and continue once there is space") {
  TemporaryDirectory directory;
  DiskOptions options = small_options(directory.path());
  options.map_bytes = 4 << 20;
  raft::Entries log;
  {
    TestReplica replica(options);
    std::uint64_t index = 0;
    bool saved = true;
    // Nothing is applied, so that nothing can be compacted.
    while (saved) {
      ++index;
      const raft::Entry entry = large_entry(index, 1, 20'000);
      saved = false;
      replica.disk().save(save_of({entry}), [&] { saved = true; });
      // A save may still succeed while the journal has room, or if a retry finds freed pages.
      std::uint64_t rounds_while_full = 0;
      replica.loop().run_until([&] {
        rounds_while_full = replica.disk().space().full ? rounds_while_full + 1 : 0;
        return saved || rounds_while_full > 6;
      });
      log.push_back(entry);
      REQUIRE(index < 1000);
    }
    CHECK(replica.disk().space().full);
    CHECK(replica.disk().space().low);
    // All saves but the last were acknowledged.
  }
  {
    const std::uint64_t acknowledged = log.size() - 1;
    options.map_bytes = 8 << 20;
    TestReplica replica(options);
    CHECK(replica.opened().restored.last_index >= raft::Index(acknowledged));
    CHECK(difference(replica.disk(), log) == "");
    CHECK_FALSE(replica.disk().space().full);
    // Once the entries are applied, the log can be compacted, and saving continues indefinitely.
    replica.apply(replica.opened().restored.entries);
    std::uint64_t index = replica.opened().restored.last_index.value;
    for (int i = 0; i < 400; ++i) {
      replica.append_and_apply({large_entry(++index, 1, 20'000)});
    }
    CHECK_FALSE(replica.disk().space().low);
  }
}

TEST_CASE("a full database recovers by itself if the log can be compacted") {
  TemporaryDirectory directory;
  DiskOptions options = small_options(directory.path());
  options.map_bytes = 4 << 20;
  options.log_tail_bytes = 100 << 20;  // more than the map can hold
  TestReplica replica(options);
  bool was_full = false;
  for (std::uint64_t index = 1; index < 800; ++index) {
    bool saved = false;
    replica.disk().save(save_of({large_entry(index, 1, 20'000)}), [&] { saved = true; });
    replica.loop().run_until([&] {
      was_full = was_full || replica.disk().space().full;
      return saved;
    });
    replica.apply({large_entry(index, 1, 20'000)});
  }
  CHECK(was_full);
  replica.loop().run_until([&] { return !replica.disk().space().full; });
}

TEST_CASE("the node notices new disk space even while nothing is saved") {
  TemporaryDirectory directory;
  TestReplica replica(small_options(directory.path()));
  replica.append_and_apply({take_entry(1, 1, {""})});
  replica.checkpoint();
  CHECK_FALSE(replica.disk().space().low);
  CHECK_FALSE(replica.disk().space().disk_short);
  {
    const FreeSpaceOverride space(FreeSpace::kNone);
    replica.checkpoint();
    CHECK(replica.disk().space().low);
    CHECK(replica.disk().space().disk_short);
  }
  replica.loop().run_until([&] { return !replica.disk().space().low; });
}

TEST_CASE("a file system that fails to report its free space is not considered full") {
  TemporaryDirectory directory;
  const FreeSpaceOverride space(FreeSpace::kError);
  TestReplica replica(small_options(directory.path()));
  replica.append_and_apply({take_entry(1, 1, {""})});
  replica.checkpoint();
  CHECK_FALSE(replica.disk().space().low);
  free_space = FreeSpace::kNone;
  replica.checkpoint();
  CHECK(replica.disk().space().low);
  free_space = FreeSpace::kError;
  replica.checkpoint();
  CHECK(replica.disk().space().low);  // if statvfs() fails, the last known state is kept
}

TEST_CASE("a damaged count of the state's pages does not make space low") {
  TemporaryDirectory directory;
  const FreeSpaceOverride space(FreeSpace::kLittle);
  TestReplica replica(small_options(directory.path()));
  replica.append_and_apply({take_entry(1, 1, {""})});
  replica.checkpoint();
  REQUIRE_FALSE(replica.disk().space().low);
  const std::string path = in_directory(directory.path(), kDatabaseFile);
  const std::string bytes = read_text(path), table = "state.0";
  REQUIRE(contains(bytes, table));
  // The table's name is followed by a word of flags, and its count of branch pages.
  constexpr std::size_t kHighByteOfCount = 8 + 5;
  File file = File::open(path, File::Mode::kReadWrite).value();
  for (std::size_t at = 0; (at = bytes.find(table, at + 1)) != std::string::npos;) {
    REQUIRE(file.write(at + table.size() + kHighByteOfCount, "\1").ok());
  }
  replica.checkpoint();
  CHECK_FALSE(replica.disk().space().low);
}

TEST_CASE("while space is low, the log is compacted even if nothing is saved") {
  TemporaryDirectory directory;
  DiskOptions options = small_options(directory.path());
  options.map_bytes = 32 << 20;
  options.log_tail_bytes = 30 << 20;
  constexpr std::uint64_t kEntries = 200;
  {
    TestReplica replica(options);
    for (std::uint64_t index = 1; index <= kEntries; ++index) {
      replica.append_and_apply({large_entry(index, 1, 40'000)});
    }
  }
  options.log_tail_bytes = 100'000;
  const FreeSpaceOverride space(FreeSpace::kNone);
  TestReplica replica(options);
  CHECK(replica.disk().space().low);
  CHECK(replica.compacted() < raft::Index(kEntries / 2));
  replica.loop().run_until([&] { return replica.compacted() > raft::Index(kEntries - 10); });
  CHECK(replica.fetch(kEntries, kEntries).size() == 1);
}

TEST_CASE("opening a full database makes room by compacting more of the log than usual") {
  TemporaryDirectory directory;
  TemporaryDirectory copied;
  DiskOptions options = small_options(directory.path());
  options.map_bytes = 2 << 20;
  options.log_tail_bytes = 100 << 20;  // more than the map can hold
  raft::Entries log;
  const auto next = [&] {
    log.push_back(large_entry(log.size() + 1, 1, 20'000));
    return raft::Entries{log.back()};
  };
  {
    TestReplica replica(options);
    while (replica.disk().space().used_bytes + 180'000 < file_bytes_max(options.map_bytes)) {
      replica.append_and_apply(next());
      replica.checkpoint();
    }
    CHECK(replica.compacted() == raft::Index(0));
  }
  // Prevent checkpoints, so that the journal ends up with more data than the database has room for.
  options.checkpoint_bytes = 64 << 20;
  options.checkpoint_interval_us = 3'600'000'000;
  TestReplica replica(options);
  for (int i = 0; i < 12; ++i) {
    replica.save(save_of(next()));
  }
  CHECK(replica.disk().counters().checkpoints == 0);
  DiskOptions copy = options;
  copy.path = copied.path() + "/node";
  std::filesystem::copy(options.path, copy.path, std::filesystem::copy_options::recursive);
  TestReplica again(copy);
  CHECK(again.compacted() > raft::Index(0));
  CHECK(again.opened().restored.last_index == log.back().index);
  CHECK(difference(again.disk(), log) == "");
}

TEST_CASE("a snapshot is installed however full both databases are" * doctest::test_suite("slow")) {
  constexpr std::uint64_t kMapBytes = 4 << 20;
  const auto fill = [](TestReplica& replica, std::uint64_t percent, const std::string& prefix) {
    while (replica.disk().space().used_bytes < kMapBytes * percent / 100) {
      const std::uint64_t index = replica.applied().position.index.value + 1;
      std::vector<std::string> names(200, prefix + std::to_string(1'000 + index));
      for (std::size_t i = 0; i < names.size(); ++i) names[i] += std::to_string(1'000 + i) + prefix;
      replica.append_and_apply({take_entry(index, 1, names)});
      replica.checkpoint();
    }
    const raft::Index next = replica.applied().position.index + 1;
    replica.append_and_apply({configuration_entry(next.value, 1, 3)});
    replica.checkpoint();
  };
  for (const std::uint64_t sent : {25U, 75U, 120U}) {
    for (const std::uint64_t held : {25U, 75U, 120U}) {
      INFO(sent << "% replace " << held << "%");
      const TemporaryDirectory from;
      const TemporaryDirectory to;
      DiskOptions options = small_options(from.path());
      options.map_bytes = kMapBytes;
      options.log_tail_bytes = 1;
      TestReplica sender(options);
      fill(sender, sent, std::string(120, 'n'));
      options.path = to.path();
      TestReplica receiver(options);
      fill(receiver, held, std::string(120, 'o'));
      const std::vector<raft::SnapshotChunk> chunks = sender.fetch_snapshot(1 << 20);
      for (const raft::SnapshotChunk& chunk : chunks) receiver.stage(chunk);
      std::optional<bool> installed;
      receiver.disk().install(chunks[0].snapshot_id, [&](auto state) { installed = state.ok(); });
      receiver.loop().run_until([&] {
        CHECK(receiver.disk().space().low == ((installed ? sent : held) > 100));
        return installed.has_value();
      });
      CHECK(installed == true);
      receiver.close();
      CHECK((TestReplica(options).records() == sender.records()));
    }
  }
}

}  // namespace ticketd::store::testing
