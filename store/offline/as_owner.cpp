#include "store/offline/as_owner.h"

#include <fcntl.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

#include "store/directory.h"
#include "store/files/file.h"
#include "store/files/layout.h"

namespace ticketd::store {
namespace {

/// Opens the directory `path` or, if it does not exist, its nearest existing parent directory.
/// Returns -1 if that cannot be opened.
int open_nearest(std::string path) {
  int directory = -1;
  while ((directory = ::open(path.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC)) < 0 &&
         errno == ENOENT && path != "." && path != "/") {
    const std::size_t slash = path.find_last_of('/');
    path = slash == std::string::npos ? "." : path.substr(0, slash == 0 ? 1 : slash);
  }
  return directory;
}

/// If root owns the file, changes its owner to the directory's owner. Does not follow symbolic
/// links, and leaves files with several hard links alone.
void give(int in, const std::string& name, const struct stat& directory) {
  const int file = ::openat(in, name.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC);
  if (file < 0) return;
  struct stat status {};
  if (::fstat(file, &status) == 0 && S_ISREG(status.st_mode) && status.st_uid == 0 &&
      status.st_nlink == 1) {
    // Ignore a failure, because the node will report any file that it cannot use.
    (void)!::fchownat(file, "", directory.st_uid, directory.st_gid, AT_EMPTY_PATH);
  }
  ::close(file);
}

void use_files_as(uid_t user, gid_t group) {
  // Change the group first, while we still have root's privileges.
  ::setfsgid(group);
  ::setfsuid(user);
}

}  // namespace

AsOwner::AsOwner(const std::string& path) {
  if (::geteuid() != 0 || DirectoryLock::holder(path)) return;
  const int directory = open_nearest(path);
  if (directory < 0) return;
  struct stat status {};
  if (::fstat(directory, &status) == 0 && status.st_uid != 0) {
    // If `path` does not exist, `directory` refers to a parent directory, and there are no files to
    // change.
    for (const std::string& name : list_directory(path)) {
      if (is_of_node(name)) give(directory, name, status);
    }
    use_files_as(status.st_uid, status.st_gid);
    switched_ = ::faccessat(directory, ".", R_OK | W_OK | X_OK, AT_EACCESS) == 0;
    if (!switched_) use_files_as(0, ::getegid());
  }
  ::close(directory);
}

AsOwner::~AsOwner() {
  if (switched_) use_files_as(0, ::getegid());
}

}  // namespace ticketd::store
