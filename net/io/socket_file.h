// The file of a listening Unix socket.
#pragma once

#include <sys/types.h>

#include <memory>
#include <string>
#include <utility>

#include "base/result.h"

namespace ticketd::io {

struct UnixEndpoint {
  std::string path;
  /// See find_owner(). If empty, the file belongs to the user of the process.
  std::string owner{};
  /// A client needs write permission to connect. The umask does not apply.
  mode_t mode = 0660;
};

/// The arguments for chown(). The defaults change nothing.
struct FileOwner {
  uid_t user = static_cast<uid_t>(-1);
  gid_t group = static_cast<gid_t>(-1);
};

/// Looks up USER, USER:GROUP or :GROUP. Each part is a name or a number.
Result<FileOwner> find_owner(const std::string& owner);

/// Owns the file of a Unix socket, and removes it in the destructor. Destroy this object before
/// closing the socket. The file is recognized by its inode number, which may be reused once the
/// socket is closed.
class SocketFile {
 public:
  /// Binds `socket`, sets the owner and mode of its file, and only then listens. So no client can
  /// connect before the permissions are set. Replaces a stale socket file, but no other kind of
  /// file.
  static Result<std::unique_ptr<SocketFile>> listen(int socket, const UnixEndpoint& endpoint);
  /// Called only by listen(), which creates the file.
  SocketFile(std::string path, dev_t device, ino_t inode)
      : path_(std::move(path)), device_(device), inode_(inode) {}
  /// Removes the file, unless another process has replaced it.
  ~SocketFile();
  SocketFile(const SocketFile&) = delete;
  SocketFile& operator=(const SocketFile&) = delete;

 private:
  const std::string path_;
  const dev_t device_;
  const ino_t inode_;
};

}  // namespace ticketd::io
