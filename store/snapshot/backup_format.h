// The format of a backup: a preface, then a snapshot (snapshot_format.h). docs/internals/formats.md
// describes it in detail.
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "base/result.h"
#include "store/files/file.h"

namespace ticketd::store {

inline constexpr std::uint32_t kBackupVersion = 1;

struct BackupPreface {
  std::uint64_t cluster_id = 0;
  /// Unix time at which the backup began. The backup includes every ticket that was issued before
  /// this time.
  std::uint64_t time_s = 0;
  /// Version of the ticketd that wrote the backup.
  std::string program;

  bool operator==(const BackupPreface&) const = default;
};

std::string encode(const BackupPreface& preface);

/// Reads the preface of a complete or partial backup, and exposes the snapshot that follows it as a
/// file.
class BackupFile final : public ReadableFile {
 public:
  /// `file` must outlive the result. Errors name the file, and say what to do.
  static Result<BackupFile> open(const ReadableFile& file);

  const BackupPreface& preface() const { return preface_; }

  // --- The snapshot ------------------------------------------------------------------------------
  const std::string& name() const override { return file_->name(); }
  std::uint64_t size() const override { return file_->size() - begin_; }
  Status read(std::uint64_t offset, std::span<char> out) const override {
    return file_->read(begin_ + offset, out);
  }

 private:
  explicit BackupFile(const ReadableFile& file) : file_(&file) {}

  const ReadableFile* file_;
  BackupPreface preface_;
  std::uint64_t begin_ = 0;
};

}  // namespace ticketd::store
