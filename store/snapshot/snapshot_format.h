// The format of a snapshot file. docs/internals/formats.md describes it in detail.
//
//   header    id, file id, position, configuration, and a hash of the header
//   blocks    records ordered by key, with a hash of each block
//   trailer   counts, and a hash of the whole file
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "raft/snapshot.h"
#include "services/records.h"
#include "services/state_machine.h"
#include "store/disk.h"
#include "store/files/file.h"

namespace ticketd::store {

/// Version 4 adds the mark to the header. Version 3 is only read.
inline constexpr std::uint32_t kOldestSnapshotVersion = 3, kSnapshotVersion = 4;

struct SnapshotHeader {
  std::uint64_t file_id = 0;
  /// The log's chained hash at the snapshot's index.
  std::uint64_t chain = 0;
  AppliedState state;

  raft::SnapshotId snapshot_id() const { return {state.position.index, state.position.term}; }
};

using Records = std::vector<services::Record>;

/// Writes a snapshot file from front to back.
class SnapshotWriter {
 public:
  /// `file` must be empty and outlive the writer.
  SnapshotWriter(BlockFile& file, const SnapshotHeader& header);

  /// Requires ascending keys.
  Status add(std::string_view key, std::string_view value);
  /// Writes the last block and the trailer. Does not sync the file.
  Status finish();
  std::uint64_t bytes() const { return offset_; }

 private:
  Status write_block();
  Status write(std::string_view bytes);

  BlockFile& file_;
  std::string pending_header_;
  std::string payload_;
  std::uint32_t payload_records_ = 0;
  std::uint64_t blocks_ = 0;
  std::uint64_t records_ = 0;
  std::uint64_t hash_ = 0;
  std::uint64_t offset_ = 0;
};

/// Reads a snapshot from an untrusted source, from front to back. Errors name the file and the
/// fault.
class SnapshotReader {
 public:
  /// Both arguments must outlive the reader.
  static Result<SnapshotReader> open(const ReadableFile& file,
                                     const services::StateMachines& machines);

  const SnapshotHeader& header() const { return header_; }
  /// Returns the records of the next block, in ascending order. At the end of the file, returns an
  /// empty list, or fails if the counts, the digest or the hash is wrong.
  Result<Records> next();
  /// Fails if the trailer does not match the header. Fast, because it does not read the records.
  Status check_trailer() const;

 private:
  SnapshotReader(const ReadableFile& file, const services::StateMachines& machines)
      : file_(&file), machines_(&machines) {}
  Error bad(const std::string& what) const;
  Result<Records> read_block(std::uint32_t payload_bytes, std::uint32_t records,
                             std::uint64_t hash);
  Status check_end() const;

  const ReadableFile* file_;
  SnapshotHeader header_;
  std::uint64_t offset_ = 0;
  std::uint64_t hash_ = 0;
  std::uint64_t blocks_ = 0;
  const services::StateMachines* machines_;
  services::Census census_;
  std::string last_key_;
};

}  // namespace ticketd::store
