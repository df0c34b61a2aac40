// Writes the logs of undo_format.h. Does not allocate memory, because it runs inside the C library
// calls of arbitrary programs.
#pragma once

#include <cstdint>

#include "jepsen/shim/undo_format.h"

namespace ticketd::jepsen::shim {

/// Not thread-safe.
class UndoLog {
 public:
  /// Opens the log at `path`, and keeps any records that it has. Aborts on failure.
  void open(const char* path);
  void close();

  std::uint64_t next_sequence() const { return header_->next_sequence.load(); }
  bool empty() const { return header_->used.load() == sizeof(UndoHeader); }

  /// Returns space for the payload of the next record, which add() then appends. Aborts if the log
  /// is full.
  char* reserve(std::uint64_t payload_bytes);
  /// Appends a record and returns its sequence number. Write the payload first, into the buffer
  /// that reserve() returned.
  std::uint64_t add(UndoKind kind, std::uint64_t offset, std::uint64_t length,
                    std::uint64_t old_size, std::uint32_t payload_bytes);

  /// Call this after a successful sync: everything before this sequence number is durable.
  void synced_before(std::uint64_t sequence);
  /// Call this after a failed sync: later syncs do not make anything before this sequence number
  /// durable.
  void sync_failed_before(std::uint64_t sequence);
  /// Returns UndoHeader::unreported_error, and resets it.
  int take_error() { return static_cast<int>(header_->unreported_error.exchange(0)); }
  void clear();

 private:
  int descriptor_ = -1;
  UndoHeader* header_ = nullptr;
};

/// Maps the first `bytes` of the file for reading and writing. Returns null on error. Calls the
/// kernel directly, because the shim replaces mmap().
void* map_shared(int descriptor, std::uint64_t bytes);

/// Prints an error and aborts.
[[noreturn]] void give_up(const char* why, const char* what);

}  // namespace ticketd::jepsen::shim
