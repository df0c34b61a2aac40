// Measures the numbers in docs/storage.md. Run it by hand:
//   TMPDIR=/tmp build/release/tests/store/test_store --no-skip -tc="measure*"
#include <doctest/doctest.h>
#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <sstream>
#include <vector>

#include "base/random.h"
#include "services/ticket/records.h"
#include "store/files/file.h"
#include "store/files/layout.h"
#include "tests/store/fixture.h"

namespace ticketd::store::testing {
namespace {

using Clock = std::chrono::steady_clock;

double seconds_since(Clock::time_point start) {
  return std::chrono::duration<double>(Clock::now() - start).count();
}

double median(std::vector<double> values) {
  std::sort(values.begin(), values.end());
  return values[values.size() / 2];
}

/// Measures the bare disk right before each save, for comparison. The disks of virtual machines are
/// throttled, and their speed can change by a factor of forty within a minute.
class BareFlush {
 public:
  explicit BareFlush(const std::string& path)
      : file_(File::open(path + "/bare", File::Mode::kCreate).value()) {
    REQUIRE(file_.write(0, std::string(kBytes, 'x')).ok());
    REQUIRE(file_.sync().ok());
  }
  /// Returns how many microseconds it takes to overwrite 4096 bytes and call fdatasync().
  double measure() {
    offset_ = (offset_ + kBlock) % kBytes;
    const Clock::time_point start = Clock::now();
    REQUIRE(file_.write(offset_, std::string(kBlock, 'y')).ok());
    REQUIRE(file_.sync().ok());
    return seconds_since(start) * 1e6;
  }

 private:
  static constexpr std::uint64_t kBytes = 32 << 20;
  static constexpr std::uint64_t kBlock = 4096;
  File file_;
  std::uint64_t offset_ = 0;
};

DiskOptions default_options(const std::string& path) {
  DiskOptions options;
  options.path = path;
  options.machines = &machines();
  return options;
}

void measure_saves(std::size_t entries_each, std::size_t saves) {
  TemporaryDirectory directory;
  TemporaryDirectory beside;
  BareFlush bare(beside.path());
  const Clock::time_point opening = Clock::now();
  TestReplica replica(default_options(directory.path()));
  const double opened = seconds_since(opening);
  std::uint64_t index = 0;
  std::vector<double> each;
  std::vector<double> bare_each;
  for (std::size_t i = 0; i < saves; ++i) {
    raft::Entries entries;
    for (std::size_t j = 0; j < entries_each; ++j) {
      ++index;
      entries.push_back(take_entry(index, 1, {""}));
    }
    bare_each.push_back(bare.measure());
    const Clock::time_point start = Clock::now();
    replica.save(save_of(entries));
    each.push_back(seconds_since(start) * 1e6);
    replica.apply(entries);
  }
  MESSAGE("new directory opened in "
          << opened * 1e3 << " ms; " << saves << " saves of " << entries_each << " entries: median "
          << median(each) << " us, the bare flush beside it " << median(bare_each) << " us; "
          << replica.disk().counters().checkpoints << " checkpoints");
}

constexpr std::uint64_t kEach = 2000;

/// Returns the name of sequence `number`. Consecutive numbers get scattered names.
std::string name_of(std::uint64_t number) {
  return "tenant/" + std::to_string((kEach + number) * 2654435761 % 4294967296);
}

void fill(const DiskOptions& options, std::uint64_t sequences) {
  TestReplica replica(options);
  for (std::uint64_t index = 1; index * kEach <= sequences; ++index) {
    std::vector<std::string> names;
    for (std::uint64_t i = 0; i < kEach; ++i) {
      names.push_back(name_of((index - 1) * kEach + i));
    }
    replica.append_and_apply({take_entry(index, 1, names)});
  }
  replica.checkpoint();
}

/// Describes how much anonymous memory the process uses, and how much of the database's map is in
/// memory.
std::string memory() {
  std::istringstream lines(read_text("/proc/self/status"));
  std::string text;
  for (std::string line; std::getline(lines, line);) {
    for (const char* name : {"RssAnon:", "RssFile:"}) {
      if (line.starts_with(name)) {
        text += std::string(name) + " " +
                std::to_string(std::stoul(line.substr(std::string(name).size())) >> 10) + " MiB ";
      }
    }
  }
  return text;
}

/// Drops the file from the page cache, except for the pages that a process has mapped.
void drop_from_memory(const std::string& path) {
  const int descriptor = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  REQUIRE(descriptor >= 0);
  CHECK(::posix_fadvise(descriptor, 0, 0, POSIX_FADV_DONTNEED) == 0);
  ::close(descriptor);
}

/// A disk whose event loop records the duration of its longest callback.
class TimedDisk {
 public:
  explicit TimedDisk(const DiskOptions& options)
      : disk_(LmdbDisk::open(**DirectoryLock::acquire(options.path, true), options,
                             [this](std::function<void()> function) {
                               loop_.post([this, function = std::move(function)] {
                                 const Clock::time_point start = Clock::now();
                                 function();
                                 longest_ = std::max(longest_, seconds_since(start));
                               });
                             })
                  .value()) {}

  /// Prefetches the records. Returns the number of seconds until they were in the cache.
  template <class What>
  double prefetch(What what) {
    longest_ = 0;
    bool done = false;
    const Clock::time_point start = Clock::now();
    disk_->prefetch(std::move(what), [&] { done = true; });
    loop_.run_until([&] { return done; });
    return seconds_since(start);
  }
  double longest() const { return longest_; }
  services::Records& state() { return disk_->state(); }

 private:
  TestLoop loop_;
  double longest_ = 0;
  std::unique_ptr<LmdbDisk> disk_;
};

}  // namespace

TEST_CASE("measure: the time for consecutive saves" * doctest::skip()) {
  measure_saves(1, 5000);
  measure_saves(100, 2000);
}

TEST_CASE("measure: the time to open, send and install a million sequences" * doctest::skip()) {
  TemporaryDirectory directory;
  TemporaryDirectory other;
  fill(default_options(directory.path()), 1'000'000);
  const Clock::time_point opening = Clock::now();
  { const TestReplica quick(default_options(directory.path())); }
  MESSAGE("opened and closed in " << seconds_since(opening) << " s");
  std::filesystem::remove(in_directory(directory.path(), kSealFile));
  const Clock::time_point checking = Clock::now();
  TestReplica sender(default_options(directory.path()));
  MESSAGE("opened and checked in " << seconds_since(checking) << " s, "
                                   << (sender.disk().space().used_bytes >> 20) << " MiB used");
  const Clock::time_point making = Clock::now();
  raft::FetchChunk first;
  first.max_bytes = 1;
  const auto chunk = sender.fetch_chunk(first);
  REQUIRE(chunk.has_value());
  MESSAGE("snapshot of " << (chunk->total_bytes >> 20) << " MiB made in " << seconds_since(making)
                         << " s");
  const std::vector<raft::SnapshotChunk> chunks = sender.fetch_snapshot(1 << 20);
  TestReplica receiver(default_options(other.path()));
  const Clock::time_point staging = Clock::now();
  for (const raft::SnapshotChunk& piece : chunks) {
    receiver.stage(piece);
  }
  MESSAGE("staged in " << seconds_since(staging) << " s");
  const Clock::time_point installing = Clock::now();
  REQUIRE(receiver.install(chunks.front().snapshot_id).ok());
  MESSAGE("verified and installed in " << seconds_since(installing) << " s");
}

TEST_CASE("measure: the time and memory to prefetch from two million sequences" * doctest::skip()) {
  constexpr std::uint64_t kSequences = 2'000'000;
  TemporaryDirectory directory;
  DiskOptions options = default_options(directory.path());
  // Fill the directory in a child process, so that filling does not affect the memory figures.
  const pid_t child = ::fork();
  if (child == 0) {
    fill(options, kSequences);
    ::_exit(0);
  }
  int status = 0;
  REQUIRE(::waitpid(child, &status, 0) == child);
  REQUIRE(status == 0);
  MESSAGE("before opening: " << memory());
  TimedDisk disk(options);
  MESSAGE("open: " << memory());
  const std::string database = in_directory(options.path, kDatabaseFile);
  Random random(1);
  const auto any_key = [&] { return ticket::sequence_key(name_of(random.below(kSequences))); };

  std::vector<double> cold;
  std::vector<double> found;
  double longest = 0;
  for (int i = 0; i < 200; ++i) {
    // Evict the database from the page cache each time, because the kernel reads ahead.
    drop_from_memory(database);
    const std::string key = any_key();
    cold.push_back(disk.prefetch(std::vector<std::string>{key}) * 1e6);
    longest = std::max(longest, disk.longest());
    const Clock::time_point start = Clock::now();
    CHECK(disk.state().find(key).has_value());
    found.push_back(seconds_since(start) * 1e6);
  }
  std::sort(cold.begin(), cold.end());
  MESSAGE("200 uncached keys, one at a time: median "
          << median(cold) << " us, 9th decile " << cold[179] << " us, the loop busy "
          << longest * 1e6 << " us at most; then found in " << median(found) << " us; "
          << memory());
  drop_from_memory(database);
  std::vector<std::string> keys;
  for (int i = 0; i < 10'000; ++i) {
    keys.push_back(any_key());
  }
  const double many = disk.prefetch(keys);
  MESSAGE("10,000 keys at once: " << many * 1e3 << " ms, the loop blocked for "
                                  << disk.longest() * 1e3 << " ms at most; " << memory());
  drop_from_memory(database);
  const services::Range range = {ticket::sequence_key("tenant/3"), "", 1000};
  const double listed = disk.prefetch(range);
  const Clock::time_point start = Clock::now();
  CHECK(disk.state().list(range).size() == range.limit);
  MESSAGE("a range of 1,000: " << listed * 1e6 << " us, then listed in "
                               << seconds_since(start) * 1e6 << " us");
  for (std::uint64_t i = 0; i < kSequences; i += 1000) {
    std::vector<std::string> part;
    for (std::uint64_t j = 0; j < 1000; ++j) {
      part.push_back(ticket::sequence_key(name_of(i + j)));
    }
    disk.prefetch(std::move(part));
  }
  MESSAGE("after prefetching all of them: " << memory());
}

}  // namespace ticketd::store::testing
