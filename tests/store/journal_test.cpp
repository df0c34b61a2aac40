// The journal on a simulated file that loses unsynced data.
#include "store/journaling/journal.h"

#include <doctest/doctest.h>
#include <rapidcheck.h>

#include <stdexcept>

#include "base/random.h"
#include "store/files/durable.h"
#include "tests/store/fixture.h"
#include "tests/store/memory_file.h"

namespace ticketd::store::testing {
namespace {

const JournalShape kShape{0x1234, 64 << 10};

struct Fatal : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// Makes fatal() throw for the lifetime of this object.
class FatalThrows {
 public:
  FatalThrows() {
    set_fatal_handler([](const std::string& message) { throw Fatal(message); });
  }
  ~FatalThrows() { set_fatal_handler(nullptr); }
};

raft::Save small_save(std::uint64_t index, std::size_t bytes = 100) {
  raft::Save save = save_of({{raft::Index(index), raft::Term(1), raft::EntryType::kCommand,
                              raft::Payload(std::string(bytes, static_cast<char>(index)))}});
  save.hard_state->commit_index = raft::Index(index - 1);
  return save;
}

bool same(const raft::Save& a, const raft::Save& b) {
  return a.hard_state == b.hard_state && a.entries == b.entries;
}

void write(Journal& journal, const raft::Save& save) {
  Journal::Placed placed = journal.place(save, 1);
  journal.write(placed);
  journal.flush();
  journal.flushed(journal.last_sequence());
  journal.reuse(std::move(placed.record));
}

Result<Replayed> replay(const MemoryFile& file, std::uint64_t epoch, std::uint64_t sequence,
                        Ending ending = Ending::kProcess) {
  const Result<JournalShape> shape = read_journal_shape(file);
  REQUIRE(shape.ok());
  return replay_journal(file, *shape, {epoch, sequence, 1}, ending);
}

struct Fixture {
  Fixture() {
    REQUIRE(create_journal(file, kShape).ok());
    journal.emplace(file, kShape, 1, 1);
  }
  MemoryFile file;
  std::optional<Journal> journal;
};

}  // namespace

TEST_CASE_FIXTURE(Fixture,
                  "journal: a save takes one write and one flush, and never grows the file") {
  const std::uint64_t writes = file.writes();
  const std::uint64_t syncs = file.syncs();
  const std::uint64_t growths = file.growths();
  for (std::uint64_t i = 1; i <= 10; ++i) {
    write(*journal, small_save(i));
  }
  CHECK(file.writes() == writes + 10);
  CHECK(file.syncs() == syncs + 10);
  CHECK(file.growths() == growths);
  CHECK(journal->bytes_in_half() == 10 * kBlockBytes);
}

TEST_CASE_FIXTURE(Fixture, "journal: replay returns the saves after a checkpoint, in order") {
  for (std::uint64_t i = 1; i <= 5; ++i) {
    write(*journal, small_save(i, i * 2000));
  }
  const Result<Replayed> all = replay(file, 1, 0);
  REQUIRE(all.ok());
  REQUIRE(all->saves.size() == 5);
  CHECK(all->last_sequence == 5);
  for (std::uint64_t i = 1; i <= 5; ++i) {
    CHECK(same(all->saves[i - 1], small_save(i, i * 2000)));
  }
  CHECK(replay(file, 1, 3)->saves.size() == 2);
  CHECK(replay(file, 1, 5)->saves.empty());
  CHECK(replay(file, 2, 5)->saves.empty());
}

TEST_CASE("journal: replay reads records of any size, even if they fill half the journal exactly") {
  const JournalShape shape{0x1234, 1 << 20};
  MemoryFile file;
  REQUIRE(create_journal(file, shape).ok());
  Journal journal(file, shape, 1, 1);
  // The smallest record is one block, and the largest exceeds the replay's read size. The last
  // record leaves only the block for its receipt.
  std::vector<raft::Save> saves;
  for (const std::size_t bytes : {100U, 250'000U, 9'000U, 300'000U, 20'000U}) {
    saves.push_back(small_save(saves.size() + 1, bytes));
    write(journal, saves.back());
  }
  std::size_t rest = shape.half_bytes - journal.bytes_in_half();
  while (!journal.fits(small_save(6, rest))) {
    --rest;
  }
  saves.push_back(small_save(6, rest));
  write(journal, saves.back());
  REQUIRE(journal.bytes_in_half() == shape.half_bytes - kBlockBytes);

  const Result<Replayed> all = replay(file, 1, 0);
  REQUIRE(all.ok());
  REQUIRE(all->saves.size() == saves.size());
  for (std::size_t i = 0; i < saves.size(); ++i) {
    CHECK(same(all->saves[i], saves[i]));
  }
  // If a record's length field is damaged, replay still finds the records that follow it.
  for (const char claim : {'\x01', '\x7f', '\xff'}) {
    file.bytes().replace(shape.half_start(0) + kBlockBytes + 40, 8, 8, claim);
    CHECK_FALSE(replay(file, 1, 0).ok());
    CHECK(replay(file, 1, 2)->saves.size() == saves.size() - 2);
  }
}

TEST_CASE_FIXTURE(Fixture, "journal: the two halves are used alternately") {
  std::uint64_t index = 0;
  std::uint64_t stored = 0;
  for (int round = 0; round < 7; ++round) {
    while (journal->fits(small_save(index + 1))) {
      write(*journal, small_save(++index));
    }
    CHECK(replay(file, 1, stored)->last_sequence == index);
    REQUIRE(journal->can_turn());
    journal->turn();
    CHECK_FALSE(journal->can_turn());
    write(*journal, small_save(++index));
    write(*journal, small_save(++index));
    CHECK(replay(file, 1, stored)->saves.size() == index - stored);
    stored = index - 2;
    journal->give_back();
    CHECK(replay(file, 1, stored)->saves.size() == 2);
  }
}

TEST_CASE("journal: a record of one sector is never torn, so any flipped bit in it is damage") {
  constexpr std::size_t kFramingBytes = 119;
  for (const std::size_t bytes : {kFramingBytes + 1, std::size_t{496}, std::size_t{497}}) {
    Fixture only;
    write(*only.journal, small_save(1, bytes - kFramingBytes));
    CHECK(replay(only.file, 1, 0)->last_sequence == 1);
    for (std::size_t at = 0; at < bytes; ++at) {
      only.file.bytes()[kBlockBytes + at] ^= 1;
      REQUIRE((replay(only.file, 1, 0)->end == JournalEnd::kLost) == (bytes <= 496));
      only.file.bytes()[kBlockBytes + at] ^= 1;
    }
  }
}

TEST_CASE_FIXTURE(Fixture, "journal: a receipt reveals any damage to the last record") {
  std::size_t bytes = kShape.half_bytes;
  while (!journal->can_hold(small_save(2, bytes))) --bytes;
  write(*journal, small_save(1));
  journal->turn();
  REQUIRE(journal->fits(small_save(2, bytes)));
  Journal::Placed last = journal->place(small_save(2, bytes), 1);
  journal->write(last);
  journal->confirm(last);
  CHECK(replay(file, 1, 0)->end == JournalEnd::kNothing);
  std::string& disk = file.bytes();
  SUBCASE("a bit in the header") { disk[last.offset + 24] ^= 2; }
  SUBCASE("a bit in the payload") { disk[last.offset + bytes] ^= 1; }
  SUBCASE("a block of zeros") { disk.replace(last.offset, kBlockBytes, kBlockBytes, '\0'); }
  SUBCASE("an outdated block") { disk.replace(last.offset, 512, disk.substr(kBlockBytes, 512)); }
  CHECK(replay(file, 1, 1)->end == JournalEnd::kLost);
  CHECK(replay(file, 1, 1)->last_sequence == 1);
  CHECK(replay(file, 1, 1, Ending::kPower)->end != JournalEnd::kLost);
  CHECK(replay(file, 1, 2)->end == JournalEnd::kNothing);  // it is in the database
  CHECK(replay(file, 2, 1)->end == JournalEnd::kNothing);  // an earlier start has dropped it
  CHECK(replay_journal(file, {99, kShape.half_bytes}, {1, 0, 1}, Ending::kProcess)->end !=
        JournalEnd::kLost);  // a client cannot forge a receipt
}

TEST_CASE("journal: a write that stops at any byte is unfinished, and not damage") {
  for (const std::size_t bytes : {100U, 9'000U}) {
    Fixture cut;
    Journal::Placed first = cut.journal->place(small_save(1), 1);
    cut.journal->write(first);
    cut.journal->confirm(first);
    Journal::Placed last = cut.journal->place(small_save(2, bytes), 1);
    seal_record(last.record, kShape.id);
    for (std::size_t end = kRecordHeaderBytes; end < last.record.size(); end += 1 + end / 50) {
      cut.file.bytes().replace(last.offset, end, last.record, 0, end);
      const Replayed found = replay(cut.file, 1, 0).value();
      const bool is_whole = found.saves.size() == 2;
      CHECK(found.end == (is_whole ? JournalEnd::kNothing : JournalEnd::kUnfinished));
    }
  }
}

TEST_CASE_FIXTURE(Fixture, "journal: a corrupt record before a valid one is reported as damage") {
  for (std::uint64_t i = 1; i <= 4; ++i) {
    write(*journal, small_save(i));
  }
  const std::uint64_t at = kShape.half_start(0) + kBlockBytes;
  SUBCASE("a flipped bit in a record's payload is detected") { file.bytes()[at + 70] ^= 1; }
  SUBCASE("a flipped bit in a record's header is detected") { file.bytes()[at + 1] ^= 1; }
  SUBCASE("a flipped bit in a record's length is detected") { file.bytes()[at + 42] ^= 1; }
  const Result<Replayed> replayed = replay(file, 1, 0);
  REQUIRE_FALSE(replayed.ok());
  CHECK(replayed.error().message.find("memory/journal") != std::string::npos);
  CHECK(replayed.error().message.find("byte " + std::to_string(at)) != std::string::npos);
  // The damage does not matter if the damaged record is already in the database.
  CHECK(replay(file, 1, 2).ok());
}

TEST_CASE_FIXTURE(
    Fixture,
    "journal: a corrupt last record of one half is reported if the other half has newer ones") {
  std::uint64_t index = 0;
  while (journal->fits(small_save(index + 1))) {
    write(*journal, small_save(++index));
  }
  journal->turn();
  write(*journal, small_save(index + 1));
  const std::uint64_t at = kShape.half_start(0) + (index - 1) * kBlockBytes;
  file.bytes()[at + 70] ^= 1;
  const Result<Replayed> replayed = replay(file, 1, 0);
  REQUIRE_FALSE(replayed.ok());
  CHECK(replayed.error().message.find("byte " + std::to_string(at)) != std::string::npos);
}

TEST_CASE_FIXTURE(Fixture, "journal: records of an earlier epoch are ignored") {
  for (std::uint64_t i = 1; i <= 8; ++i) {
    write(*journal, small_save(i));
  }
  // Simulate a restart that finds 5 records in the database, and drops the rest as a torn tail. The
  // new epoch continues with record 6.
  Journal second(file, kShape, 2, 6);
  write(second, small_save(6));
  const Result<Replayed> replayed = replay(file, 2, 5);
  REQUIRE(replayed.ok());
  CHECK(replayed->saves.size() == 1);
}

TEST_CASE_FIXTURE(Fixture,
                  "journal: a database that is older than the journal is reported as damage") {
  Journal::Placed placed = journal->place(small_save(1), 5);
  journal->write(placed);
  const Result<Replayed> replayed = replay_journal(file, kShape, {1, 0, 4}, Ending::kProcess);
  REQUIRE_FALSE(replayed.ok());
  CHECK(replayed.error().message.find("older than its journal") != std::string::npos);
}

TEST_CASE_FIXTURE(Fixture, "journal: replay ignores a forged record in the payload of an entry") {
  // The payload of a torn record contains a forged record at a block boundary. The forged record is
  // complete, but hashed with a different journal id.
  RecordHeader header;
  header.epoch = 1;
  header.sequence = 3;
  std::string forged = encode_record(header, small_save(3));
  seal_record(forged, kShape.id + 1);
  write(*journal, small_save(1));
  raft::Save save = small_save(2);
  Journal::Placed placed = journal->place(save, 1);
  const std::size_t in_payload = kBlockBytes - 56 - 34 - 16 - 13;
  save.entries[0].payload = raft::Payload(std::string(in_payload, 'x') + forged);
  Journal again(file, kShape, 1, 2);
  again.place(small_save(2), 1);
  placed = Journal(file, kShape, 1, 2).place(save, 1);
  placed.offset = kShape.half_start(0) + kBlockBytes;
  seal_record(placed.record, kShape.id);
  REQUIRE(std::string_view(placed.record).substr(kBlockBytes, 8) ==
          std::string_view(forged).substr(0, 8));
  placed.record[0] = 0;  // simulate a torn write
  REQUIRE(file.write(placed.offset, placed.record).ok());
  const Result<Replayed> replayed = replay(file, 1, 0);
  REQUIRE(replayed.ok());
  CHECK(replayed->last_sequence == 1);
}

TEST_CASE_FIXTURE(Fixture, "journal: a failed write or flush is fatal") {
  FatalThrows fatal_throws;
  SUBCASE("a write that fails with EIO is fatal") { file.fail_next_write("EIO"); }
  SUBCASE("a write that fails with ENOSPC is fatal") { file.fail_next_write("ENOSPC"); }
  SUBCASE("a flush that fails with EIO is fatal") { file.fail_next_sync("EIO"); }
  CHECK_THROWS_AS(write(*journal, small_save(1)), Fatal);
}

TEST_CASE("journal: failing to create the file is an error, but not fatal") {
  MemoryFile file;
  SUBCASE("creating a journal fails if the disk is full") { file.fail_next_write("ENOSPC"); }
  SUBCASE("creating a journal fails if the flush fails") { file.fail_next_sync("EIO"); }
  CHECK_FALSE(create_journal(file, kShape).ok());
}

TEST_CASE("journal: a file with a wrong header or size is reported as damaged") {
  MemoryFile file;
  REQUIRE(create_journal(file, kShape).ok());
  SUBCASE("a journal with a wrong magic number is refused") { file.bytes()[0] ^= 1; }
  SUBCASE("a journal whose header states a wrong size is refused") { file.bytes()[25] ^= 1; }
  SUBCASE("a truncated journal file is refused") {
    file.bytes().resize(file.bytes().size() - 4096);
  }
  const Result<JournalShape> shape = read_journal_shape(file);
  REQUIRE_FALSE(shape.ok());
  CHECK(shape.error().message.find("memory/journal is damaged") != std::string::npos);
}

TEST_CASE("journal: a power cut during a write loses no acknowledged save") {
  const bool passed = rc::check("lost and torn sectors", [](std::uint64_t seed) {
    Random random(seed);
    MemoryFile file;
    RC_ASSERT(create_journal(file, kShape).ok());
    Journal journal(file, kShape, 1, 1);
    std::vector<raft::Save> acknowledged;
    std::uint64_t stored = 0;
    std::uint64_t turned_at = 0;
    const std::uint64_t count = random.below(60);
    for (std::uint64_t i = 1; i <= count; ++i) {
      const raft::Save save = small_save(i, random.below(12'000));
      if (!journal.fits(save)) {
        if (!journal.can_turn()) {
          journal.give_back();
          stored = turned_at;
        }
        journal.turn();
        turned_at = i - 1;
      }
      write(journal, save);
      acknowledged.push_back(save);
    }
    // The power cut interrupts one more write.
    const raft::Save last = small_save(count + 1, random.below(12'000));
    if (journal.fits(last)) {
      Journal::Placed placed = journal.place(last, 1);
      seal_record(placed.record, kShape.id);
      RC_ASSERT(file.write(placed.offset, placed.record).ok());
    }
    file.crash(random);
    const Result<Replayed> replayed =
        replay_journal(file, kShape, {1, stored, 1}, Ending::kProcess);
    RC_ASSERT(replayed.ok());
    RC_ASSERT(replayed->end != JournalEnd::kLost);
    RC_ASSERT(replayed->last_sequence >= count);
    RC_ASSERT(replayed->last_sequence <= count + 1);
    for (std::size_t i = 0; i < replayed->saves.size(); ++i) {
      const std::size_t number = static_cast<std::size_t>(stored) + i;
      RC_ASSERT(
          same(replayed->saves[i], number < acknowledged.size() ? acknowledged[number] : last));
    }
  });
  CHECK(passed);
}

TEST_CASE_FIXTURE(
    Fixture,
    "journal: a missing record is damage, unless it was unflushed and lost in a power cut") {
  write(*journal, small_save(1));
  std::uint64_t third = 0;
  for (std::uint64_t i = 2; i <= 4; ++i) {
    Journal::Placed placed = journal->place(small_save(i), 1);
    third = i == 3 ? placed.offset : third;
    journal->write(placed);
  }
  SUBCASE("after a power cut, a missing record is tolerated if it was never flushed") {
    REQUIRE(file.write(third, std::string(kBlockBytes, '\0')).ok());
    CHECK_FALSE(replay(file, 1, 0, Ending::kProcess).ok());
    const Result<Replayed> replayed = replay(file, 1, 0, Ending::kPower);
    REQUIRE(replayed.ok());
    CHECK(replayed->last_sequence == 2);
  }
  SUBCASE("a missing record is an error if a later record proves that it was flushed") {
    write(*journal, small_save(5));
    write(*journal, small_save(6));
    REQUIRE(file.write(third, std::string(kBlockBytes, '\0')).ok());
    CHECK_FALSE(replay(file, 1, 0, Ending::kProcess).ok());
    CHECK_FALSE(replay(file, 1, 0, Ending::kPower).ok());
  }
}

TEST_CASE("journal: a power cut loses no save that was flushed") {
  const bool passed = rc::check("lost and torn sectors of many records", [](std::uint64_t seed) {
    Random random(seed);
    MemoryFile file;
    RC_ASSERT(create_journal(file, kShape).ok());
    Journal journal(file, kShape, 1, 1);
    std::vector<raft::Save> saves;
    std::uint64_t flushed = 0;
    for (std::uint64_t i = 1; i <= 60; ++i) {
      const raft::Save save = small_save(i, random.below(6'000));
      if (!journal.fits(save)) break;
      if (random.chance(1, 4)) {
        write(journal, save);
        flushed = i;
      } else {
        Journal::Placed placed = journal.place(save, 1);
        journal.write(placed);
      }
      saves.push_back(save);
    }
    file.crash(random);
    const Result<Replayed> replayed = replay_journal(file, kShape, {1, 0, 1}, Ending::kPower);
    RC_ASSERT(replayed.ok());
    RC_ASSERT(replayed->last_sequence >= flushed);
    RC_ASSERT(replayed->last_sequence <= saves.size());
    for (std::size_t i = 0; i < replayed->saves.size(); ++i) {
      RC_ASSERT(same(replayed->saves[i], saves[i]));
    }
  });
  CHECK(passed);
}

}  // namespace ticketd::store::testing
