#include "cli/options/installed_service.h"

#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <sys/auxv.h>
#include <sys/stat.h>
#include <unistd.h>

#include <bit>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <optional>
#include <system_error>

#include "base/text/escaped.h"
#include "base/text/format.h"
#include "store/directory.h"
#include "store/files/file.h"
#include "store/files/layout.h"
#include "store/files/permissions.h"
#include "store/journaling/journal_format.h"
#include "store/lmdb/verify.h"

namespace ticketd::cli {
namespace {

/// Returns true if the file exists, or if this user lacks the permission to check. In the second
/// case, reading the file fails later with a clear error.
bool is_there(const std::string& path) {
  return ::access(path.c_str(), F_OK) == 0 || errno == EACCES;
}

struct User {
  std::string name;
  uid_t id;
  gid_t group;

  std::string group_name() const {
    const ::group* found = ::getgrgid(group);
    return found != nullptr ? found->gr_name : std::to_string(group);
  }
};

/// Returns the user who will run the node. Returns nullopt if that is root, or if the user is not
/// known.
std::optional<User> user_of(const Directory& directory) {
  const passwd* user = directory.commands.is_service() ? ::getpwnam("ticketd") : nullptr;
  struct stat status {};
  if (user == nullptr && ::stat(directory.path.c_str(), &status) == 0) {
    user = ::getpwuid(status.st_uid);
  }
  if (user == nullptr || user->pw_uid == 0) return std::nullopt;
  return User{user->pw_name, user->pw_uid, user->pw_gid};
}

/// `right` is R_OK or X_OK. Returns false if the path does not exist.
bool is_denied(const std::string& path, int right) {
  return ::faccessat(AT_FDCWD, path.c_str(), right, AT_EACCESS) != 0 && errno == EACCES;
}

/// Returns a shell command that gives the user permission to read a file or to enter a directory.
std::string command_to_allow(const std::string& path, const User& user, bool is_file) {
  struct stat status {};
  const mode_t right = is_file ? S_IRGRP : S_IXGRP;
  const ::group* owners =
      ::stat(path.c_str(), &status) == 0 && status.st_gid != 0 && (status.st_mode & right) != 0
          ? ::getgrgid(status.st_gid)
          : nullptr;
  // If possible, suggest adding the user to the file's group. Suggesting chgrp is worse, because
  // the members of the old group would lose access.
  if (owners != nullptr) return formatted("usermod -a -G {} {}", owners->gr_name, user.name);
  const std::string word = shell_quoted(path);
  return is_file ? formatted("chgrp {} {}; chmod 640 {}", user.group_name(), word, word)
                 : "chmod a+x " + word;
}

Error access_error(const std::string& what, const std::string& path, const User& user,
                   bool is_file) {
  return Error{formatted("the node runs as user {}. That user cannot {}: `{}`", user.name, what,
                         command_to_allow(path, user, is_file))};
}

Status check_file(const std::string& file, const User& user) {
  for (std::size_t end = file.find('/', 1); end != std::string::npos;
       end = file.find('/', end + 1)) {
    const std::string above = file.substr(0, end);
    if (is_denied(above, X_OK)) return access_error("enter " + above, above, user, false);
  }
  return is_denied(file, R_OK) ? access_error("read " + file, file, user, true) : Status();
}

}  // namespace

// package/by_prefix.cmake determines where the files are installed.
std::string service_configuration() {
  // Unlike /proc/self/exe, this also works if /proc is not mounted.
  const auto* started_as = std::bit_cast<const char*>(::getauxval(AT_EXECFN));
  if (started_as == nullptr) return {};
  std::error_code fault;
  const std::filesystem::path program = std::filesystem::canonical(started_as, fault);
  const std::filesystem::path prefix = program.parent_path().parent_path();
  if (fault || program.parent_path().filename() != "bin" ||
      !is_there(prefix / "lib/systemd/system/ticketd.service")) {
    return {};
  }
  const std::string file = (prefix == "/usr" ? "/" : prefix) / "etc/ticketd/ticketd.conf";
  return is_there(file) ? file : "";
}

bool holds_node(const std::string& directory) {
  // After `sudo -u`, the user often may not enter the working directory. That counts as no node.
  if (!store::exists(directory)) return false;
  if (store::DirectoryLock::holder(directory) || store::is_half_restored(directory)) return true;
  const std::string journal = store::in_directory(directory, store::kJournalFile);
  const std::string database = store::in_directory(directory, store::kDatabaseFile);
  if (is_denied(journal, R_OK) || is_denied(database, R_OK)) return true;
  if (!store::holds_data(directory)) return false;
  const Result<store::File> file = store::File::open(journal, store::File::Mode::kRead);
  std::string beginning(8, '\0');
  return (file && file->read(0, beginning).ok() && store::begins_as_journal(beginning)) ||
         (store::exists(database) && store::holds_our_schema(database));
}

Status check_as_node_user(const Directory& directory, const std::vector<std::string>& files) {
  const std::optional<User> user = ::geteuid() == 0 ? user_of(directory) : std::nullopt;
  if (!user) return {};
  // Use absolute paths, because the user may not have access to the working directory.
  std::vector<std::string> paths;
  paths.reserve(files.size());
  for (const std::string& file : files) paths.push_back(std::filesystem::absolute(file));
  if (::initgroups(user->name.c_str(), user->group) != 0 || ::setegid(user->group) != 0 ||
      ::seteuid(user->id) != 0) {
    return Error{
        formatted("cannot check the files as user {}: {}", user->name, std::strerror(errno))};
  }
  Status usable;
  for (const std::string& file : paths) {
    if (usable) usable = check_file(file, *user);
  }
  if (usable) usable = store::check_access(directory.path);
  // Switch back to the real ids, because the leak checker needs them when the process exits.
  if (::seteuid(::getuid()) != 0 || ::setegid(::getgid()) != 0) {
    return Error{std::string("cannot become root again: ") + std::strerror(errno)};
  }
  return usable;
}

}  // namespace ticketd::cli
