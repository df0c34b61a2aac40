// The logs in which the shim records what a power cut may undo. Each file has a log, named after
// the file's inode. One more log records changes to the data directory's entries. A log consists of
// a header and records, each padded to 8 bytes. Only the first `used` bytes are valid, because the
// process may be killed at any point.
#pragma once

#include <atomic>
#include <cstdint>

namespace ticketd::jepsen::shim {

/// A write can be torn between sectors, but not inside one.
inline constexpr std::uint64_t kSectorBytes = 512;

/// Files in the shim's directory: <inode>.undo, names.undo, and removed.<sequence> for a file that
/// was removed or replaced. <sequence> is the sequence number of that change.
inline constexpr const char* kUndoSuffix = ".undo";
inline constexpr const char* kNamesLog = "names.undo";
inline constexpr const char* kRemovedPrefix = "removed.";

struct UndoHeader {
  std::atomic<std::uint64_t> used;
  std::atomic<std::uint64_t> next_sequence;
  /// Nonzero if the log contains a kSyncFailed record. The log must then be kept even after a
  /// successful sync.
  std::atomic<std::uint64_t> sync_failed;
  /// The errno of a failed writeback, or 0. As in Linux, only the next sync of the file reports it,
  /// even if that happens in a later process. Set by the harness (tests/process/support/shim.py).
  std::atomic<std::uint64_t> unreported_error;
};

enum class UndoKind : std::uint32_t {
  /// Records a write. Stores the previous contents of [offset, offset + length) without trailing
  /// zeros, and the previous file size in `old_size`.
  kWritten = 1,
  /// The present contents of [offset, offset + length) are durable, and so is the file size.
  kMadeDurable = 2,
  /// All changes before the sequence number `offset` are durable.
  kSynced = 3,
  /// A sync failed. The kernel now wrongly treats all changes before the sequence number `offset`
  /// as synced, so later syncs do not make them durable. The data must be written again.
  kSyncFailed = 7,
  /// A file was created, removed or renamed. The payload is two zero-terminated strings: the name
  /// and, for a rename, the new name. `offset` is the inode. `length` is 1 if the shim saved a
  /// removed or replaced file as removed.<sequence>.
  kCreated = 4,
  kRemoved = 5,
  kRenamed = 6,
};

struct UndoRecord {
  UndoKind kind;
  std::uint32_t payload_bytes;
  std::uint64_t sequence;
  std::uint64_t offset;
  std::uint64_t length;
  std::uint64_t old_size;
};

inline std::uint64_t padded(std::uint64_t bytes) { return (bytes + 7) / 8 * 8; }

}  // namespace ticketd::jepsen::shim
