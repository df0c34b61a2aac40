// Locks and deletes data directories.
#pragma once

#include <sys/types.h>

#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "base/result.h"
#include "store/files/descriptor.h"

namespace ticketd::store {

/// The process that has locked a directory, according to the lock file.
struct Holder {
  pid_t pid = 0;
  /// Peer address of the running node (HOST:PORT). Empty while the node is starting.
  std::string peer_address;
};

/// The exclusive lock on a data directory. The kernel releases it when the process ends for any
/// reason. Locks the directory itself, because a lock file could be deleted and recreated. Also
/// locks the file `lock`, which names the holder.
class DirectoryLock {
 public:
  /// Creates the directory if `create` is set. Returns nullopt if a different process holds the
  /// lock (see holder()). If that process only reads, calls `on_wait` once and waits for it.
  static Result<std::optional<DirectoryLock>> acquire(
      const std::string& path, bool create, const std::function<void()>& on_wait = nullptr);
  /// Locks the directory for a command that only asks, and must not make a starting node fail.
  /// Returns nullopt if any other process holds the lock.
  static Result<std::optional<DirectoryLock>> acquire_to_read(const std::string& path);
  /// Returns the current holder, or nullopt if there is none.
  static std::optional<Holder> holder(const std::string& path);

  const std::string& path() const { return path_; }
  /// Publishes this node's address to other processes.
  Status announce(const std::string& peer_address);
  /// Sets the time of the file `lock`, and flushes it. Ignores a lack of space.
  Status touch() const;

 private:
  explicit DirectoryLock(std::string path) : path_(std::move(path)) {}
  static Result<std::optional<DirectoryLock>> take(const std::string& path, bool only_reads,
                                                   const std::function<void()>& on_wait);
  /// Returns 0 or the system's error number.
  int lock_directory(bool only_reads, std::function<void()> on_wait);

  std::string path_;
  Descriptor directory_;
  Descriptor descriptor_;
};

/// Returns true if the directory contains a node's data or an unfinished restore. Data that is
/// being destroyed does not count. Can be called without the lock.
bool holds_data(const std::string& path);
/// Returns true if a restore has begun here and has not finished.
bool is_half_restored(const std::string& path);

/// Deletes the node's files, then the directory if nothing else is in it. After an interruption,
/// the directory is either intact or treated as empty. Fails, and deletes nothing, if neither the
/// database nor the journal belongs to ticketd.
Status destroy(DirectoryLock lock);

/// Like destroy(), but keeps the directory, the lock, and the marker of an unfinished restore.
Status clear(const DirectoryLock& lock);

/// Moves the database and the journal into kDamagedDirectory, and makes kNewDatabaseFile the
/// database. After an interruption the directory is still damaged, so this can be repeated.
Status replace_damaged(const DirectoryLock& lock);
/// Deletes what replace_damaged() has kept, if anything.
Status remove_damaged(const std::string& path);

/// Completes an interrupted destroy(). Otherwise does nothing.
Status finish_destroy(const DirectoryLock& lock);

/// Returns true if `path` still refers to the locked file. The previous holder may have removed the
/// file after we opened it but before we locked it.
bool still_named(int descriptor, const std::string& path);

}  // namespace ticketd::store
