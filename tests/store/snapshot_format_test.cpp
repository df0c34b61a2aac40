// Invalid snapshot files are refused.
#include "store/snapshot/snapshot_format.h"

#include <doctest/doctest.h>

#include <string>

#include "services/ticket/records.h"
#include "store/snapshot/backup_format.h"
#include "tests/store/fixture.h"
#include "tests/store/memory_file.h"

namespace ticketd::store::testing {

TEST_CASE(
    "a snapshot with a different format version is refused, and the error names the version") {
  const auto error_of = [](std::uint8_t version) {
    MemoryFile file;
    SnapshotWriter writer(file, {});
    REQUIRE(writer.finish().ok());
    REQUIRE(SnapshotReader::open(file, machines()).ok());
    file.bytes()[8] = static_cast<char>(version);
    return SnapshotReader::open(file, machines()).error().message;
  };
  CHECK(error_of(2).find("format version 2, which was only used by a pre-release") !=
        std::string::npos);
  CHECK(error_of(5).find("format version 5, which is too new for this ticketd") !=
        std::string::npos);
  CHECK(error_of(0).find("no valid header") != std::string::npos);
}

TEST_CASE("a snapshot with a newer log format is refused with the advice to upgrade") {
  SnapshotHeader header;
  raft::Member member;
  member.addresses.peer = "one:9000";
  header.state.configuration.configuration =
      raft::Configuration({member}, raft::kNewestLogFormat + 1);
  MemoryFile file;
  REQUIRE(SnapshotWriter(file, header).finish().ok());
  const std::string error = SnapshotReader::open(file, machines()).error().message;
  CHECK(error.starts_with("cannot read the snapshot " + file.name() + ": this cluster uses"));
  CHECK(error.ends_with("start the newer ticketd that the other members run"));
}

TEST_CASE("a snapshot of version 3 has no mark, so its last entry counts as a change") {
  MemoryFile file;
  file.bytes() = read_text(TICKETD_SOURCE_DIR "/tests/process/backups/format-1");
  const Result<BackupFile> backup = BackupFile::open(file);
  REQUIRE(backup.ok());
  const Result<SnapshotReader> reader = SnapshotReader::open(*backup, machines());
  REQUIRE(reader.ok());
  const services::Position& position = reader->header().state.position;
  CHECK(position.index.value > 0);
  CHECK(position.mark() == services::LogPosition{position.index, position.term});
}

TEST_CASE("a snapshot is refused if its records do not match the header") {
  const auto error_of = [](const services::Position& position) {
    MemoryFile file;
    SnapshotHeader header;
    header.state.position = position;
    SnapshotWriter writer(file, header);
    REQUIRE(writer.add(ticket::sequence_key("a"), ticket::encode_last(1)).ok());
    REQUIRE(writer.finish().ok());
    Result<SnapshotReader> reader = SnapshotReader::open(file, machines());
    if (!reader) {
      return reader.error().message;
    }
    REQUIRE(reader->next().ok());
    const auto end = reader->next();
    return end ? "" : end.error().message;
  };
  services::Position position;
  position.counters[0] = 1;
  position.digest = services::record_hash(ticket::sequence_key("a"), ticket::encode_last(1));
  position.counters[1] = 5;
  position.counters[2] = 5;
  CHECK(error_of(position) == "");
  position.counters[2] = 6;
  CHECK(error_of(position).find("0 idempotency keys instead of 1") != std::string::npos);
  position.counters[2] = 4;
  CHECK(error_of(position).find("counters of idempotency keys are inconsistent") !=
        std::string::npos);
  position.counters[2] = 5;
  position.digest += 1;
  CHECK(error_of(position).find("do not match their digest") != std::string::npos);
  position.digest -= 1;
  position.counters[3] = 1'000;
  CHECK(error_of(position).find("do not match their digest") != std::string::npos);
  position.digest += ticket::beginning_hash(1'000);
  CHECK(error_of(position) == "");
}

TEST_CASE("a snapshot with an invalid record is refused") {
  MemoryFile file;
  SnapshotWriter writer(file, {});
  REQUIRE(writer.add("x", "whatever").ok());
  REQUIRE(writer.finish().ok());
  const auto records = SnapshotReader::open(file, machines())->next();
  REQUIRE_FALSE(records.ok());
  CHECK(records.error().message.find("a malformed record") != std::string::npos);
}

}  // namespace ticketd::store::testing
