// Work that takes many steps: the limits of a step, and interruptions between any two.
#include <doctest/doctest.h>
#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "store/files/durable.h"
#include "store/files/layout.h"
#include "store/files/page_cache.h"
#include "store/lmdb/verify.h"
#include "tests/store/fixture.h"

namespace {

/// The offset of a byte that is wrong in direct reads, but not in the page cache.
std::atomic<off_t> wrong_on_disk{-1};
std::atomic<bool> has_read_wrong_byte{false};

}  // namespace

/// Overrides the C library's pread().
extern "C" ssize_t read_from_bad_disk(int, void*, std::size_t, off_t) __asm__("pread");
extern "C" ssize_t read_from_bad_disk(int descriptor, void* out, std::size_t size, off_t offset) {
  const ssize_t count = ::syscall(SYS_pread64, descriptor, out, size, offset);
  const off_t at = wrong_on_disk - offset;
  if (at >= 0 && at < count && (::fcntl(descriptor, F_GETFL) & O_DIRECT) != 0) {
    static_cast<char*>(out)[at] ^= 1;
    has_read_wrong_byte = true;
  }
  return count;
}

namespace ticketd::store::testing {
namespace {

/// A closed directory with 300 records of 200 bytes.
struct Stepped {
  explicit Stepped(char letter = 'a', raft::LogFormat format = raft::kNewestLogFormat) {
    options.map_bytes = 4 << 20;
    log.push_back(configuration_entry(1, 1, 3, format));
    for (std::uint64_t i = 0; i < 300; ++i) {
      log.push_back(take_entry(i + 2, 1, {std::to_string(100 + i) + std::string(188, letter)}));
    }
    TestReplica replica(options);
    REQUIRE(replica.disk().set_identity(incarnation(1)).ok());
    replica.append_and_apply(log);
  }

  static Identity incarnation(std::uint64_t number) {
    Identity identity;
    identity.node = raft::NodeId(1);
    identity.incarnation = raft::Incarnation(number);
    return identity;
  }

  /// Flips a bit in the key of a record, or in the number of its page.
  void damage(int record, bool in_page_number) const {
    rot(options.path, [&](std::string& bytes) {
      const std::string key = 's' + std::to_string(100 + record) + "aaa";
      for (std::size_t at = 0; (at = bytes.find(key, at + 1)) != std::string::npos;) {
        bytes[in_page_number ? at - at % 4096 : at + 9] ^= 2;
      }
    });
  }

  TemporaryDirectory directory;
  DiskOptions options = small_options(directory.path());
  raft::Entries log;
};

bool installs(TestReplica& replica, const std::vector<raft::SnapshotChunk>& chunks) {
  for (const raft::SnapshotChunk& chunk : chunks) replica.stage(chunk);
  return replica.install(chunks.at(0).snapshot_id).ok();
}

int count_steps(std::string_view name, const std::function<void()>& work) {
  static std::string_view counted;
  static std::atomic<int> count;
  counted = name;
  count = 0;
  set_durable_step_hook([](const char* step) { count += step == counted; });
  work();
  set_durable_step_hook(nullptr);
  return count;
}

}  // namespace

TEST_CASE_FIXTURE(Stepped, "steps: an installation keeps its limits, and can stop anywhere") {
  const Stepped sender('b');
  const auto chunks = TestReplica(sender.options).fetch_snapshot();
  SUBCASE("of records") { options.steps.loaded_records = 70; }
  SUBCASE("of bytes") { options.steps.loaded_bytes = 14'000; }
  options.steps.cleared_records = 100;
  const auto install = [&](const DiskOptions& of) {
    TestReplica replica(of);
    CHECK(installs(replica, chunks));
  };
  stop_at_every_step(options, install, [&](const DiskOptions& of) {
    {
      TestReplica replica(of);
      CHECK(difference(replica.disk(), replica.compacted().value > 0 ? sender.log : log) == "");
    }
    CHECK(count_steps("install: commit", [&] { install(of); }) == 5);
    CHECK(difference(TestReplica(of).disk(), sender.log) == "");
    CHECK(verify_directory(of.path, machines(), nullptr).value().log_damage == "");
  });
}

TEST_CASE_FIXTURE(Stepped,
                  "steps: starting over is all or nothing, and clearing keeps its limits") {
  REQUIRE(TestReplica(options).disk().set_doubt("a test").ok());
  SUBCASE("of records") { options.steps.cleared_records = 140; }
  SUBCASE("of bytes") { options.steps.cleared_bytes = 30'000; }
  const Stepped sender('b');
  const auto chunks = TestReplica(sender.options).fetch_snapshot();
  const auto rejoin = [&](const DiskOptions& of) {
    if (TestReplica old(of); old.opened().identity == incarnation(1)) {
      CHECK(old.opened().doubt == "a test");
      CHECK(difference(old.disk(), log) == "");
      CHECK(old.disk().set_readmission(incarnation(0)).ok());
      CHECK(old.disk().start_over(incarnation(2)).ok());
    }
    TestReplica replica(of);
    CHECK(replica.opened().identity == incarnation(2));
    CHECK((replica.opened().doubt.empty() && !replica.opened().readmission));
    CHECK(difference(replica.disk(), sender.log) == "");  // empty, or all of the snapshot
    CHECK(installs(replica, chunks));
    CHECK(replica.records() == state_at(sender.log, sender.log.back().index).records);
  };
  stop_at_every_step(options, rejoin, rejoin);
  CHECK(count_steps("clear: commit", [&] { rejoin(options); }) == 5);
}

TEST_CASE_FIXTURE(Stepped, "steps: a repair without room for a new database changes nothing") {
  const auto repair = [&](std::uint64_t map_bytes) {
    DiskOptions limited = options;
    limited.map_bytes = map_bytes;
    return LmdbDisk::begin_repair(**DirectoryLock::acquire(options.path, false), limited,
                                  incarnation(1));
  };
  CHECK_FALSE(repair(8'192).ok());
  CHECK(TestReplica(options).records().size() == 300);
  const std::string before = read_text(in_directory(options.path, kDatabaseFile));
  for (int repairs = 0; repairs < 2; ++repairs) {
    CHECK(repair(options.map_bytes).ok());
    CHECK(TestReplica(options).records().empty());
    CHECK((read_text(in_directory(options.path + "/damaged", kDatabaseFile)) == before));
  }
}

TEST_CASE("steps: a migration to segments can stop anywhere, and never hides older damage") {
  Stepped old('a', 5);
  old.options.steps.extended_bytes = 16'000;
  old.log.push_back(configuration_entry(302, 1, 3));
  TestReplica(old.options).save(save_of({old.log.back()}));
  const auto migrate = [&](const DiskOptions& of) {
    TestReplica replica(of);
    replica.apply(replica.opened().restored.entries);
    replica.loop().run_until([&] { return replica.disk().counters().has_checksums; });
  };
  const int steps = stop_at_every_step(old.options, migrate, [&](DiskOptions of) {
    migrate(of);
    CHECK(difference(TestReplica(of).disk(), old.log) == "");
    of.on_check = [](const std::string& why) { FAIL_CHECK("one more check: ", why); };
    TestReplica(of).close();
  });
  CHECK(steps > 10);
  old.damage(5, false);
  stop_at_every_step(old.options, migrate, [](const DiskOptions& of) {
    TestLoop loop;
    const auto disk = open_disk(of, loop);
    CHECK((disk ? (*disk)->opened().applied.position.index.value < 302 : disk.error().is_damage));
  });
}

TEST_CASE_FIXTURE(Stepped, "steps: each checkpoint compacts one step of a long log") {
  options.log_tail_bytes = 1;
  options.steps.compacted_bytes = 40 * log.back().charge();
  for (std::uint64_t before = 0; before < log.size();) {
    TestReplica replica(options);
    REQUIRE(replica.compacted().value >= std::min(before + 40, log.size()));
    CHECK(replica.compacted().value <= before + 41);
    CHECK(difference(replica.disk(), log) == "");
    before = replica.compacted().value;
  }
}

TEST_CASE_FIXTURE(Stepped, "steps: each verification reads everything, within its limits") {
  CHECK(TestReplica(options).verify() == 3);
  std::uint64_t at_least = 0;
  SUBCASE("of pages") {
    options.steps.scrubbed_pages = 2;
    at_least = 2 * 60'000 / 4'096 / 2;
  }
  SUBCASE("of bytes") {
    options.steps.scrubbed_bytes = 4'096;
    const std::string database = in_directory(options.path, kDatabaseFile);
    at_least = (std::filesystem::file_size(database) + 300 * log.back().charge()) / 4'096;
  }
  TestReplica replica(options);
  const int steps = replica.verify();
  CHECK(steps >= static_cast<int>(at_least));
  CHECK(replica.verify() == steps);
}

TEST_CASE("steps: a verification finds damage in each page, and in the journal's header") {
  for (int record = 29; record < 310; record += 10) {
    CAPTURE(record);
    Stepped stepped;
    stepped.options.steps.scrubbed_pages = static_cast<std::size_t>(1 + record % 4);
    const Ended ended = in_a_child([&] {
      TestReplica replica(stepped.options);
      replica.verify();
      record < 300 ? stepped.damage(record, true)
                   : flip_byte(in_directory(stepped.options.path, kJournalFile), 20);
      replica.verify();
    });
    CHECK(ended.code == kFatalExit);
  }
}

TEST_CASE_FIXTURE(Stepped, "steps: a verification compares all of the disk with the page cache") {
  options.steps.scrubbed_bytes = 32 << 10;
  const File file =
      File::open(in_directory(options.path, kDatabaseFile), File::Mode::kRead).value();
  wrong_on_disk = 0;
  (void)compare_disk_with_cache(file, 0, 4'096);
  wrong_on_disk = -1;
  if (!has_read_wrong_byte) return;  // this file system has no direct reads
  for (auto offset = static_cast<off_t>(file.size()) - 1; offset > 0; offset -= 20'000) {
    const Ended ended = in_a_child([&] {
      wrong_on_disk = offset;
      TestReplica(options).verify();
    });
    CHECK(contains(ended.said, "the disk does not have what was written"));
  }
}

}  // namespace ticketd::store::testing
