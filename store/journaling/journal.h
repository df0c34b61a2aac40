// The journal makes a save durable with one write and one flush.
//
// The file has two halves. Records are appended to one of them. A checkpoint first switches to the
// other half, then moves the records in the previous half to LMDB, and finally frees the previous
// half. So the size of the journal is fixed, and a save has to wait only if the current half is
// full before the checkpoint has finished. All blocks are written when the file is created, so that
// a flush has no metadata to write.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "raft/storage.h"
#include "store/files/file.h"
#include "store/journaling/journal_format.h"

namespace ticketd::store {

/// Identifies the part of the journal that is already in LMDB.
struct JournalMark {
  std::uint64_t epoch = 0;
  std::uint64_t sequence = 0;
  /// Number of checkpoints in LMDB.
  std::uint64_t checkpoint = 0;

  bool operator==(const JournalMark&) const = default;
};

/// Fills an empty file with the journal's header followed by zeros, and syncs the file.
Status create_journal(BlockFile& file, const JournalShape& shape);

/// Fails if the header is damaged.
Result<JournalShape> read_journal_shape(const BlockFile& file);

/// What follows the last valid record.
enum class JournalEnd : std::uint8_t {
  kNothing,
  /// The beginning of a record that has no receipt.
  kUnfinished,
  /// A record that was written completely, and may have been acknowledged.
  kLost,
};

struct Replayed {
  /// The saves in the journal, oldest first.
  std::vector<raft::Save> saves;
  std::uint64_t last_sequence = 0;
  JournalEnd end = JournalEnd::kNothing;
};

/// What ended the previous run of the node. This determines which writes may be missing in the
/// journal.
enum class Ending {
  /// Only the process ended, so all of its writes are in the file.
  kProcess,
  /// The machine failed, so any write that was not flushed may be missing.
  kPower,
};

/// Returns the records of this epoch after `mark`.
///
/// An invalid record at the end is left out, and reported in Replayed::end.
/// An invalid record before a valid one means that the file is damaged; the error names the file
/// and the offset. The exception is a power cut (Ending::kPower), which can leave such a gap. The
/// journal then ends at the invalid record, unless a later record proves that the invalid one had
/// been flushed.
Result<Replayed> replay_journal(const BlockFile& file, const JournalShape& shape,
                                const JournalMark& mark, Ending ending);

/// Writes records. Call write(), flush() and confirm() on one thread, the rest on the event loop.
class Journal {
 public:
  /// `next_sequence` must exceed all sequence numbers that the file contains for this `epoch`.
  Journal(BlockFile& file, JournalShape shape, std::uint64_t epoch, std::uint64_t next_sequence);

  struct Placed {
    std::uint64_t offset = 0;
    std::string record;
  };

  /// Returns false if the save must bypass the journal, because it is too large or raises the log
  /// format. A new format must be recorded in the database first. An older release then refuses the
  /// directory instead of replaying records that it cannot read.
  bool can_hold(const raft::Save& save) const;
  /// Call this once the database has recorded this log format. From then on, the journal accepts
  /// saves that use it.
  void allow(raft::LogFormat log_format) { log_format_ = std::max(log_format_, log_format); }
  /// Returns true if the save and its receipt fit into the current half.
  bool fits(const raft::Save& save) const;
  /// Encodes the save as the next record, and assigns its sequence number and offset. Requires
  /// fits().
  Placed place(const raft::Save& save, std::uint64_t checkpoint);
  /// Keeps the buffer of a written record for reuse. Large buffers are freed instead.
  void reuse(std::string record);

  /// Returns true if the other half is free.
  bool can_turn() const { return !other_taken_; }
  /// Switches to the other half. The previous half stays in use until give_back(). Requires
  /// can_turn().
  void turn();
  /// Frees the previous half. Call this once its records are in LMDB.
  void give_back();

  std::uint64_t bytes_in_half() const { return used_; }
  std::uint64_t last_sequence() const { return next_sequence_ - 1; }

  /// Writes the record to the operating system, so that it survives a crash of this process. A
  /// failure is fatal(). Each record must be written before the next call of place().
  void write(Placed& placed);
  /// Makes all written records durable. A failure is fatal().
  void flush();
  /// Writes the record's receipt into the block after it. Call this when the save is about to be
  /// acknowledged. The next record replaces that block, so the disk has no more to flush.
  void confirm(const Placed& placed);
  /// Call this when all records up to this sequence number are durable, in the journal or in the
  /// database.
  void flushed(std::uint64_t sequence) { flushed_ = std::max(flushed_, sequence); }
  bool has_unflushed() const { return flushed_ < last_sequence(); }

 private:
  BlockFile& file_;
  const JournalShape shape_;
  const std::uint64_t epoch_;
  std::uint64_t next_sequence_;
  std::uint64_t flushed_;  // sequence number of the last durable record
  unsigned half_ = 0;
  std::uint64_t used_ = 0;  // bytes in the current half, <= shape_.half_bytes
  bool other_taken_ = false;
  raft::LogFormat log_format_ = raft::kOldestLogFormat;
  std::string room_;
  /// A whole block, because the kernel would have to read the rest of a partial one.
  std::string receipt_ = std::string(kBlockBytes, '\0');
};

}  // namespace ticketd::store
