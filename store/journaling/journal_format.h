// The format of the journal file. docs/internals/formats.md describes it in detail.
//
//   block 0          file header with the owner and the size of a half
//   half 0, half 1   records, each starting on a block of its own
//
// Records begin and end on block boundaries. So a torn write never damages an acknowledged record.
//
// A receipt proves that a record was written completely, which tells damage from an unfinished
// write. It ends the first sector of a block. Releases before 1.1.0 ignore it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/result.h"
#include "raft/storage.h"

namespace ticketd::store {

inline constexpr std::uint64_t kBlockBytes = 4096;
inline constexpr std::uint32_t kJournalVersion = 1;

constexpr std::uint64_t round_up_to_block(std::uint64_t bytes) {
  return (bytes + kBlockBytes - 1) / kBlockBytes * kBlockBytes;
}

struct JournalShape {
  /// Random id that is also stored in LMDB, to detect a journal from a different directory. Seeds
  /// every checksum, so that data from a client can never look like a record.
  std::uint64_t id = 0;
  /// A multiple of kBlockBytes.
  std::uint64_t half_bytes = 0;

  std::uint64_t file_bytes() const { return kBlockBytes + 2 * half_bytes; }
  std::uint64_t half_start(unsigned half) const { return kBlockBytes + half * half_bytes; }
  bool operator==(const JournalShape&) const = default;
};

/// Encodes the file header, which is one block long.
std::string encode_journal_header(const JournalShape& shape);
/// Returns true if the file starts like a journal of any version.
bool begins_as_journal(std::string_view bytes);
/// Fails if the header is invalid.
Result<JournalShape> decode_journal_header(std::string_view block);

struct RecordHeader {
  /// Number of records right before this one that may not have been flushed when it was written. A
  /// power cut may lose them even if this record survives.
  std::uint32_t unflushed = 0;
  /// Number of times that the directory was opened. Distinguishes old records from new ones.
  std::uint64_t epoch = 0;
  /// The record's sequence number. Numbers are consecutive, and continue across epochs.
  std::uint64_t sequence = 0;
  /// Number of checkpoints in LMDB when the record was written. If LMDB has fewer checkpoints at
  /// replay, the database is older than the journal.
  std::uint64_t checkpoint = 0;
  std::uint64_t payload_bytes = 0;
  std::uint64_t checksum = 0;
};

inline constexpr std::uint64_t kRecordHeaderBytes = 56;

/// Returns header and payload, padded to whole blocks, without the checksum. Reuses the memory of
/// `room`.
std::string encode_record(RecordHeader header, const raft::Save& save, std::string room = {});
/// Adds the checksum. Separate from encode_record(), so that the event loop need not hash large
/// records. Also adds a receipt if both fit into one sector, which a disk writes atomically.
void seal_record(std::string& record, std::uint64_t journal_id);
/// Returns an upper bound for the size of the encoded record. The bound exceeds the real size by at
/// most kBlockBytes.
std::uint64_t record_bytes_bound(const raft::Save& save);

/// Writes the receipt for an encoded record into `block`.
void put_receipt(std::string& block, std::string_view record, std::uint64_t journal_id);
/// Returns the sequence number in the block's receipt, or 0 if it has none from this epoch.
std::uint64_t find_receipt(std::string_view block, std::uint64_t epoch, std::uint64_t journal_id);

struct Record {
  RecordHeader header;
  std::string_view payload;

  std::uint64_t file_bytes() const {
    return round_up_to_block(kRecordHeaderBytes + header.payload_bytes);
  }
};

/// Returns the header at the start of `bytes`, if any. Does not verify the checksum.
std::optional<RecordHeader> claimed_header(std::string_view bytes);
/// Returns the record at the start of `bytes`, or nullopt if there is none or its checksum is
/// wrong.
std::optional<Record> find_record(std::string_view bytes, std::uint64_t journal_id);
/// Returns nullopt if the payload is not a valid save.
std::optional<raft::Save> decode_save(std::string_view payload);

/// The database stores the same bytes.
void encode_hard_state(ByteWriter& out, const raft::HardState& state);
raft::HardState decode_hard_state(ByteReader& in);

}  // namespace ticketd::store
