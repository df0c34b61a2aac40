// Records and log entries of up to the maximum size (services/limits.h).
#include <doctest/doctest.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <filesystem>
#include <new>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "base/random.h"
#include "services/limits.h"
#include "services/state_machine.h"
#include "services/state_store.h"
#include "store/files/durable.h"
#include "store/files/layout.h"
#include "tests/store/fixture.h"

namespace ticketd::store::testing {
namespace {

constexpr std::size_t kKeys = 12;

/// A service that accepts any record. The tests apply its commands themselves.
class Anything final : public services::StateMachine {
 public:
  std::uint8_t number() const override { return 200; }
  Result<std::unique_ptr<services::Command>> decode(std::string_view) const override {
    return Error{"not in these tests"};
  }
  bool accepts(std::string_view, std::string_view) const override { return true; }
};

const services::StateMachines& anything() {
  static const Anything machine;
  static const services::StateMachines all({&machine});
  return all;
}

std::string key_of(std::size_t number) {
  std::string key = "s" + std::to_string(number);
  key.resize(number == 0 ? services::kMaxKeyBytes : 4 + 40 * number, 'k');
  return key;
}

/// A command that sets the key's value, or removes the record if the value is empty.
raft::Entry put_entry(std::uint64_t index, const std::string& key, const std::string& value) {
  ByteWriter out;
  out.string(key);
  out.string(value);
  return {raft::Index(index), raft::Term(1), raft::EntryType::kCommand, raft::Payload(out.take())};
}

std::pair<std::string, std::string> record_in(const raft::Entry& entry) {
  ByteReader in(entry.payload.view());
  std::string key(in.string(services::kMaxKeyBytes));
  std::string value(in.string(services::kMaxValueBytes));
  REQUIRE(in.at_end());
  return {std::move(key), std::move(value)};
}

raft::Entry random_entry(Random& random, std::uint64_t index) {
  std::size_t size = random.below(std::size_t{2} << random.below(20));
  if (random.chance(1, 3)) {
    size = services::kMaxValueBytes;
  }
  std::string value(size, static_cast<char>('a' + index % 26));
  return put_entry(index, key_of(random.below(kKeys)), value);
}

RecordMap records_after(const raft::Entries& log, raft::Index index) {
  RecordMap records;
  for (const raft::Entry& entry : log) {
    auto [key, value] = record_in(entry);
    if (entry.index > index) {
      break;
    }
    if (value.empty()) {
      records.erase(key);
    } else {
      records[key] = std::move(value);
    }
  }
  return records;
}

/// A test replica that stores the records of the Anything service. The constructor applies the
/// entries that were not applied before the restart.
class Replica {
 public:
  explicit Replica(const DiskOptions& options)
      : replica_(options), applied_(replica_.opened().applied) {
    for (const raft::Entry& entry : replica_.opened().restored.entries) {
      apply(entry);
    }
  }

  TestReplica& operator*() { return replica_; }
  TestReplica* operator->() { return &replica_; }
  raft::Index last() const { return applied_.position.index; }

  void apply(const raft::Entry& entry) {
    const auto [key, value] = record_in(entry);
    put(key, value);
    applied_.position.index = entry.index;
    applied_.position.term = entry.term;
    replica_.disk().applied(applied_);
  }

  void put(const std::string& key, const std::string& value) {
    services::StateStore state_store(replica_.disk().state(), applied_.position);
    state_store.change(key, state_store.find(key),
                       value.empty() ? std::nullopt : std::optional(value));
    applied_.position = state_store.position();
  }

  /// Waits for a checkpoint that includes everything before this call.
  void checkpoint() {
    for (int i = 0; i < 2; ++i) {
      const std::uint64_t before = replica_.disk().counters().checkpoints;
      replica_.disk().applied(applied_);
      replica_.loop().run_until([&] { return replica_.disk().counters().checkpoints > before; });
    }
  }

 private:
  TestReplica replica_;
  AppliedState applied_;
};

/// Returns options with which an entry of 1 MiB does not fit into half of the journal.
DiskOptions with_small_journal(const std::string& path) {
  DiskOptions options = small_options(path);
  options.map_bytes = 96 << 20;
  options.machines = &anything();
  return options;
}

/// Returns options with which half of the journal has room for several entries of 1 MiB.
DiskOptions with_large_journal(const std::string& path) {
  DiskOptions options = with_small_journal(path);
  options.map_bytes = 256 << 20;
  options.checkpoint_bytes = 2 << 20;
  return options;
}

using MakeOptions = DiskOptions (*)(const std::string& path);

TEST_CASE("records of maximum size survive restarts and snapshots") {
  for (const MakeOptions make_options : {with_small_journal, with_large_journal}) {
    Random random(7);
    TemporaryDirectory directory;
    const DiskOptions options = make_options(directory.path());
    std::optional<Replica> replica(std::in_place, options);
    raft::Entries log;
    for (std::uint64_t index = 1; index <= 60; ++index) {
      log.push_back(random_entry(random, index));
      (*replica)->save(save_of({log.back()}));
      replica->apply(log.back());
      if (random.chance(1, 10)) {
        replica.reset();
        replica.emplace(options);
        REQUIRE(replica->last() == raft::Index(index));
        REQUIRE((*replica)->records() == records_after(log, raft::Index(index)));
      }
    }
    replica->checkpoint();
    const std::vector<raft::SnapshotChunk> chunks = (*replica)->fetch_snapshot(256 << 10);
    REQUIRE_FALSE(chunks.empty());

    TemporaryDirectory other;
    const DiskOptions other_options = make_options(other.path());
    std::optional<Replica> receiver(std::in_place, other_options);
    for (const raft::SnapshotChunk& chunk : chunks) {
      REQUIRE((*receiver)->stage(chunk) == chunk.offset + chunk.data.size());
    }
    REQUIRE((*receiver)->install(chunks.front().snapshot_id).ok());
    CHECK((*receiver)->records() == records_after(log, raft::Index(60)));
    receiver.reset();
    receiver.emplace(other_options);
    CHECK((*receiver)->records() == records_after(log, raft::Index(60)));
  }
}

/// Lives in shared memory, so that the parent can read it after the child has died.
struct SharedCounts {
  std::atomic<std::uint64_t> acknowledged{0};
  std::atomic<long> steps_left{0};
};

SharedCounts* shared = nullptr;

[[noreturn]] void save_and_exit(const DiskOptions& options, const raft::Entries& log) {
  constexpr int kExited = 9;
  set_durable_step_hook([](const char*) {
    if (--shared->steps_left == 0) {
      ::_exit(kExited);
    }
  });
  Replica replica(options);
  for (const raft::Entry& entry : log) {
    replica->save(save_of({entry}));
    ++shared->acknowledged;
    replica.apply(entry);
  }
  replica->close();
  ::_exit(0);
}

TEST_CASE("a crash at any step of saving entries and records of 1 MiB loses no data") {
  raft::Entries log;
  for (std::uint64_t index = 1; index <= 5; ++index) {
    const std::string value(services::kMaxValueBytes, static_cast<char>('a' + index));
    log.push_back(put_entry(index, key_of(index % 2), value));
  }
  shared = new (::mmap(nullptr, sizeof(SharedCounts), PROT_READ | PROT_WRITE,
                       MAP_SHARED | MAP_ANONYMOUS, -1, 0)) SharedCounts;
  for (const MakeOptions make_options : {with_small_journal, with_large_journal}) {
    bool died = true;
    for (long step = 1; died; ++step) {
      CAPTURE(step);
      TemporaryDirectory directory;
      const DiskOptions options = make_options(directory.path());
      shared->acknowledged = 0;
      shared->steps_left = step;
      const pid_t child = ::fork();
      if (child == 0) {
        save_and_exit(options, log);
      }
      int status = 0;
      ::waitpid(child, &status, 0);
      REQUIRE(WIFEXITED(status));
      died = WEXITSTATUS(status) != 0;
      Replica replica(options);
      const std::uint64_t acknowledged = shared->acknowledged;
      CHECK(replica.last().value >= acknowledged);
      CHECK(replica.last().value <= acknowledged + 1);
      CHECK(replica->records() == records_after(log, replica.last()));
    }
  }
  ::munmap(shared, sizeof(SharedCounts));
}

TEST_CASE("a checkpoint starts when the changed records take too much memory") {
  TemporaryDirectory directory;
  DiskOptions options = with_large_journal(directory.path());
  options.checkpoint_bytes = 1 << 30;
  options.checkpoint_interval_us = 3'600'000'000;
  Replica replica(options);
  const std::uint64_t before = replica->disk().counters().checkpoints;
  std::uint64_t index = 0;
  const auto change_much = [&] {  // changes 1 MiB of records with a small log entry
    replica->save(save_of({put_entry(++index, key_of(1), "small")}));
    replica.put("s" + std::to_string(index), std::string(1 << 20, 'x'));
    replica.apply(put_entry(index, key_of(1), "small"));
  };
  while (index < 15) {
    change_much();
  }
  CHECK(replica->disk().counters().checkpoints == before);
  change_much();
  replica->loop().run_until([&] { return replica->disk().counters().checkpoints > before; });
}

TEST_CASE("verification refuses a database with a record that no service accepts") {
  TemporaryDirectory directory;
  DiskOptions options = with_small_journal(directory.path());
  {
    Replica replica(options);
    const raft::Entry entry = put_entry(1, key_of(1), "not a ticket");
    replica->save(save_of({entry}));
    replica.apply(entry);
    replica.checkpoint();
  }
  CHECK_NOTHROW(Replica{options});
  options.machines = &machines();
  // Without the seal, opening the database reads all records.
  REQUIRE(std::filesystem::remove(directory.path() + "/" + std::string(kSealFile)));
  CHECK_THROWS(Replica{options});
}

}  // namespace
}  // namespace ticketd::store::testing
