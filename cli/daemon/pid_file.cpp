#include "cli/daemon/pid_file.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <string_view>
#include <utility>

#include "base/text/format.h"
#include "store/directory.h"

namespace ticketd::cli {
namespace {

Error failed(const std::string& path, const std::string& what, int code) {
  return Error{formatted("pid file '{}': cannot {}: {}", path, what, std::strerror(code))};
}

/// Succeeds if the pid file does not exist, or was left behind by a process that has ended.
Status check_existing(const std::string& path) {
  const int descriptor = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (descriptor < 0) return errno == ENOENT ? Status() : failed(path, "open it", errno);
  std::array<char, 64> bytes{};
  const ssize_t count = ::read(descriptor, bytes.data(), bytes.size());
  const bool free = ::flock(descriptor, LOCK_SH | LOCK_NB) == 0;
  ::close(descriptor);
  std::string_view text(bytes.data(), count > 0 ? static_cast<std::size_t>(count) : 0);
  if (!text.empty() && text.back() == '\n') {
    text.remove_suffix(1);
  }
  if (count < 0 || text.size() > 10 || text.find_first_not_of("0123456789") != text.npos) {
    return Error{
        formatted("pid file '{}' exists, but does not contain a process id, so it is left "
                  "unchanged: choose another file",
                  path)};
  }
  if (!free) {
    return Error{formatted(
        "pid file '{}' belongs to the running process {}; stop it first, or choose another file",
        path, text)};
  }
  return {};
}

/// Creates and locks the unpublished file. Returns its descriptor.
Result<int> lock_unpublished(const std::string& path, const std::string& unpublished) {
  while (true) {
    const int descriptor =
        ::open(unpublished.c_str(), O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0644);
    if (descriptor < 0) return failed(path, formatted("create '{}'", unpublished), errno);
    if (::flock(descriptor, LOCK_EX | LOCK_NB) != 0) {
      const int code = errno;
      ::close(descriptor);
      if (code != EWOULDBLOCK) return failed(path, formatted("lock '{}'", unpublished), code);
      return Error{formatted(
          "pid file '{}' belongs to another node that is starting; choose another file", path)};
    }
    if (store::still_named(descriptor, unpublished)) return descriptor;
    ::close(descriptor);  // the file was renamed or removed before we locked it
  }
}

}  // namespace

Result<PidFile> PidFile::reserve(std::string path) {
  // Take the lock before checking for an existing pid file. Once we have the lock, any competing
  // process has either published its pid file or given up.
  const Result<int> descriptor = lock_unpublished(path, path + ".starting");
  if (!descriptor) return descriptor.error();
  PidFile file(std::move(path), *descriptor);
  if (Status existing = check_existing(file.path_); !existing) return existing.error();
  return file;
}

PidFile::PidFile(PidFile&& other) noexcept
    : path_(std::move(other.path_)),
      descriptor_(std::exchange(other.descriptor_, -1)),
      published_(other.published_) {}

PidFile::~PidFile() {
  if (descriptor_ < 0) return;
  const std::string named = published_ ? path_ : unpublished();
  if (store::still_named(descriptor_, named)) {
    ::unlink(named.c_str());
  }
  ::close(descriptor_);
}

Status PidFile::write() {
  const std::string text = std::to_string(::getpid()) + "\n";
  if (::ftruncate(descriptor_, 0) != 0 ||
      ::pwrite(descriptor_, text.data(), text.size(), 0) != static_cast<ssize_t>(text.size())) {
    return failed(path_, "write it", errno);
  }
  return {};
}

Status PidFile::publish() {
  if (::rename(unpublished().c_str(), path_.c_str()) != 0) {
    return failed(path_, "move it into place", errno);
  }
  published_ = true;
  return {};
}

}  // namespace ticketd::cli
