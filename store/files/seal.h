// Detects at startup whether anything but the node may have changed the database. If nothing has,
// the node starts without verifying the whole database.
//
// The seal is a small file beside the database. After each write it contains the database's inode
// and change time (ctime). Copying, restoring, truncating or editing the database changes one of
// the two. docs/internals/storage.md explains which failures break a seal.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "store/files/file.h"

namespace ticketd::store {

/// Maintains the seal while the database is open. Not thread-safe. If there is no space for the
/// seal, the next start verifies the whole database.
class Seal {
 public:
  /// `path` is the file of the seal. `database` is an open descriptor, which must outlive this
  /// object. `boot_id` identifies the current boot, and is empty if it is not known.
  Seal(std::string path, int database, std::string boot_id);
  /// Marks a clean shutdown, so that the seal stays valid after a reboot.
  ~Seal();
  Seal(const Seal&) = delete;
  Seal& operator=(const Seal&) = delete;

  /// Bracket each write to the database with before_write() and after_write(). If a write fails,
  /// skip after_write() to keep the seal broken. The seal also breaks if another program
  /// writes to the database.
  void before_write();
  void after_write();

 private:
  void write(std::int64_t changed_until_ns, const std::string& boot_id);

  const std::string path_;
  const int database_;
  const std::string boot_id_;
  std::optional<File> file_;
  /// True if File::note_intact() is in effect for the seal file. A remount of the file system
  /// clears that note.
  bool noted_ = false;
  bool writing_ = false;
  /// The database's inode and change time (ctime) after the last write.
  std::uint64_t inode_ = 0;
  std::int64_t changed_ns_ = 0;
};

/// Returns an empty string if the seal is valid, otherwise the reason to verify the whole database.
std::string reason_to_verify(const std::string& database, const std::string& seal,
                             const std::string& boot_id);

/// Returns the Unix time of the database's last change according to the seal, even a broken one.
std::optional<std::uint64_t> sealed_s(const std::string& seal);

/// Breaks the seal of the database that this process opened last, so that the next start verifies
/// the whole database. Call this if the database may be damaged. Safe in signal handlers.
void break_seal() noexcept;

}  // namespace ticketd::store
