// Files that are deleted or truncated, or run out of space, while a node uses them.
#include <doctest/doctest.h>

#include <filesystem>
#include <string>
#include <thread>

#include "store/files/durable.h"
#include "store/files/file_system.h"
#include "store/journaling/journal_file.h"
#include "tests/store/fixture.h"

namespace ticketd::store::testing {
namespace {

DiskOptions quick_options(const std::string& path) {
  DiskOptions options = small_options(path);
  options.checkpoint_interval_us = 1'000;
  return options;
}

TEST_CASE("a node exits with an error if its journal or database has been deleted") {
  for (const std::string name : {"journal", "data.mdb"}) {
    CAPTURE(name);
    TemporaryDirectory directory;
    const Ended ended = in_a_child([&] {
      TestReplica replica(quick_options(directory.path()));
      replica.append_and_apply({take_entry(1, 1, {"a"})});
      std::filesystem::remove(directory.path() + "/" + name);
      for (std::uint64_t index = 2; index < 1'000; ++index) {
        replica.append_and_apply({take_entry(index, 1, {"a"})});
        replica.checkpoint();
      }
    });
    CHECK(ended.code == kFatalExit);
    CHECK(ended.said.contains(name));
    CHECK(ended.said.contains("was deleted while the node was running"));
  }
}

TEST_CASE("a node exits with an error if its database is truncated while it runs") {
  TemporaryDirectory directory;
  const Ended ended = in_a_child([&] {
    TestReplica replica(quick_options(directory.path()));
    replica.append_and_apply({take_entry(1, 1, {"a"})});
    replica.checkpoint();
    std::filesystem::resize_file(directory.path() + "/data.mdb", 0);
    for (const std::string name : {"b", "c"}) replica.prefetch(std::vector{"s" + name});
  });
  CHECK(ended.code == kFatalExit);
  CHECK(ended.said.contains("cannot read a page of " + directory.path() + "/data.mdb"));
}

TEST_CASE("a write to a full disk waits for space until the node shuts down") {
  auto full = File::open("/dev/full", File::Mode::kReadWrite);
  REQUIRE(full.ok());
  JournalFile journal(std::move(*full), Durability::kHigh, "/dev/null/mark");
  CHECK_FALSE(journal.is_full());
  Status written;
  std::thread writer([&] { written = journal.write(0, "bytes"); });
  while (!journal.is_full()) std::this_thread::yield();
  journal.give_up();
  writer.join();
  REQUIRE_FALSE(written.ok());
  CHECK(written.error().message == "cannot write /dev/full: No space left on device");
  CHECK_FALSE(journal.is_full());
}

TEST_CASE("is_in_memory() also judges a directory that does not exist yet") {
  for (const char* path : {"/dev/shm", "/dev/shm/", "/dev/shm/no/such/directory", "/dev/shm/no/.."})
    CHECK_MESSAGE(is_in_memory(path), path);
  for (const char* path : {"/proc", "/proc/no/such/directory", "/dev/shm/no/../../../proc"})
    CHECK_FALSE_MESSAGE(is_in_memory(path), path);
}

TEST_CASE("file_system_warning() reports a directory that is in memory") {
  const auto warning = file_system_warning("/dev/shm");
  REQUIRE(warning);
  CHECK(warning->contains("/dev/shm is in memory"));
  CHECK_FALSE(file_system_warning("/proc"));
  CHECK_FALSE(file_system_warning("/no/such/directory"));
}

}  // namespace
}  // namespace ticketd::store::testing
