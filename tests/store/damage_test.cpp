// Damaged, foreign and newer files are refused, and the error names the file.
#include <doctest/doctest.h>
#include <unistd.h>

#include <filesystem>
#include <set>

#include "base/random.h"
#include "services/ticket/records.h"
#include "store/files/durable.h"
#include "store/files/layout.h"
#include "store/files/member_file.h"
#include "store/journaling/journal_format.h"
#include "store/lmdb/schema.h"
#include "store/lmdb/verify.h"
#include "store/worker.h"
#include "tests/store/fixture.h"

namespace ticketd::store::testing {
namespace {

raft::Entries filled_log() {
  // Segments would find changed records before the checks that these tests are about.
  raft::Entries log = {configuration_entry(1, 1, 3, raft::kOldestLogFormat)};
  for (std::uint64_t i = 2; i <= 60; ++i) {
    std::vector<std::string> names = {""};
    for (std::uint64_t j = 0; j < 20; ++j) {
      names.push_back("a-sequence-of-some-length/" + std::to_string(i * 20 + j));
    }
    log.push_back(take_entry(i, 1, names));
  }
  return log;
}

/// A closed data directory with data in every table.
struct Filled {
  Filled() : options(small_options(directory.path())), log(filled_log()) {
    TestReplica replica(options);
    Identity identity;
    identity.node = raft::NodeId(1);
    REQUIRE(replica.disk().set_identity(identity).ok());
    for (std::size_t i = 0; i < log.size(); i += 6) {
      const auto begin = log.begin() + static_cast<long>(i);
      replica.append_and_apply(raft::Entries(begin, begin + 6));
    }
  }
  std::string file(std::string_view name) const { return in_directory(options.path, name); }
  std::string error() const {
    TestLoop loop;
    const auto disk = open_disk(options, loop);
    return disk ? "" : disk.error().message;
  }
  bool is_damage() const {
    TestLoop loop;
    const auto disk = open_disk(options, loop);
    return !disk && disk.error().is_damage;
  }

  TemporaryDirectory directory;
  DiskOptions options;
  raft::Entries log;
  const Identity admitted{raft::NodeId(1), raft::Incarnation(1), 0xaa, 0, false, false,
                          {"b:1", "c:1"}};
};

/// Changes the database of a closed directory directly.
void edit(const Filled& filled,
          const std::function<void(WriteTransaction&, const Tables&)>& change) {
  Environment environment({filled.options.path, filled.options.map_bytes});
  WriteTransaction transaction(environment);
  change(transaction, open_tables(transaction));
  transaction.commit();
}

/// Makes the whole log necessary.
void unapply(WriteTransaction& transaction, const Tables& tables) {
  MetaRecord record = read_record(transaction, tables);
  record.position = {};
  put_value(transaction, tables.meta, kRecordKey, encode_record(record));
  transaction.clear(tables.state(0));
}

}  // namespace

TEST_CASE_FIXTURE(Filled, "damage: an intact data directory can be opened") {
  CHECK(error() == "");
  TestReplica replica(options);
  CHECK(difference(replica.disk(), log) == "");
}

TEST_CASE_FIXTURE(Filled, "damage: the database is verified before the writer thread starts") {
  int writers = 0;
  const auto open = [&] {
    return LmdbDisk::open(
        **DirectoryLock::acquire(options.path, false), options, [](const auto&) {},
        [&]() -> std::unique_ptr<Executor> {
          ++writers;
          return std::make_unique<Worker>("journal");
        });
  };
  CHECK(open().ok());
  CHECK(writers == 1);
  std::filesystem::resize_file(file(kDatabaseFile), 8192);
  CHECK_FALSE(open().ok());
  CHECK(writers == 1);
}

TEST_CASE_FIXTURE(
    Filled, "damage: the error for a newer schema advises the user to start a newer ticketd") {
  edit(*this, [](WriteTransaction& transaction, const Tables& tables) {
    put_value(transaction, tables.meta, kSchemaKey, encode_schema(raft::kNewestLogFormat + 1));
  });
  CHECK(contains(error(), "schema version " + std::to_string(raft::kNewestLogFormat + 1)));
  CHECK(contains(error(), "newer ticketd"));
  CHECK_FALSE(is_damage());
}

TEST_CASE_FIXTURE(Filled,
                  "damage: a pre-release schema is refused with advice to run 'ticketd drop'") {
  edit(*this, [](WriteTransaction& transaction, const Tables& tables) {
    put_value(transaction, tables.meta, kSchemaKey, std::string("\x02\0\0\0", 4));
  });
  CHECK(contains(error(), options.path));
  CHECK(contains(error(), "schema version 2"));
  CHECK(contains(error(), "pre-release"));
  CHECK(contains(error(), "ticketd drop"));
  CHECK_FALSE(contains(error(), "damaged"));
}

TEST_CASE_FIXTURE(Filled, "damage: the error says which stored value is missing or wrong") {
  std::string expected;
  SUBCASE("a missing hard state is not mistaken for term 0") {
    edit(*this, [](WriteTransaction& transaction, const Tables& tables) {
      MDB_val key{kRecordKey.size(), const_cast<char*>(kRecordKey.data())};
      REQUIRE(mdb_del(transaction.handle(), tables.meta, &key, nullptr) == 0);
    });
    expected = "\"record\" is missing";
  }
  SUBCASE("a metadata value without its hash is reported as damage") {
    edit(*this, [](WriteTransaction& transaction, const Tables& tables) {
      transaction.put(tables.meta, kIdentityKey, "anything");
    });
    expected = "\"identity\" does not match its hash";
  }
  SUBCASE("lowering a sequence's last number is reported as damage") {
    edit(*this, [](WriteTransaction& transaction, const Tables& tables) {
      transaction.put(tables.state(0), ticket::sequence_key(""), ticket::encode_last(58));
    });
    expected = "records do not match their digest";
  }
  SUBCASE("a missing sequence is reported as damage") {
    edit(*this, [](WriteTransaction& transaction, const Tables& tables) {
      Cursor cursor(transaction, tables.state(0));
      REQUIRE(cursor.first());
      cursor.remove();
    });
    expected = "1180 sequences instead of 1181";
  }
  SUBCASE("an invalid record is reported as damage") {
    edit(*this, [](WriteTransaction& transaction, const Tables& tables) {
      transaction.put(tables.state(0), "x", ticket::encode_last(1));
    });
    expected = "record 1181 of the state, in key order";
  }
  SUBCASE("a record with an oversized value is reported as damage") {
    edit(*this, [](WriteTransaction& transaction, const Tables& tables) {
      transaction.put(tables.state(0), ticket::sequence_key(""), std::string(600, 'x'));
    });
    expected = "record 0 of the state, in key order";
  }
  SUBCASE("an extra idempotency key is reported as damage") {
    edit(*this, [](WriteTransaction& transaction, const Tables& tables) {
      transaction.put(tables.state(0), ticket::idempotency_key("k"), ticket::encode_ordinal(0));
    });
    expected = "1 idempotency keys instead of 0";
  }
  SUBCASE("an impossibly large count of idempotency keys is reported as damage") {
    edit(*this, [](WriteTransaction& transaction, const Tables& tables) {
      MetaRecord record = read_record(transaction, tables);
      record.position.counters[2] = std::uint64_t{1} << 63;
      put_value(transaction, tables.meta, kRecordKey, encode_record(record));
    });
    expected = "0 idempotency keys instead of 9223372036854775808";
  }
  SUBCASE("a negative count of idempotency keys is reported as damage") {
    edit(*this, [](WriteTransaction& transaction, const Tables& tables) {
      MetaRecord record = read_record(transaction, tables);
      record.position.counters[1] = 1;
      put_value(transaction, tables.meta, kRecordKey, encode_record(record));
    });
    expected = "counters of idempotency keys are inconsistent";
  }
  SUBCASE("a missing log entry is reported as damage") {
    edit(*this, [](WriteTransaction& transaction, const Tables& tables) {
      unapply(transaction, tables);
      Cursor cursor(transaction, tables.log(0));
      REQUIRE(cursor.seek(std::string("\0\0\0\0\0\0\0\x07\0\0", 10)));
      cursor.remove();
    });
    expected = "log entry 7 is missing";
  }
  SUBCASE("a log that lacks its last entry is reported as damaged") {
    edit(*this, [](WriteTransaction& transaction, const Tables& tables) {
      unapply(transaction, tables);
      Cursor cursor(transaction, tables.log(0));
      REQUIRE(cursor.last());
      cursor.remove();
    });
    expected = "log entry 60 is missing";
  }
  SUBCASE("a modified log entry is reported as damage") {
    edit(*this, [](WriteTransaction& transaction, const Tables& tables) {
      unapply(transaction, tables);
      Cursor cursor(transaction, tables.log(0));
      const std::string key("\0\0\0\0\0\0\0\x07\0\0", 10);
      REQUIRE(cursor.seek(key));
      std::string value(cursor.value());
      value[30] = static_cast<char>(value[30] ^ 1);
      transaction.put(tables.log(0), key, value);
    });
    expected = "log entry 7 does not match its hash";
  }
  CAPTURE(error());
  CHECK(verify_directory(options.path, machines(), nullptr).error().message == error());
  CHECK(contains(error(), file(kDatabaseFile) + " is damaged"));
  CHECK(contains(error(), expected));
  CHECK(is_damage());
}

TEST_CASE_FIXTURE(Filled, "damage: a truncated or missing file is refused") {
  std::string named;
  SUBCASE("data.mdb is refused if truncating it has removed a page that is in use") {
    named = kDatabaseFile;
    const std::uint64_t pages = std::filesystem::file_size(file(named)) / 4096;
    const std::string original = read_text(file(named));
    for (std::uint64_t page = 0; page < pages; ++page) {
      std::filesystem::resize_file(file(named), page * 4096 + 100);
      const std::string found = error();
      CAPTURE(page);
      // Expect an error only if the cut is in the first half of the file. Later pages may be
      // unused.
      if (page < pages / 2) {
        CHECK(contains(found, file(named)));
        CHECK(is_damage());
      }
      if (found.empty()) {
        TestReplica replica(options);
        CHECK(difference(replica.disk(), log) == "");
      }
      File::open(file(named), File::Mode::kCreate).value().write(0, original).ok();
    }
    std::filesystem::resize_file(file(named), 5000);
  }
  SUBCASE("an empty data.mdb is refused") {
    named = kDatabaseFile;
    std::filesystem::resize_file(file(named), 0);
  }
  SUBCASE("a directory with a journal but no data.mdb is refused") {
    named = kDatabaseFile;
    std::filesystem::remove(file(named));
    CHECK(holds_data(options.path));
  }
  SUBCASE("a truncated journal is refused") {
    named = kJournalFile;
    std::filesystem::resize_file(file(named), 100'000);
  }
  SUBCASE("a directory with a database but no journal is refused") {
    named = kJournalFile;
    std::filesystem::remove(file(named));
  }
  CAPTURE(error());
  CHECK(verify_directory(options.path, machines(), nullptr).error().message == error());
  CHECK(contains(error(), file(named)));
  CHECK(is_damage());
}

TEST_CASE_FIXTURE(Filled, "each start begins a new journal epoch") {
  const auto epoch = [this] {
    Environment environment({options.path, options.map_bytes});
    WriteTransaction transaction(environment);
    return read_record(transaction, open_tables(transaction)).journal.epoch;
  };
  const std::uint64_t before = epoch();
  CHECK(error() == "");
  CHECK(epoch() == before + 1);
}

TEST_CASE_FIXTURE(Filled, "damage: the journal of a different directory is refused") {
  Filled other;
  std::filesystem::copy_file(other.file(kJournalFile), file(kJournalFile),
                             std::filesystem::copy_options::overwrite_existing);
  CHECK(contains(error(), "belongs to another directory"));
}

TEST_CASE_FIXTURE(Filled, "damage: an outdated copy of data.mdb is refused") {
  const std::string old = read_text(file(kDatabaseFile));
  {
    TestReplica replica(options);
    replica.append_and_apply({take_entry(61, 1, {"x"})});
  }
  REQUIRE(File::open(file(kDatabaseFile), File::Mode::kCreate).value().write(0, old).ok());
  CHECK(contains(error(), "older than its journal"));
  CHECK(is_damage());
}

TEST_CASE_FIXTURE(Filled,
                  "damage: the error for a database larger than --db-size names that option") {
  options.map_bytes = 1 << 20;
  {
    Filled large;
    large.options.map_bytes = 16 << 20;
    TestReplica replica(large.options);
    std::vector<std::string> names;
    while (names.size() < 4000) {
      names.push_back(std::to_string(names.size()) + std::string(240, 'x'));
    }
    replica.append_and_apply({take_entry(61, 1, names)});
    replica.close();
    large.options.map_bytes = 1 << 20;
    CHECK(contains(large.error(), "--db-size"));
    large.options.map_bytes = 16 << 20;
    CHECK(large.error() == "");
  }
}

TEST_CASE_FIXTURE(Filled, "damage: any changed byte of data.mdb is either detected or harmless") {
  const std::string name = file(kDatabaseFile);
  const std::string original = read_text(name);
  Random random(7);
  int found = 0;
  int harmless = 0;
  std::set<std::string> messages;
  for (int i = 0; i < 400; ++i) {
    const std::uint64_t at = random.below(original.size());
    flip_byte(name, at);
    const std::string message = error();
    CAPTURE(at);
    CAPTURE(message);
    if (message.empty()) {
      ++harmless;
      TestReplica replica(options);
      CHECK(difference(replica.disk(), log) == "");
      found += replica.compacted().value > 0;
    } else {
      ++found;
      CHECK(contains(message, options.path));
    }
    REQUIRE(File::open(name, File::Mode::kCreate).value().write(0, original).ok());
    // If opening succeeded, it has modified the database, so replace the whole file.
    if (message.empty()) {
      std::filesystem::remove(name);
      REQUIRE(File::open(name, File::Mode::kCreate).value().write(0, original).ok());
    }
  }
  MESSAGE("found " << found << ", harmless " << harmless);
  CHECK(found > 50);
}

TEST_CASE_FIXTURE(Filled, "damage: a value that shrank within its transaction is not damage") {
  edit(*this, [](WriteTransaction& transaction, const Tables& tables) {
    transaction.put(tables.state(1), "key", std::string(20'000, 'x'));
    transaction.put(tables.state(1), "key", std::string(5'000, 'x'));
    REQUIRE(transaction.stat(tables.state(1)).ms_overflow_pages == 5);
  });
  CHECK(error() == "");
}

TEST_CASE_FIXTURE(Filled, "damage: an interrupted repair is repeated, and keeps the old files") {
  std::string_view kept = kJournalFile;
  SUBCASE("the database is damaged") { std::filesystem::resize_file(file(kDatabaseFile), 8192); }
  SUBCASE("the database is missing") { std::filesystem::remove(file(kDatabaseFile)); }
  SUBCASE("the journal is missing") {
    std::filesystem::remove(file(kJournalFile));
    kept = kDatabaseFile;
  }
  const auto repair = [&](const DiskOptions& of) {
    return LmdbDisk::begin_repair(**DirectoryLock::acquire(of.path, false), of, admitted).ok();
  };
  static int steps_left = 0;
  for (int steps = 1, code = 1; code != 0; ++steps) {
    CAPTURE(steps);
    const TemporaryDirectory copy;
    std::filesystem::copy(options.path, copy.path());
    const DiskOptions copied = small_options(copy.path());
    steps_left = steps;
    code = in_a_child([&] {
             set_durable_step_hook([](const char*) { --steps_left == 0 ? ::_exit(1) : void(); });
             repair(copied);
           }).code;
    if (TestLoop loop; code != 0) {
      const auto disk = open_disk(copied, loop);
      REQUIRE((!disk && disk.error().is_damage && repair(copied)));
    }
    const Opened opened = TestReplica(copied).opened();
    CHECK((opened.must_rejoin && opened.identity == admitted));
    CHECK(opened.restored.last_index == raft::Index(0));
    CHECK((read_text(in_directory(copy.path() + "/damaged", kept)) == read_text(file(kept))));
    REQUIRE(MemberFile().write(copy.path()).ok());
    CHECK(destroy(**DirectoryLock::acquire(copy.path(), false)).ok());
    CHECK_FALSE(exists(copy.path()));
  }
}

TEST_CASE_FIXTURE(Filled, "damage: starting over clears a doubt and an exclusion") {
  REQUIRE(TestReplica(options).disk().set_identity(admitted).ok());
  REQUIRE(TestReplica(options).disk().set_exclusion("ahead").ok());
  REQUIRE(TestReplica(options).disk().set_doubt("old").ok());
  for (int start = 0; start < 2; ++start) {
    const Opened opened = TestReplica(options).opened();
    CHECK((opened.must_rejoin && opened.doubt == "old" && opened.exclusion == "ahead"));
  }
  REQUIRE(TestReplica(options).disk().start_over(admitted).ok());
  const Opened opened = TestReplica(options).opened();
  CHECK((!opened.must_rejoin && opened.doubt.empty() && opened.exclusion.empty()));
}

TEST_CASE_FIXTURE(Filled, "damage: a changed or truncated member file is ignored") {
  const std::string path = file(kMemberFile);
  const MemberFile member{admitted, 1'700'000'000, 5, {7, 8}};
  REQUIRE(member.write(directory.path()).ok());
  for (std::uint64_t at = 0, size = std::filesystem::file_size(path); at < size; ++at) {
    CHECK(MemberFile::read(directory.path()) == member);
    flip_byte(path, at);
    CHECK_FALSE(MemberFile::read(directory.path()));
    flip_byte(path, at);
    std::filesystem::resize_file(path, at);
    CHECK_FALSE(MemberFile::read(directory.path()));
    REQUIRE(member.write(directory.path()).ok());
  }
}

}  // namespace ticketd::store::testing
