// Fills a small file system, which is mounted in a private mount namespace.
#include <doctest/doctest.h>
#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>
#include <stdexcept>

#include "store/files/file.h"
#include "tests/store/fixture.h"

namespace ticketd::store::testing {
namespace {

constexpr int kNotAllowed = 77;

bool write_map(const char* path, const std::string& text) {
  const int descriptor = ::open(path, O_WRONLY | O_CLOEXEC);
  const bool written = descriptor >= 0 && ::write(descriptor, text.data(), text.size()) ==
                                              static_cast<ssize_t>(text.size());
  ::close(descriptor);
  return written;
}

/// Mounts a file system that only this process sees.
bool mount_small_disk(const std::string& path, const std::string& size) {
  const uid_t user = ::geteuid();
  const gid_t group = ::getegid();
  if (user == 0) {
    if (::unshare(CLONE_NEWNS) != 0) {
      return false;
    }
  } else if (::unshare(CLONE_NEWUSER | CLONE_NEWNS) != 0 ||
             !write_map("/proc/self/uid_map", "0 " + std::to_string(user) + " 1") ||
             !write_map("/proc/self/setgroups", "deny") ||
             !write_map("/proc/self/gid_map", "0 " + std::to_string(group) + " 1")) {
    return false;
  }
  return ::mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0 &&
         ::mount("tmpfs", path.c_str(), "tmpfs", 0, ("size=" + size).c_str()) == 0;
}

void fill(const std::string& path, std::size_t bytes) {
  if (!File::open(path, File::Mode::kCreate).value().write(0, std::string(bytes, 'x'))) {
    throw std::runtime_error("the filler does not fit");
  }
}

void require(bool condition, const char* what) {
  if (!condition) {
    throw std::runtime_error(what);
  }
}

/// Runs the function in a child process with a file system of this size. Skips the function if
/// mounting is not allowed.
void on_small_disk(const std::string& size, const std::function<void(const std::string&)>& run) {
  TemporaryDirectory directory;
  const pid_t child = ::fork();
  if (child == 0) {
    if (!mount_small_disk(directory.path(), size)) {
      ::_exit(kNotAllowed);
    }
    try {
      run(directory.path());
    } catch (const std::exception& error) {
      std::fprintf(stderr, "on the small disk: %s\n", error.what());
      ::_exit(1);
    }
    ::_exit(0);
  }
  int status = 0;
  ::waitpid(child, &status, 0);
  REQUIRE(WIFEXITED(status));
  if (WEXITSTATUS(status) == kNotAllowed) {
    MESSAGE("SKIPPED: no mount namespace allowed here");
    return;
  }
  CHECK(WEXITSTATUS(status) == 0);
}

}  // namespace

TEST_CASE("saves wait while the disk is full, and continue once there is space") {
  on_small_disk("12m", [](const std::string& path) {
    const std::string filler = path + "/filler";
    fill(filler, 6 << 20);
    DiskOptions options = small_options(path + "/node");
    options.map_bytes = 64 << 20;
    raft::Entries log;
    {
      TestReplica replica(options);
      require(replica.disk().space().low, "low space is reported from the start");
      bool was_full = false;
      for (std::uint64_t index = 1; index <= 400; ++index) {
        log.push_back(large_entry(index, 1, 20'000));
        bool saved = false;
        replica.disk().save(save_of({log.back()}), [&] { saved = true; });
        replica.loop().run_until([&] {
          if (replica.disk().space().full) {
            was_full = true;
            std::filesystem::remove(filler);
          }
          return saved;
        });
      }
      require(was_full, "the disk was full at some point");
      require(replica.fetch_all(1, 400) == log, "all entries are there");
      replica.loop().run_until([&] { return !replica.disk().space().full; });
    }
    TestReplica replica(options);
    require(difference(replica.disk(), log).empty(), "everything is there after a restart");
  });
}

TEST_CASE("space becomes low while the disk still has room to copy every page of the state") {
  on_small_disk("5m", [](const std::string& path) {
    DiskOptions options = small_options(path + "/node");
    options.map_bytes = 5 << 20;
    TestReplica replica(options);
    raft::Entries log;
    const std::vector<std::string> names = fill_until_low(replica, log);
    require(replica.disk().space().disk_short, "the disk is the limit");
    for (std::size_t round = 0; round < 3; ++round) {
      replica.append_and_apply({touch_every_page(log, names, ticket::Kind::kTake, round)});
      replica.checkpoint();
    }
  });
}

TEST_CASE("a data directory cannot be opened until there is space for its journal") {
  on_small_disk("2m", [](const std::string& path) {
    const std::string filler = path + "/filler";
    fill(filler, 1700 << 10);
    DiskOptions options = small_options(path + "/node");
    TestLoop loop;
    const auto disk = open_disk(options, loop);
    require(!disk.ok(), "it is refused");
    require(disk.error().message.find("No space left on device") != std::string::npos,
            disk.error().message.c_str());
    require(disk.error().message.find("journal") != std::string::npos,
            disk.error().message.c_str());
    std::filesystem::remove(filler);
    TestReplica replica(options);
    replica.append_and_apply({take_entry(1, 1, {""})});
  });
}

TEST_CASE("a snapshot is neither made nor received without enough disk space") {
  on_small_disk("12m", [](const std::string& path) {
    DiskOptions options = small_options(path + "/node");
    options.map_bytes = 64 << 20;
    TestReplica replica(options);
    replica.append_and_apply({large_entry(1, 1, 100'000)});
    replica.checkpoint();
    require(!replica.make_snapshot().ok(), "none is made for a backup, to leave room for tickets");
    require(replica.fetch_snapshot().size() == 1, "one is made for a lagging member");
    fill(path + "/filler", 8 << 20);
    raft::SnapshotChunk chunk;
    chunk.snapshot_id = {raft::Index(100), raft::Term(1)};
    chunk.total_bytes = 4 << 20;
    chunk.data = raft::Payload(std::string(1000, 'x'));
    require(replica.stage(chunk) == 0, "it is not received");
  });
}

TEST_CASE("making a snapshot fails with the file system's error if there is no free inode") {
  on_small_disk("600m,nr_inodes=40", [](const std::string& path) {
    TestReplica replica(small_options(path + "/node"));
    replica.append_and_apply({take_entry(1, 1, {""})});
    replica.checkpoint();
    for (int i = 0; File::open(path + "/" + std::to_string(i), File::Mode::kCreate).ok(); ++i) {
    }
    const Result<bool> made = replica.make_snapshot();
    require(!made && made.error().message.find("No space left on device") != std::string::npos,
            "the error has the file system's reason");
  });
}

}  // namespace ticketd::store::testing
