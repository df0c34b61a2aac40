// Findings other than damaged data: a damaged log that nothing needs, a lost journal record, and a
// check that did not finish.
#include <doctest/doctest.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <functional>
#include <new>
#include <string>
#include <vector>

#include "store/files/durable.h"
#include "store/files/layout.h"
#include "store/lmdb/verify.h"
#include "store/offline/read_only.h"
#include "tests/store/fixture.h"

namespace ticketd::store::testing {
namespace {

/// A closed directory whose log has many pages and several terms.
struct OldLog {
  static constexpr std::uint64_t kApplied = 60;
  /// Positions relative to the payload of an entry.
  static constexpr int kPayload = 20, kLength = -4, kChain = -12, kTerm = -21, kKey = -24;

  explicit OldLog(std::uint64_t last = 70) {
    options.steps.scrubbed_bytes = 4'096;
    for (std::uint64_t index = 1; index <= last; ++index) {
      const std::uint64_t term = 1 + index / 20;
      log.push_back(index % 32 == 1 ? configuration_entry(index, term, term)
                                    : large_entry(index, term, 500));
    }
    TestReplica replica(options);
    replica.save(save_of(log));
    replica.apply({log.begin(), log.begin() + kApplied});
  }

  void damage(std::uint64_t index, const std::function<void(std::string&, std::size_t)>& at) const {
    rot(options.path, [&](std::string& bytes) {
      const std::string_view payload = log[index - 1].payload.view();
      for (std::size_t i = 0; (i = bytes.find(payload, i + 1)) != std::string::npos;) at(bytes, i);
    });
  }
  void flip(std::uint64_t index, int field = kPayload) const {
    damage(index, [&](std::string& bytes, std::size_t at) { (&bytes[at])[field] ^= 0x40; });
  }
  Result<Verified> verify() const { return verify_directory(options.path, machines(), nullptr); }
  raft::Entries unapplied() const { return {log.begin() + kApplied, log.end()}; }

  void check_dropped(const DiskOptions& of) const {
    TestReplica replica(of);
    CHECK(replica.compacted().value == kApplied);
    CHECK(difference(replica.disk(), log) == "");
    CHECK(replica.fetch_all(kApplied + 1, log.size()) == unapplied());
    replica.save(save_of({take_entry(log.size() + 1, 9, {"next"})}));
    replica.close();
    CHECK(verify_directory(of.path, machines(), nullptr).value().log_damage == "");
  }
  void check_readable_and_dropped() const {
    CHECK(contains(verify().value().log_damage, "is damaged"));
    const auto use = [&](const Opened& opened, services::Records& records) {
      CHECK(opened.restored.entries == unapplied());
      CHECK(opened.restored.configurations.front() == opened.applied.configuration);
      CHECK(records_of(records) == state_at(log, raft::Index(kApplied)).records);
    };
    CHECK(read_directory(options.path, machines(), use).ok());
    CHECK(read_verified_directory(options.path, use).ok());
    check_dropped(options);
  }

  TemporaryDirectory directory;
  DiskOptions options = small_options(directory.path());
  raft::Entries log;
};

}  // namespace

TEST_CASE("old log: damage to any field of an applied entry costs only the applied entries") {
  for (const std::uint64_t last : {60U, 70U}) {
    for (const std::uint64_t index : {2U, 59U, 60U}) {
      for (const int field : {OldLog::kPayload, OldLog::kLength, OldLog::kChain, OldLog::kTerm}) {
        INFO(index, " of ", last, ", field ", field);
        const OldLog old(last);
        old.flip(index, field);
        old.check_readable_and_dropped();
      }
    }
  }
}

TEST_CASE_FIXTURE(OldLog, "old log: a damaged page costs only the applied entries") {
  SUBCASE("a key is out of order") { flip(30, kKey); }
  SUBCASE("a page has only zeros") {
    damage(30,
           [](auto& bytes, std::size_t at) { bytes.replace(at - at % 4096, 4096, 4096, '\0'); });
  }
  check_readable_and_dropped();
}

TEST_CASE_FIXTURE(OldLog, "old log: other damage is not excused") {
  flip(30);
  SUBCASE("in the first unapplied entry") { flip(kApplied + 1); }
  SUBCASE("in the last entry") { flip(log.size()); }
  SUBCASE("in the type of the first page") {
    damage(2, [](std::string& bytes, std::size_t at) { bytes[at - at % 4096 + 10] = 0; });
  }
  SUBCASE("in the state") {
    rot(options.path, [](std::string& bytes) {
      for (std::size_t at = 0; (at = bytes.find("slarge-1", at)) != std::string::npos;) {
        bytes[at + 7] = '2';
      }
    });
  }
  CHECK(verify().error().is_damage);
  TestLoop loop;
  CHECK(open_disk(options, loop).error().is_damage);
}

TEST_CASE_FIXTURE(OldLog, "old log: a start with an intact seal drops it, wherever it is stopped") {
  flip(2);
  const auto start = [](const DiskOptions& of) { TestReplica(of).close(); };
  CHECK(stop_at_every_step(options, start, [&](const auto& of) { check_dropped(of); }) > 4);
}

TEST_CASE("old log: a verification finds damage in each entry, and goes on") {
  for (std::uint64_t index = 10; index < 26; ++index) {  // more than two steps
    const OldLog old;
    TestReplica replica(old.options);
    replica.verify();
    old.flip(index);
    replica.verify();
    CHECK(replica.fetch(55, 55).empty());
    replica.checkpoint();
    CHECK(replica.compacted().value == OldLog::kApplied);
  }
}

TEST_CASE_FIXTURE(OldLog, "old log: a follower gets a new snapshot in place of damaged entries") {
  TestReplica leader(options);
  flip(kApplied);
  CHECK(leader.fetch_snapshot().at(0).snapshot_id.index.value == kApplied);
  CHECK(leader.fetch(1, 70).empty());
  CHECK(leader.fetch(1, 1).empty());
  CHECK(leader.fetch(kApplied + 1, 70) == unapplied());
  leader.close();
  check_dropped(options);
}

TEST_CASE_FIXTURE(OldLog, "old log: a checkpoint that meets damage still stores its entries") {
  options.log_tail_bytes = 50'000;
  TestReplica replica(options);
  SUBCASE("in compaction") {
    flip(3);
    log.push_back(large_entry(71, 5, 20'000));
  }
  SUBCASE("before the entries that it replaces") {
    flip(kApplied);
    log.resize(kApplied);
    log.push_back(large_entry(kApplied + 1, 5, 1));
  }
  replica.save(save_of({log.back()}));
  replica.checkpoint();
  CHECK(replica.compacted().value == kApplied);
  replica.close();
  check_dropped(options);
}

TEST_CASE_FIXTURE(OldLog, "old log: a running node stops at unapplied entries and damaged pages") {
  std::function<void()> harm;
  SUBCASE("an unapplied entry") {
    harm = [&] { flip(68); };
  }
  SUBCASE("a page") {
    harm = [&] { flip(30, kKey); };
  }
  const Ended ended = in_a_child([&] {
    TestReplica replica(options);
    harm();
    replica.fetch(1, 70);
  });
  CHECK(ended.code == kFatalExit);
  CHECK(contains(ended.said, "the database is damaged at log entry"));
}

TEST_CASE("a lost journal record leaves a doubt, wherever the next start is stopped") {
  for (const Durability level : {Durability::kHigh, Durability::kLow}) {
    OldLog old;
    old.options.durability = level;
    old.options.checkpoint_interval_us = 3'600'000'000;
    const raft::Entry lost = large_entry(72, 4, 9'000);
    old.log.push_back(take_entry(71, 4, {"kept"}));
    in_a_child([&] {
      TestReplica replica(old.options);
      for (const raft::Entry& entry : {old.log.back(), lost}) replica.save(save_of({entry}));
      ::_exit(0);
    });
    CHECK(old.verify().value().journal_damage == "");
    const std::string journal = in_directory(old.options.path, kJournalFile);
    flip_byte(journal, read_text(journal).find(lost.payload.view()));
    CHECK(contains(old.verify().value().journal_damage, "may have been acknowledged"));
    const auto check = [&](const DiskOptions& of) {
      TestReplica replica(of);
      CHECK(contains(replica.opened().doubt, "journal is damaged"));
      CHECK(replica.opened().restored.entries == old.unapplied());
    };
    // At durability low, a copy of the journal is in doubt anyway.
    if (level == Durability::kHigh) {
      stop_at_every_step(
          old.options, [](const auto& of) { TestReplica(of).close(); }, check);
    }
    check(old.options);
  }
}

TEST_CASE_FIXTURE(OldLog, "a check finds damage if it crashes, and nothing if it cannot finish") {
  TestReplica(options).save(save_of({large_entry(71, 4, 600'000), large_entry(72, 4, 600'000)}));
  const auto finds_damage = [&](const std::function<void()>& trouble) {
    return verify_directory(options.path, machines(), [&](auto...) { trouble(); })
        .error()
        .is_damage;
  };
  for (const int signal : {SIGSEGV, SIGBUS, SIGABRT}) CHECK(finds_damage([=] { ::raise(signal); }));
  CHECK(finds_damage([] { fatal_damage("a test"); }));
  CHECK(finds_damage([] { throw DatabaseError(MDB_CORRUPTED, "a test"); }));
  for (const int code : {ENOMEM, EMFILE, ENFILE, EAGAIN}) {
    CHECK_FALSE(finds_damage([=] { throw DatabaseError(code, "a test"); }));
  }
  CHECK_FALSE(finds_damage([] { throw std::bad_alloc(); }));
  CHECK_FALSE(finds_damage([] { ::_exit(EXIT_FAILURE); }));
  CHECK_FALSE(finds_damage([] {
    const rlimit none{};
    ::setrlimit(RLIMIT_NOFILE, &none);
  }));
  for (const int signal : {SIGKILL, SIGUSR1, SIGABRT}) {
    ::signal(SIGCHLD, SIG_IGN);  // as a careless parent leaves it
    CHECK_FALSE(finds_damage([=] {
      const pid_t check = ::getpid();
      if (::fork() == 0) ::_exit(::kill(check, signal));
      ::wait(nullptr);
    }));
  }
  CHECK(verify().ok());
}

}  // namespace ticketd::store::testing
