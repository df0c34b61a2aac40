// Backup files: BackupOutput writes them, and BackupReader reads them for `backup --verify` and
// `restore`.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/result.h"
#include "store/files/file.h"
#include "store/snapshot/backup_format.h"
#include "store/snapshot/snapshot_format.h"

namespace ticketd::cli {

/// Writes a backup to a file or to standard output. An existing file is only replaced when the new
/// one is complete.
class BackupOutput {
 public:
  /// "-" means standard output. A file has the suffix ".part" until it is complete. Fails if the
  /// file cannot be written, or if another process is writing a backup to the same path.
  static Result<BackupOutput> open(const std::string& path);

  BackupOutput(BackupOutput&& other) noexcept;
  BackupOutput& operator=(BackupOutput&&) = delete;
  /// Removes an incomplete file.
  ~BackupOutput();

  Status write(std::string_view bytes);
  /// Completes the file. After this call, the file is durable and has its final name.
  Status finish();
  std::uint64_t bytes() const { return bytes_; }

 private:
  explicit BackupOutput(std::string path) : path_(std::move(path)) {}
  std::string part() const { return path_ + ".part"; }

  std::string path_;
  /// Unset for standard output.
  std::optional<store::File> file_;
  /// Descriptor that holds the lock on the ".part" file.
  int lock_ = -1;
  std::uint64_t bytes_ = 0;
};

/// Reads a backup file. Errors describe the problem and what to do.
class BackupReader {
 public:
  /// Requires a regular file: `restore` reads it twice, and looks for newer backups next to it.
  static Result<std::unique_ptr<BackupReader>> open(const std::string& path);

  const store::BackupPreface& preface() const { return backup_->preface(); }
  /// Returns a new reader at the beginning of the snapshot.
  Result<store::SnapshotReader> snapshot() const;
  /// Appends advice to `reason`, an error from reading the snapshot.
  Error unusable(const Error& reason) const;

 private:
  explicit BackupReader(store::File file) : file_(std::move(file)) {}

  const store::File file_;
  std::optional<store::BackupFile> backup_;
};

/// Returns the backup's cluster, creation time and ticketd version. The text completes a sentence
/// that begins with "The backup is from".
std::string origin(const store::BackupPreface& preface);

}  // namespace ticketd::cli
