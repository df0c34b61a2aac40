// The pid file of a running node, for init scripts.
#pragma once

#include <string>

#include "base/result.h"

namespace ticketd::cli {

/// Owns the pid file and keeps it locked, from publish() until this object is destroyed. An
/// unlocked pid file is therefore stale, even if its process id has been reused.
///
/// Until publish(), the file is called PATH.starting. The file is locked from the beginning, so if
/// several processes start at the same time, only one succeeds. A child process inherits the lock.
/// The file belongs to the process that calls write().
class PidFile {
 public:
  /// Creates and locks PATH.starting. Fails if a running or starting process holds the pid file, if
  /// the existing file is not a pid file, or if the directory is not writable.
  static Result<PidFile> reserve(std::string path);

  PidFile(PidFile&& other) noexcept;
  PidFile& operator=(PidFile&& other) = delete;
  /// Removes the file, unless another file has replaced it, or a child process has published it.
  ~PidFile();

  /// Writes the id of this process. If the disk is full, the error occurs here, not in publish().
  Status write();
  /// Renames the file to its final name. Readers never see a partial file.
  Status publish();

 private:
  PidFile(std::string path, int descriptor) : path_(std::move(path)), descriptor_(descriptor) {}
  std::string unpublished() const { return path_ + ".starting"; }

  std::string path_;
  int descriptor_ = -1;
  bool published_ = false;
};

}  // namespace ticketd::cli
