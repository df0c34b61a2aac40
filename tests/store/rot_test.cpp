// Damage that leaves the seal intact, or happens while the disk is open.
#include <doctest/doctest.h>
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <exception>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/random.h"
#include "store/files/durable.h"
#include "store/files/layout.h"
#include "store/files/seal.h"
#include "store/lmdb/log_table.h"
#include "store/lmdb/verify.h"
#include "store/worker.h"
#include "tests/seed.h"
#include "tests/store/fixture.h"

namespace ticketd::store::testing {
namespace {

constexpr std::size_t kRotPageBytes = 4'096;
constexpr int kWrongExit = 1;

/// A directory with segments, deferred changes, and unapplied entries. Its state is larger than one
/// step of a verification.
struct Rotting {
  using Damage = std::function<void(std::string& bytes)>;
  using Use = std::function<void(TestReplica&)>;

  Rotting() {
    options.checkpoint_interval_us = 3'600'000'000;
    options.log_tail_bytes = 8 << 20;
    for (int round = 0; round < 6; ++round) {
      outdated = read_text(in_directory(options.path, kDatabaseFile));
      TestReplica replica(options);
      std::vector<std::string> names(round == 0 ? 9'000 : 100, std::string(200, '-'));
      for (std::string& name : names) name.insert(0, std::to_string(random.next()));
      if (round == 0) names.emplace_back("~the last sequence");
      log.push_back(round == 1 ? configuration_entry(2, 1, 3)
                               : take_entry(log.size() + 1, 1, names));
      replica.append_and_apply({log.back()});
    }
    TestReplica replica(options);
    REQUIRE(replica.disk().counters().deferred_bytes > 0);
    REQUIRE(replica.disk().set_exclusion("a reason").ok());
    log.push_back(take_entry(log.size() + 1, 1, {"unapplied"}));
    replica.save(save_of({log.back()}));
  }

  /// In a child, damages a copy of the database and then uses it. Returns the child's exit code.
  int after(const Damage& damage, bool while_open, const Use& use) const {
    std::filesystem::remove_all(copy.path());
    std::filesystem::copy(options.path, copy.path());
    DiskOptions copied = options;
    copied.path = copy.path();
    const std::string path = in_directory(copy.path(), kDatabaseFile);
    const auto apply_damage = [&] {
      std::string bytes = read_text(path);
      damage(bytes);
      (void)File::open(path, File::Mode::kReadWrite).value().write(0, bytes);
    };
    const auto run = [&] {
      ::alarm(60);
      if (!while_open) apply_damage();
      (void)Seal(in_directory(copy.path(), kSealFile), ::open(path.c_str(), O_RDONLY), "");
      if (TestLoop loop; !while_open) {
        const auto disk = open_disk(copied, loop);
        if (!disk && disk.error().is_damage) ::_exit(kFatalExit);
        if (!disk) fail(disk.error().message);
      }
      TestReplica replica(copied);
      if (while_open) apply_damage();
      use(replica);
    };
    const Ended ended = in_a_child([&] {
      try {
        run();
      } catch (const std::exception& error) {
        fail(error.what());
      }
    });
    INFO(ended.said);
    CHECK((ended.code == 0 || ended.code == kFatalExit || ended.code == -SIGSEGV ||
           ended.code == -SIGABRT));
    return ended.code;
  }

  static void fail(const std::string& why) {
    std::fputs(why.c_str(), stderr);
    ::_exit(kWrongExit);
  }
  void read_everything(TestReplica& replica) const {
    if (replica.opened().exclusion != "a reason") fail("the exclusion");
    // Applied entries may be dropped, but none may be wrong.
    const raft::Entries read = replica.fetch_all(1, log.size());
    if (!std::equal(read.begin(), read.end(), log.begin())) fail("the log");
    if (replica.fetch(log.size(), log.size()) != raft::Entries{log.back()}) fail("its end");
    if (const std::string found = difference(replica.disk(), log); !found.empty()) fail(found);
    replica.verify();
    replica.close();
    // A table's counts of pages are harmless, and cannot be checked in steps.
    const Result<Verified> all = verify_directory(copy.path(), machines(), nullptr);
    const std::string missed = all ? all->log_damage : all.error().message;
    if (!missed.empty() && !contains(missed, "its counts")) fail(missed);
    if (read != log) ::_exit(kFatalExit);  // counts as noticed
  }

  /// Flips a bit in each occurrence of the text, or in the page number at the start of its page.
  static Damage in_text(const std::string& text, bool in_page_number = false) {
    return [=](std::string& bytes) {
      for (std::size_t at = 0; (at = bytes.find(text, at + 1)) != std::string::npos;) {
        bytes[in_page_number ? at - at % kRotPageBytes : at + text.size() - 1] ^= 1;
      }
    };
  }

  /// Half of all damage hits the few pages that the last run has changed.
  void damage_at_random(std::string& bytes, Random dice) const {
    const auto any_page = [&] {
      return dice.below(outdated.size() / kRotPageBytes) * kRotPageBytes;
    };
    std::size_t page = any_page();
    const auto is_old = [&] {
      return !bytes.compare(page, kRotPageBytes, outdated, page, kRotPageBytes);
    };
    for (const bool wants_new = dice.chance(1, 2); wants_new && is_old();) page = any_page();
    const std::vector<Damage> kinds = {
        [&](auto& in) { in[page + dice.below(64)] ^= static_cast<char>(1 << dice.below(8)); },
        [&](auto& in) { in[page + dice.below(kRotPageBytes)] ^= 1; },
        [&](auto& in) { in.replace(page + dice.below(8) * 512, 512, 512, '\0'); },
        [&](auto& in) { in.replace(page, kRotPageBytes, kRotPageBytes, '\0'); },
        [&](auto& in) { in.replace(page, kRotPageBytes, in.substr(any_page(), kRotPageBytes)); },
        [&](auto& in) { in.replace(page, kRotPageBytes, outdated, page, kRotPageBytes); }};
    kinds[dice.below(kinds.size())](bytes);
  }

  TemporaryDirectory directory;
  TemporaryDirectory copy;
  DiskOptions options = small_options(directory.path());
  Random random{test_seed()};
  raft::Entries log;
  std::string outdated;
};

}  // namespace

TEST_CASE_FIXTURE(Rotting, "rot: no read is wrong, and a verification misses nothing") {
  int noticed = 0;
  for (int trial = 0; trial < 100; ++trial) {
    CAPTURE(trial);
    const Random dice(random.next());
    options.steps.scrubbed_pages = random.between(20, 512);
    const auto damage = [&](std::string& bytes) { damage_at_random(bytes, dice); };
    noticed += after(damage, trial % 2 == 0, [&](auto& replica) { read_everything(replica); }) != 0;
  }
  CHECK(noticed > 30);
  CHECK(noticed < 100);
}

TEST_CASE_FIXTURE(Rotting, "rot: a start notices damage to all that it reads") {
  for (const char* text : {"unapplied", "a reason", "exclusion"}) {
    CAPTURE(text);
    CHECK(after(in_text(text), false, [](TestReplica&) {}) == kFatalExit);
  }
}

TEST_CASE_FIXTURE(Rotting, "rot: a verification finds damage that no read has met") {
  const Use verify = [](TestReplica& replica) { replica.verify(); };
  CHECK(after([](std::string&) {}, true, verify) == 0);
  CHECK(after(in_text("s~the last sequence", true), true, verify) == kFatalExit);
  for (const char* text : {"unapplied", "a reason", "exclusion"}) {
    CAPTURE(text);
    CHECK(after(in_text(text), true, verify) == kFatalExit);
  }
}

TEST_CASE_FIXTURE(Rotting, "rot: a verification reports any huge number in the meta pages") {
  // Two tables of six words each, the last page, and the transaction.
  constexpr std::size_t kFirstWord = 5, kTransaction = kFirstWord + 13;
  for (const std::size_t page : {std::size_t{0}, kRotPageBytes}) {
    for (std::size_t word = kFirstWord; word <= kTransaction; ++word) {
      CAPTURE(page);
      CAPTURE(word);
      // LMDB takes its statistics from the page with the larger transaction, even if its readers
      // use the other page.
      const Damage enlarge = [&](std::string& bytes) {
        bytes[page + 8 * word + 5] = bytes[page + 8 * kTransaction + 5] = 1;
      };
      CHECK(after(enlarge, true, [](TestReplica& replica) { replica.verify(); }) == kFatalExit);
    }
  }
}

TEST_CASE_FIXTURE(Rotting, "rot: a huge count of a table's pages does not prevent a snapshot") {
  const std::string table = "state.0";
  // The table's name is followed by its flags, and its counts of the three kinds of pages.
  for (std::size_t word = 1; word <= 3; ++word) {
    CAPTURE(word);
    const Damage enlarge = [&](std::string& bytes) {
      if (!contains(bytes, table)) fail("no such table");
      for (std::size_t at = 0; (at = bytes.find(table, at + 1)) != std::string::npos;) {
        bytes[at + table.size() + 8 * word + 5] ^= 1;
      }
    };
    const Use make_snapshot = [](TestReplica& replica) {
      if (replica.fetch_snapshot().empty()) fail("no snapshot");
    };
    CHECK(after(enlarge, true, make_snapshot) == 0);
  }
}

TEST_CASE_FIXTURE(Rotting, "rot: snapshots and compaction do not pass damage on") {
  const Use make_snapshot = [](TestReplica& replica) { replica.fetch_snapshot(); };
  CHECK(after(in_text("s~the last sequence"), true, make_snapshot) == kFatalExit);
  options.log_tail_bytes = 1;
  const Damage in_configuration = [&](std::string& bytes) {  // only the copy in the log
    const std::string payload(log[1].payload.view());
    ByteWriter length;
    length.u32(static_cast<std::uint32_t>(payload.size()));
    in_text(length.take() + payload.substr(0, payload.find("7002") + 4))(bytes);
  };
  const Use compact = [&](TestReplica& replica) {
    replica.apply({});
    replica.close();
    TestReplica reopened(small_options(copy.path()));
    if (const std::string found = difference(reopened.disk(), log); !found.empty()) fail(found);
  };
  CHECK(after(in_configuration, true, compact) == 0);
}

TEST_CASE("rot: log entries from an outdated page are not returned, although they match") {
  const TemporaryDirectory directory;
  const Ended ended = in_a_child([&] {
    const Environment environment({directory.path(), 1 << 20});
    WriteTransaction transaction(environment);
    const Tables tables = open_tables(transaction);
    std::vector<MetaRecord> logs(2);  // in different terms, and in different tables
    logs[1].generation = 1;
    for (std::uint64_t index = 1; index <= 100; ++index) {
      for (MetaRecord& log : logs) {
        append_entry(transaction, tables, log, take_entry(index, log.generation + 1, {""}));
      }
    }
    Cursor old(transaction, tables.log(0));
    for (int i = 0; i < 40 && old.next(); ++i)
      transaction.put(tables.log(1), old.key(), old.value());
    do_or_end([&] {
      read_entries(transaction, tables, logs[1], raft::Index(5), raft::Index(6), 1 << 20);
    });
  });
  CHECK(contains(ended.said, "damaged at log entry 41"));
}

}  // namespace ticketd::store::testing
