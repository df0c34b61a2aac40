// The journal file of a running node. Handles a full disk, I/O errors and a deleted file.
// It does not use O_DIRECT, which would save only about 15 microseconds per flush.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/durability.h"
#include "store/files/file.h"

namespace ticketd::store {

class JournalFile final : public BlockFile {
 public:
  /// `failure_mark` is the path of a file that is created if acknowledged records may be lost.
  JournalFile(File file, Durability durability, std::string failure_mark)
      : file_(std::move(file)), durability_(durability), failure_mark_(std::move(failure_mark)) {}

  const std::string& name() const override { return file_.name(); }
  std::uint64_t size() const override { return file_.size(); }
  Status read(std::uint64_t offset, std::span<char> out) const override {
    return file_.read(offset, out);
  }
  /// write() and sync() wait while the disk is full. `bytes` must stay valid until the next sync(),
  /// because sync() may have to write them again if the disk was full.
  Status write(std::uint64_t offset, std::string_view bytes) override;
  Status sync() override;

  /// Returns true while a write is waiting for space. Thread-safe.
  bool is_full() const { return full_; }
  /// Stops waiting for space, because the node is shutting down. Thread-safe.
  void give_up() { giving_up_ = true; }

 private:
  bool was_deleted();
  int write_when_there_is_space(std::uint64_t offset, std::string_view bytes);
  bool wait_for_space(int error);
  Error lost(Error why);

  File file_;
  const Durability durability_;
  const std::string failure_mark_;
  std::chrono::steady_clock::time_point next_name_check_;
  std::uint64_t last_offset_ = 0;
  std::string_view last_bytes_;
  std::atomic<bool> full_ = false;
  std::atomic<bool> giving_up_ = false;
};

}  // namespace ticketd::store
