// Tests when startup verifies the whole database, and what protects an unverified database.
#include "store/files/seal.h"

#include <doctest/doctest.h>
#include <fcntl.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "base/random.h"
#include "store/files/durable.h"
#include "store/files/layout.h"
#include "store/lmdb/schema.h"
#include "store/lmdb/verify.h"
#include "tests/store/fixture.h"

namespace ticketd::store::testing {
namespace {

DiskOptions options_of(const std::string& path, const std::string& boot_id = "first boot") {
  DiskOptions options = small_options(path);
  options.boot_id = boot_id;
  return options;
}

raft::Entries some_log() {
  raft::Entries log = {configuration_entry(1, 1, 3)};
  for (std::uint64_t index = 2; index <= 40; ++index) {
    log.push_back(take_entry(index, 1, {"a", "sequence-" + std::to_string(index)}));
  }
  return log;
}

void fill_and_seal(const DiskOptions& options) {
  TestReplica replica(options);
  replica.append_and_apply(some_log());
  replica.checkpoint();
}

/// Opens the directory. Returns the reason why the whole database was verified, or an empty string
/// if it was not.
std::string reason_to_check(DiskOptions options) {
  std::string reason;
  options.on_check = [&](const std::string& why) { reason = why; };
  TestReplica replica(options);
  CHECK(difference(replica.disk(), some_log()) == "");
  return reason;
}

/// Writes data, and leaves the directory as a killed process would.
void fill_and_die(const DiskOptions& options) {
  const Ended ended = in_a_child([&] {
    TestReplica replica(options);
    replica.append_and_apply(some_log());
    replica.checkpoint();
    ::_exit(0);
  });
  REQUIRE(ended.code == 0);
}

std::string file(const DiskOptions& options, std::string_view name) {
  return in_directory(options.path, name);
}

/// Renews the seal, so that the next start trusts the database.
void seal_again(const DiskOptions& options) {
  const int database = ::open(file(options, kDatabaseFile).c_str(), O_RDONLY | O_CLOEXEC);
  { const Seal seal(file(options, kSealFile), database, ""); }
  ::close(database);
}

TEST_CASE("after a clean shutdown the database is not verified, even after a reboot") {
  const TemporaryDirectory directory;
  fill_and_seal(options_of(directory.path()));
  for (const std::string boot : {"first boot", "second boot", ""}) {
    CHECK(reason_to_check(options_of(directory.path(), boot)) == "");
  }
}

TEST_CASE("after a kill, the database is verified only if there was also a reboot or a remount") {
  const TemporaryDirectory directory;
  const DiskOptions options = options_of(directory.path());
  fill_and_die(options);
  SUBCASE("a kill alone does not cause the database to be verified") {
    CHECK(reason_to_check(options) == "");
  }
  SUBCASE("the database is verified after a kill and a reboot") {
    CHECK(contains(reason_to_check(options_of(directory.path(), "second boot")), "machine"));
  }
  SUBCASE("the database is verified after a kill if the boot id is unknown") {
    CHECK(contains(reason_to_check(options_of(directory.path(), "")), "machine"));
  }
  SUBCASE("the database is verified after a kill and a remount") {
    const auto seal = File::open(file(options, kSealFile), File::Mode::kReadWrite);
    if (!seal->is_noted_intact()) return;  // this kernel does not support File::note_intact()
    seal->note_intact(false);
    CHECK(contains(reason_to_check(options), "remounted"));
  }
  CHECK(reason_to_check(options) == "");  // the seal was valid, or has been renewed above
}

TEST_CASE("the seal stays valid if the process is killed while it writes the database") {
  const TemporaryDirectory directory;
  const std::string database = directory.path() + "/database";
  const std::string path = directory.path() + "/seal";
  std::ofstream(database) << "before";
  const Ended ended = in_a_child([&] {
    const int descriptor = ::open(database.c_str(), O_WRONLY | O_CLOEXEC);
    Seal seal(path, descriptor, "boot");
    seal.before_write();
    if (::write(descriptor, "after", 5) == 5) ::_exit(0);
    ::_exit(1);
  });
  REQUIRE(ended.code == 0);
  CHECK(reason_to_verify(database, path, "boot") == "");
  // The seal tolerates changes to the database for a while after a write has begun. Edit the seal
  // so that this period is over. The next change to the database must then break the seal.
  std::istringstream text(read_text(path));
  std::string inode, from, until, rest;
  text >> inode >> from >> until;
  std::getline(text, rest);
  std::ofstream(path) << inode << " " << from << " " << from << rest << "\n";
  std::ofstream(database, std::ios::app) << "much later";
  CHECK(contains(reason_to_verify(database, path, "boot"), "changed"));
}

TEST_CASE("the database is verified if it was copied or changed, or has no valid seal") {
  const TemporaryDirectory directory;
  const TemporaryDirectory other;
  const DiskOptions options = options_of(directory.path());
  fill_and_seal(options);
  SUBCASE("the database is verified if its directory was copied") {
    std::filesystem::copy(directory.path(), other.path(), std::filesystem::copy_options::recursive);
    const std::string reason = reason_to_check(options_of(other.path()));
    CAPTURE(reason);
    CHECK(contains(reason, "copied"));
  }
  SUBCASE("the database is verified if it was overwritten, even with the same bytes") {
    const std::string bytes = read_text(file(options, kDatabaseFile));
    std::fstream(file(options, kDatabaseFile), std::ios::binary | std::ios::in | std::ios::out)
        << bytes;
    CHECK(contains(reason_to_check(options), "changed"));
  }
  SUBCASE("the database is verified if the seal file is missing") {
    std::filesystem::remove(file(options, kSealFile));
    CHECK(contains(reason_to_check(options), "its seal file is missing or unreadable"));
  }
  SUBCASE("the database is verified if the seal file is truncated") {
    std::filesystem::resize_file(file(options, kSealFile), 10);
    CHECK(contains(reason_to_check(options), "its seal file is missing or unreadable"));
  }
}

TEST_CASE("the database is verified if another program changed it while the node was running") {
  const TemporaryDirectory directory;
  const DiskOptions options = options_of(directory.path());
  fill_and_seal(options);
  {
    TestReplica replica(options);
    std::filesystem::last_write_time(file(options, kDatabaseFile),
                                     std::filesystem::file_time_type::clock::now());
    replica.checkpoint();
  }
  CHECK(contains(reason_to_check(options), "its seal file is missing or unreadable"));
}

TEST_CASE("the database is verified after a fatal error, an abort or a segmentation fault") {
  const std::function<void()> ends[] = {[] { fatal("a disk that fails"); }, [] { std::abort(); },
                                        [] { ::raise(SIGSEGV); }};
  for (const auto& end : ends) {
    const TemporaryDirectory directory;
    const DiskOptions options = options_of(directory.path());
    fill_and_seal(options);
    const Ended ended = in_a_child([&] {
      const TestReplica replica(options);
      end();
    });
    CHECK(ended.code != 0);
    CHECK(contains(ended.said, "ticketd: "));
    CHECK(contains(reason_to_check(options), "its seal file is missing or unreadable"));
  }
}

TEST_CASE("a newer schema is refused even if the seal is valid") {
  const TemporaryDirectory directory;
  const DiskOptions options = options_of(directory.path());
  fill_and_seal(options);
  {
    Environment environment({options.path, options.map_bytes});
    WriteTransaction transaction(environment);
    put_value(transaction, open_tables(transaction).meta, kSchemaKey,
              encode_schema(raft::kNewestLogFormat + 1));
    transaction.commit();
  }
  seal_again(options);
  TestLoop loop;
  const auto disk = open_disk(options, loop);
  REQUIRE_FALSE(disk.ok());
  CHECK(contains(disk.error().message,
                 "schema version " + std::to_string(raft::kNewestLogFormat + 1)));
}

TEST_CASE("a node that reads a damaged page exits with an error message") {
  const TemporaryDirectory directory;
  const DiskOptions options = options_of(directory.path());
  fill_and_seal(options);
  const std::string name = file(options, kDatabaseFile);
  const std::string original = read_text(name);
  Random random(3);
  int ends = 0;
  for (int i = 0; i < 60; ++i) {
    std::string damaged = original;
    const std::size_t page = random.below(original.size() / 4096) * 4096;
    for (std::size_t at = page; at < page + 4096; ++at) {
      damaged[at] = i % 3 == 0 ? '\0' : static_cast<char>(random.next());
    }
    std::ofstream(name, std::ios::binary) << damaged;
    seal_again(options);
    const Ended ended = in_a_child([&] {
      try {
        TestReplica replica(options);
        (void)replica.records();
        (void)replica.fetch_all(1, 40);
        replica.append_and_apply({take_entry(41, 1, {"a", "b", "c"})});
        replica.checkpoint();
      } catch (const std::exception& error) {
        (void)!::write(STDERR_FILENO, error.what(), std::string_view(error.what()).size());
        ::_exit(1);
      }
    });
    CAPTURE(page);
    CAPTURE(ended.said);
    CHECK((ended.code == 0 || !ended.said.empty()));
    ends += ended.code == 0 ? 0 : 1;
    std::ofstream(name, std::ios::binary) << original;
  }
  CHECK(ends > 5);
}

TEST_CASE("after verify_directory() has found damage, the next start refuses the database") {
  const TemporaryDirectory directory;
  const DiskOptions options = options_of(directory.path());
  fill_and_seal(options);
  const std::string name = file(options, kDatabaseFile);
  std::string bytes = read_text(name);
  const std::string key = "ssequence-7";
  for (std::size_t at = 0; (at = bytes.find(key, at)) != std::string::npos; at += key.size()) {
    bytes[at + key.size()] ^= 1;  // corrupt the sequence's last number
  }
  std::ofstream(name, std::ios::binary) << bytes;
  seal_again(options);
  const auto found = verify_directory(options.path, machines(), nullptr);
  REQUIRE_FALSE(found.ok());
  TestLoop loop;
  const auto disk = open_disk(options, loop);
  REQUIRE_FALSE(disk.ok());
  CHECK(disk.error().message == found.error().message);
}

TEST_CASE("verification reports its progress, and ends with a summary") {
  const TemporaryDirectory directory;
  DiskOptions options = options_of(directory.path());
  options.map_bytes = 64 << 20;
  {
    TestReplica replica(options);
    for (std::uint64_t index = 1; index <= 70; ++index) {
      std::vector<std::string> names(1000);
      for (std::uint64_t i = 0; i < 1000; ++i) names[i] = std::to_string(index * 1000 + i);
      replica.append_and_apply({take_entry(index, 1, names)});
    }
  }
  // The callback writes to a file, because the verification runs in a child process.
  const std::string progress = directory.path() + "/progress";
  const auto found = verify_directory(
      options.path, machines(), [&](const char* what, std::uint64_t done, std::uint64_t all) {
        std::ofstream(progress, std::ios::app) << done << " of " << all << " " << what << "\n";
      });
  REQUIRE(found.ok());
  CHECK(found->contents == "70000 sequences, 0 idempotency keys, and the log up to entry 70");
  CHECK(contains(read_text(progress), "256 of "));
  CHECK(contains(read_text(progress), " pages\n"));
  CHECK(contains(read_text(progress), "65536 of 70000 records\n"));
}

}  // namespace
}  // namespace ticketd::store::testing
