#include "store/files/permissions.h"

#include <fcntl.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>

#include "base/text/format.h"
#include "store/files/layout.h"

namespace ticketd::store {
namespace {

/// Returns true if the effective user lacks one of the permissions in `rights`. Ignores all other
/// errors, which are reported when the file is used.
bool is_closed(const std::string& path, int rights) {
  return ::faccessat(AT_FDCWD, path.c_str(), rights, AT_EACCESS) != 0 && errno == EACCES;
}

std::string name_of(uid_t user) {
  passwd entry{};
  passwd* found = nullptr;
  std::array<char, 4096> buffer{};
  const int error = ::getpwuid_r(user, &entry, buffer.data(), buffer.size(), &found);
  return error == 0 && found != nullptr ? entry.pw_name : std::to_string(user);
}

/// Returns the error to report if this process may not read and write `closed`, which is the data
/// directory or a file in it.
Error not_ours(const std::string& closed, const std::string& directory, uid_t owner) {
  const std::string user = name_of(::geteuid());
  return Error{
      formatted("user {} may not read and write {}, because it belongs to user {}: run ticketd as "
                "that user, or run `chown -R {} {}` (Permission denied)",
                user, closed, name_of(owner), user, directory)};
}

/// Returns an error that names the first directory above `path` that cannot be entered.
Error not_entered(const std::string& path) {
  std::string above = path;
  for (std::size_t end = path.find('/', 1); end != std::string::npos;
       end = path.find('/', end + 1)) {
    above = path.substr(0, end);
    if (is_closed(above, X_OK)) {
      break;
    }
  }
  return Error{
      formatted("user {} may not enter {}, so the data directory {} cannot be read: choose another "
                "--path, or run `chmod a+x {}` (Permission denied)",
                name_of(::geteuid()), above, path, above)};
}

}  // namespace

Status check_access(const std::string& path) {
  struct stat status {};
  if (::stat(path.c_str(), &status) != 0) {
    return errno == EACCES ? Status(not_entered(path)) : Status();
  }
  if (!S_ISDIR(status.st_mode)) {
    return {};
  }
  if (is_closed(path, R_OK | W_OK | X_OK)) {
    return not_ours(path, path, status.st_uid);
  }
  for (const std::string_view name : {kLockFile, kDatabaseFile, kReadersFile, kJournalFile}) {
    const std::string file = in_directory(path, name);
    if (::stat(file.c_str(), &status) == 0 && is_closed(file, R_OK | W_OK)) {
      return not_ours(file, path, status.st_uid);
    }
  }
  return {};
}

}  // namespace ticketd::store
