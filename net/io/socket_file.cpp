#include "net/io/socket_file.h"

#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <optional>

#include "base/text/ascii.h"
#include "base/text/escaped.h"
#include "base/text/format.h"
#include "base/unix_address.h"

namespace ticketd::io {

namespace {

const sockaddr* generic(const sockaddr_un& address) {
  return static_cast<const sockaddr*>(static_cast<const void*>(&address));
}

/// Connects and disconnects. Returns 0, or the errno value of the failure.
int try_connecting(const sockaddr_un& address) {
  const int probe = ::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (probe < 0) return errno;
  const int fault = ::connect(probe, generic(address), sizeof address) == 0 ? 0 : errno;
  ::close(probe);
  return fault;
}

/// Removes a socket that a killed process has left behind. Fails if anything else is there.
Status remove_stale(const sockaddr_un& address) {
  struct stat file {};
  if (::lstat(address.sun_path, &file) != 0) return {};  // bind() reports a bad path
  if (!S_ISSOCK(file.st_mode)) {
    return Error{"the file exists and is not a socket. Remove it, or choose another path"};
  }
  const int fault = try_connecting(address);
  if (fault == 0 || fault == EAGAIN) {  // EAGAIN means that the listener's backlog is full
    return Error{
        "the socket is in use. Stop the process that listens on it, or choose another path"};
  }
  if (fault != ECONNREFUSED) {
    return Error{std::string("cannot check whether the existing socket is in use: ") +
                 std::strerror(fault)};
  }
  if (::unlink(address.sun_path) != 0) {
    return Error{std::string("cannot remove the stale socket: ") + std::strerror(errno)};
  }
  return {};
}

/// Does not follow symlinks, because anybody with write access to the directory could have replaced
/// the socket with one.
Status set_permissions(const UnixEndpoint& endpoint) {
  const char* const path = endpoint.path.c_str();
  if (::fchmodat(AT_FDCWD, path, endpoint.mode, AT_SYMLINK_NOFOLLOW) != 0) {
    return Error{std::string("cannot set its mode: ") + std::strerror(errno)};
  }
  if (endpoint.owner.empty()) return {};
  const Result<FileOwner> owner = find_owner(endpoint.owner);
  if (!owner) return owner.error();
  if (::lchown(path, owner->user, owner->group) != 0) {
    const std::string why = std::strerror(errno);
    return Error{
        formatted("cannot change its owner to {}: {}. Run ticketd as root, or set the owner to "
                  "ticketd's own user and one of that user's groups",
                  endpoint.owner, why)};
  }
  return {};
}

}  // namespace

Result<FileOwner> find_owner(const std::string& owner) {
  const std::size_t colon = std::min(owner.find(':'), owner.size());
  FileOwner found;
  if (const std::string name = owner.substr(0, colon); !name.empty()) {
    const passwd* const user = ::getpwnam(name.c_str());
    const std::optional<id_t> id = user != nullptr ? user->pw_uid : whole_number<id_t>(name);
    if (!id) return Error{formatted("there is no user '{}'", escaped(name))};
    found.user = *id;
  }
  if (colon < owner.size()) {
    const std::string name = owner.substr(colon + 1);
    const ::group* const group = ::getgrnam(name.c_str());
    const std::optional<id_t> id = group != nullptr ? group->gr_gid : whole_number<id_t>(name);
    if (!id) return Error{formatted("there is no group '{}'", escaped(name))};
    found.group = *id;
  }
  return found;
}

Result<std::unique_ptr<SocketFile>> SocketFile::listen(int socket, const UnixEndpoint& endpoint) {
  const Result<sockaddr_un> address = unix_address(endpoint.path);
  if (!address) return address.error();
  if (Status removed = remove_stale(*address); !removed) return removed.error();
  struct stat created {};
  if (::bind(socket, generic(*address), sizeof *address) != 0 ||
      ::lstat(address->sun_path, &created) != 0) {
    return Error{errno == ENOENT ? "its directory does not exist" : std::strerror(errno)};
  }
  auto file = std::make_unique<SocketFile>(endpoint.path, created.st_dev, created.st_ino);
  if (Status set = set_permissions(endpoint); !set) return set.error();
  if (::listen(socket, SOMAXCONN) != 0) return Error{std::strerror(errno)};
  return file;
}

SocketFile::~SocketFile() {
  struct stat file {};
  if (::lstat(path_.c_str(), &file) == 0 && file.st_dev == device_ && file.st_ino == inode_) {
    ::unlink(path_.c_str());
  }
}

}  // namespace ticketd::io
