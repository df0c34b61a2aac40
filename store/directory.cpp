#include "store/directory.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <charconv>
#include <chrono>
#include <cstring>
#include <thread>
#include <utility>

#include "base/text/format.h"
#include "store/files/durable.h"
#include "store/files/file.h"
#include "store/files/file_system.h"
#include "store/files/layout.h"
#include "store/journaling/journal_format.h"
#include "store/lmdb/verify.h"

namespace ticketd::store {
namespace {

constexpr std::chrono::milliseconds kBetweenLockAttempts{5};

/// Returns the parameters for locking a whole file with F_OFD_SETLK. A traditional fcntl lock would
/// be released as soon as the process closed any descriptor of the file. flock() would not let
/// other processes test the lock without acquiring it.
struct flock whole_file() {
  struct flock lock {};
  lock.l_type = F_WRLCK;
  lock.l_whence = SEEK_SET;
  return lock;
}

/// Makes the directory's name durable by syncing the parent directory. If the parent cannot be
/// opened for reading, syncs the whole file system.
Status sync_name(const std::string& path) {
  const std::string above = path + "/..";
  if (::faccessat(AT_FDCWD, above.c_str(), R_OK, AT_EACCESS) == 0) {
    return sync_directory(above);
  }
  const Descriptor directory(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!directory) {
    return system_error("open", path, errno);
  }
  return ::syncfs(directory.number()) == 0 ? Status() : Status(system_error("sync", path, errno));
}

/// Creates the directory and all missing parents.
Status make_directory(const std::string& path) {
  for (std::size_t end = path.find('/', 1); end != std::string::npos;
       end = path.find('/', end + 1)) {
    const std::string above = path.substr(0, end);
    if (::mkdir(above.c_str(), 0750) == 0) {
      if (Status synced = sync_name(above); !synced) {
        return synced;
      }
    }
  }
  if (::mkdir(path.c_str(), 0750) != 0 && errno != EEXIST) {
    return system_error("create", path, errno);
  }
  // The name of a directory is durable only after its parent was synced.
  return sync_name(path);
}

Status write_holder(int descriptor, const std::string& path, const std::string& peer_address) {
  const std::string text = formatted("{}\n{}\n", ::getpid(), peer_address);
  // Overwrite first and truncate afterwards, so that readers never see an empty file.
  if (::pwrite(descriptor, text.data(), text.size(), 0) != static_cast<ssize_t>(text.size()) ||
      ::ftruncate(descriptor, static_cast<off_t>(text.size())) != 0) {
    return system_error("write", path, errno);
  }
  return {};
}

Holder parse_holder(std::string_view text) {
  Holder holder;
  const std::size_t end = text.find('\n');
  std::from_chars(text.data(), text.data() + std::min(end, text.size()), holder.pid);
  if (end != std::string_view::npos) {
    text.remove_prefix(end + 1);
    holder.peer_address = std::string(text.substr(0, text.find('\n')));
  }
  return holder;
}

/// Removes the remaining files of a directory that is being destroyed. data.mdb was renamed first,
/// so the directory counts as empty already.
Status remove_rest(const std::string& path) {
  for (const std::string& name : list_directory(path)) {
    const bool stays = name == kLockFile || name == kDatabaseFile || name == kRestoringFile ||
                       name == kDestroyedFile;
    if (is_of_node(name) && !stays) {
      durable_step("destroy: a file");
      if (Status removed = remove_file(in_directory(path, name)); !removed) {
        return removed;
      }
    }
  }
  if (Status removed = remove_damaged(path); !removed) return removed;
  if (Status synced = sync_directory(path); !synced) {
    return synced;
  }
  durable_step("destroy: the marker");
  if (Status removed = remove_file(in_directory(path, kDestroyedFile)); !removed) {
    return removed;
  }
  return sync_directory(path);
}

bool has_our_journal(const std::string& path) {
  const Result<File> file = File::open(in_directory(path, kJournalFile), File::Mode::kRead);
  std::string beginning(8, '\0');
  return file && file->read(0, beginning).ok() && begins_as_journal(beginning);
}

/// Fails if neither the database nor the journal belongs to ticketd. Call this before removing
/// anything, because other programs also name their files data.mdb. Recognizing one of the two
/// files is enough, because the other may be damaged.
Status check_ours(const std::string& path) {
  const std::string database = in_directory(path, kDatabaseFile);
  if (!holds_data(path) || is_half_restored(path) || has_our_journal(path) ||
      (exists(database) && holds_our_schema(database))) {
    return {};
  }
  return Error{formatted(
      "the files in {} do not belong to ticketd: '{}' and '{}' are missing or not in ticketd's "
      "format. Nothing was removed. If the files are the remains of a node, remove them by hand",
      path, kDatabaseFile, kJournalFile)};
}

}  // namespace

/// Readers take a shared lock on the directory, which tells others that waiting is worthwhile. The
/// lock file still admits only one reader at a time.
int DirectoryLock::lock_directory(bool only_reads, std::function<void()> on_wait) {
  directory_ = Descriptor(::open(path_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!directory_) {
    return errno;
  }
  // Some file systems (NFS) cannot lock directories. There we rely on the lock file alone.
  const auto locks = [this](int kind) {
    return ::flock(directory_.number(), kind | LOCK_NB) == 0 || errno != EWOULDBLOCK;
  };
  while (!locks(only_reads ? LOCK_SH : LOCK_EX)) {
    if (only_reads || !locks(LOCK_SH)) return EWOULDBLOCK;
    ::flock(directory_.number(), LOCK_UN);
    if (on_wait) std::exchange(on_wait, nullptr)();
    std::this_thread::sleep_for(kBetweenLockAttempts);
  }
  return 0;
}

Result<std::optional<DirectoryLock>> DirectoryLock::acquire(const std::string& path, bool create,
                                                            const std::function<void()>& on_wait) {
  if (create) {
    if (Status made = make_directory(path); !made) {
      return made.error();
    }
  }
  if (create && !holds_data(path)) {
    avoid_copies_on_write(path);
  }
  return take(path, false, on_wait);
}

Result<std::optional<DirectoryLock>> DirectoryLock::acquire_to_read(const std::string& path) {
  return take(path, true, nullptr);
}

Result<std::optional<DirectoryLock>> DirectoryLock::take(const std::string& path, bool only_reads,
                                                         const std::function<void()>& on_wait) {
  const std::string lock_path = in_directory(path, kLockFile);
  while (true) {
    DirectoryLock lock(path);
    if (const int error = lock.lock_directory(only_reads, on_wait); error == EWOULDBLOCK) {
      return std::optional<DirectoryLock>();
    } else if (error != 0) {
      return system_error("open", path, error);
    }
    lock.descriptor_ = Descriptor(::open(lock_path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0640));
    if (!lock.descriptor_) {
      return system_error("open", lock_path, errno);
    }
    struct flock wanted = whole_file();
    if (::fcntl(lock.descriptor_.number(), F_OFD_SETLK, &wanted) != 0) {
      if (errno == EAGAIN || errno == EACCES) {
        return std::optional<DirectoryLock>();
      }
      return system_error("lock", lock_path, errno);
    }
    if (!still_named(lock.descriptor_.number(), lock_path) ||
        !still_named(lock.directory_.number(), path)) {
      continue;
    }
    if (Status written = write_holder(lock.descriptor_.number(), lock_path, ""); !written) {
      return written.error();
    }
    return std::optional<DirectoryLock>(std::move(lock));
  }
}

std::optional<Holder> DirectoryLock::holder(const std::string& path) {
  const Descriptor file(::open(in_directory(path, kLockFile).c_str(), O_RDWR | O_CLOEXEC));
  if (!file) {
    return std::nullopt;
  }
  struct flock asked = whole_file();
  std::optional<Holder> holder;
  if (::fcntl(file.number(), F_OFD_GETLK, &asked) == 0 && asked.l_type != F_UNLCK) {
    std::array<char, 512> text{};
    const ssize_t count = ::pread(file.number(), text.data(), text.size(), 0);
    holder = parse_holder(
        std::string_view(text.data(), count > 0 ? static_cast<std::size_t>(count) : 0));
  }
  return holder;
}

Status DirectoryLock::announce(const std::string& peer_address) {
  return write_holder(descriptor_.number(), in_directory(path_, kLockFile), peer_address);
}

Status DirectoryLock::touch() const {
  (void)::futimens(descriptor_.number(), nullptr);
  if (::fsync(descriptor_.number()) == 0 || errno == ENOSPC || errno == EDQUOT) return {};
  const std::string reason = std::strerror(errno);
  return Error{formatted("cannot flush {}: {}", in_directory(path_, kLockFile), reason)};
}

bool holds_data(const std::string& path) {
  if (is_half_restored(path)) {
    return true;
  }
  // A journal without a database also counts as data, so that opening the directory reports the
  // missing database.
  return !exists(in_directory(path, kDestroyedFile)) &&
         (exists(in_directory(path, kDatabaseFile)) || exists(in_directory(path, kJournalFile)));
}

bool is_half_restored(const std::string& path) {
  return exists(in_directory(path, kRestoringFile));
}

Status clear(const DirectoryLock& lock) {
  const std::string& path = lock.path();
  const std::string marker = in_directory(path, kDestroyedFile);
  if (Status ours = check_ours(path); !ours) {
    return ours;
  }
  if (exists(in_directory(path, kDatabaseFile))) {
    durable_step("destroy: data.mdb renamed");
    if (Status renamed = rename_file(in_directory(path, kDatabaseFile), marker); !renamed) {
      return renamed;
    }
  } else if (!exists(marker)) {
    durable_step("destroy: the marker made");
    if (Result<File> made = File::open(marker, File::Mode::kCreate); !made) {
      return made.error();
    }
  }
  if (Status synced = sync_directory(path); !synced) {
    return synced;
  }
  return remove_rest(path);
}

Status destroy(DirectoryLock lock) {
  const std::string& path = lock.path();
  if (Status cleared = clear(lock); !cleared) {
    return cleared;
  }
  for (const std::string_view name : {kRestoringFile, kLockFile}) {
    if (Status removed = remove_file(in_directory(path, name)); !removed) {
      return removed;
    }
  }
  // This fails if the directory contains other files or is a mount point. In that case only the
  // node's files are removed.
  if (::rmdir(path.c_str()) != 0) {
    return sync_directory(path);
  }
  return {};
}

Status replace_damaged(const DirectoryLock& lock) {
  const std::string& path = lock.path();
  const std::string kept = in_directory(path, kDamagedDirectory);
  const auto move_away = [&](std::string_view name) -> Status {
    const std::string from = in_directory(path, name);
    const std::string to = in_directory(kept, name);
    durable_step("repair: a file moved");
    // Files of an unfinished repair stay, because they have more data than their successors.
    Status moved = exists(from) && !exists(to) ? rename_file(from, to) : remove_file(from);
    if (moved) moved = sync_directory(kept);
    return moved ? sync_directory(path) : moved;
  };
  Status done = make_directory(kept);
  if (done) done = remove_file(in_directory(path, kSealFile));
  // Without both files, the directory would look new.
  if (const std::string journal = in_directory(path, kJournalFile); done && !exists(journal)) {
    const Result<File> empty = File::open(journal, File::Mode::kCreate);
    done = empty ? sync_directory(path) : empty.error();
  }
  if (done) done = move_away(kDatabaseFile);
  durable_step("repair: the new database");
  if (done) {
    done = rename_file(in_directory(path, kNewDatabaseFile), in_directory(path, kDatabaseFile));
  }
  if (done) done = sync_directory(path);
  return done ? move_away(kJournalFile) : done;
}

Status remove_damaged(const std::string& path) {
  const std::string kept = in_directory(path, kDamagedDirectory);
  if (!exists(kept)) return {};
  for (const std::string& name : list_directory(kept)) {
    if (!is_of_node(name)) continue;
    if (Status removed = remove_file(in_directory(kept, name)); !removed) return removed;
  }
  ::rmdir(kept.c_str());  // fails if it has other files
  return {};
}

Status finish_destroy(const DirectoryLock& lock) {
  return exists(in_directory(lock.path(), kDestroyedFile)) ? remove_rest(lock.path()) : Status();
}

bool still_named(int descriptor, const std::string& path) {
  struct stat locked {};
  struct stat named {};
  return ::fstat(descriptor, &locked) == 0 && ::stat(path.c_str(), &named) == 0 &&
         locked.st_ino == named.st_ino && locked.st_dev == named.st_dev;
}

}  // namespace ticketd::store
