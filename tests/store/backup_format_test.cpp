// Reads complete backups, and refuses damaged and foreign files.
#include "store/snapshot/backup_format.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "base/random.h"
#include "services/limits.h"
#include "services/ticket/records.h"
#include "store/snapshot/snapshot_format.h"
#include "tests/store/fixture.h"
#include "tests/store/memory_file.h"

namespace ticketd::store::testing {
namespace {

const BackupPreface kPreface{0xaa, 1'700'000'000, "1.2.0"};

struct Backup {
  MemoryFile file;
  /// Offsets of the preface and of the snapshot's blocks.
  std::vector<std::uint64_t> parts{0};
};

/// Writes a backup whose snapshot has several blocks.
void write(Backup& backup) {
  MemoryFile snapshot;
  SnapshotHeader header;
  services::Census census;
  std::vector<services::Record> records;
  for (int i = 10'000; i < 20'000; ++i) {
    records.push_back(
        {ticket::sequence_key("sequence-" + std::to_string(i)), ticket::encode_last(7)});
    census.add(records.back().key, records.back().value);
  }
  header.state.position.digest = census.digest();
  header.state.position.counters[0] = records.size();
  SnapshotWriter writer(snapshot, header);
  const std::string preface = encode(kPreface);
  std::uint64_t written = 0;
  for (const services::Record& record : records) {
    REQUIRE(writer.add(record.key, record.value).ok());
    if (writer.bytes() != written) {
      written = writer.bytes();
      backup.parts.push_back(preface.size() + written);
    }
  }
  REQUIRE(writer.finish().ok());
  backup.file.bytes() = preface + snapshot.bytes();
}

/// Returns the first error, or an empty string if the backup is intact.
std::string first_error(const MemoryFile& file) {
  const Result<BackupFile> backup = BackupFile::open(file);
  if (!backup) return backup.error().message;
  Result<SnapshotReader> snapshot = SnapshotReader::open(*backup, machines());
  if (!snapshot) return snapshot.error().message;
  while (true) {
    const Result<Records> records = snapshot->next();
    if (!records) return records.error().message;
    if (records->empty()) return "";
  }
}

}  // namespace

TEST_CASE("a backup and its preface can be read back") {
  Backup backup;
  write(backup);
  const Result<BackupFile> opened = BackupFile::open(backup.file);
  REQUIRE(opened.ok());
  CHECK(opened->preface() == kPreface);
  CHECK(first_error(backup.file) == "");
}

TEST_CASE("a backup is refused if it was truncated or extended, or if any bit has changed" *
          doctest::test_suite("slow")) {
  Backup intact;
  write(intact);
  REQUIRE(intact.parts.size() > 3);
  const std::string& bytes = intact.file.bytes();
  std::vector<std::uint64_t> offsets = intact.parts;
  offsets.push_back(bytes.size() - 48);  // the offset of the trailer
  Random random(7);
  for (int i = 0; i < 200; ++i) offsets.push_back(random.below(bytes.size()));
  for (const std::uint64_t part : std::vector(offsets)) {
    for (const unsigned step : {1U, 8U, 16U}) {
      offsets.push_back(std::min(part + step, bytes.size() - 1));
    }
  }
  for (const std::uint64_t offset : offsets) {
    CAPTURE(offset);
    MemoryFile file;
    file.bytes() = bytes.substr(0, offset);
    CHECK(first_error(file) != "");
    file.bytes() = bytes;
    file.bytes()[offset] = static_cast<char>(file.bytes()[offset] ^ (1 << random.below(8)));
    CHECK(first_error(file) != "");
  }
  MemoryFile longer;
  longer.bytes() = bytes + "x";
  CHECK(first_error(longer) != "");
}

TEST_CASE("the error for an unreadable backup says what to do") {
  const auto error_of = [](std::string bytes) {
    MemoryFile file;
    file.bytes() = std::move(bytes);
    return BackupFile::open(file).error().message;
  };
  std::string newer = encode(kPreface);
  newer[8] = 2;
  CHECK(error_of(newer).contains(
      "has format 2, but this ticketd only reads formats up to 1: use the newer ticketd"));
  for (const std::string& other : {std::string(), std::string("tk"), std::string(100, 'x')}) {
    CHECK(error_of(other).contains("is not a ticketd backup"));
  }
  CHECK(error_of(encode(kPreface).substr(0, 30)).contains("Use another backup"));
}

}  // namespace ticketd::store::testing
