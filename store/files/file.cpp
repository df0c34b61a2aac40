#include "store/files/file.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <fstream>
#include <system_error>
#include <utility>

#include "base/text/format.h"

namespace ticketd::store {

std::string running_boot() {
  std::ifstream file("/proc/sys/kernel/random/boot_id");
  std::string id;
  std::getline(file, id);
  return id;
}

Error system_error(std::string_view what, std::string_view path, int error) {
  return Error{formatted("cannot {} {}: {}", what, path, std::generic_category().message(error))};
}

Result<File> File::open(const std::string& path, Mode mode) {
  int flags = O_CLOEXEC;
  switch (mode) {
    case Mode::kRead:
      flags |= O_RDONLY;
      break;
    case Mode::kReadWrite:
      flags |= O_RDWR;
      break;
    case Mode::kCreate:
      flags |= O_RDWR | O_CREAT | O_TRUNC;
      break;
  }
  const int descriptor = ::open(path.c_str(), flags, 0640);
  if (descriptor < 0) {
    return system_error("open", path, errno);
  }
  return File(path, descriptor);
}

Error File::failed(const char* what, int error) const { return system_error(what, path_, error); }

std::uint64_t File::size() const {
  struct stat status {};
  if (::fstat(descriptor_.number(), &status) != 0) return 0;
  return static_cast<std::uint64_t>(status.st_size);
}

Status File::read(std::uint64_t offset, std::span<char> out) const {
  while (!out.empty()) {
    const ssize_t count =
        ::pread(descriptor_.number(), out.data(), out.size(), static_cast<off_t>(offset));
    if (count < 0 && errno == EINTR) {
      continue;
    }
    if (count < 0) {
      return failed("read", errno);
    }
    if (count == 0) {
      return Error{formatted("{} ends at byte {}, earlier than expected", path_, offset)};
    }
    offset += static_cast<std::uint64_t>(count);
    out = out.subspan(static_cast<std::size_t>(count));
  }
  return {};
}

Status File::write(std::uint64_t offset, std::string_view bytes) {
  const int error = try_write(offset, bytes);
  return error == 0 ? Status() : failed("write", error);
}

Status File::sync() {
  const int error = try_sync();
  return error == 0 ? Status() : failed("sync", error);
}

int File::try_write(std::uint64_t offset, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t count =
        ::pwrite(descriptor_.number(), bytes.data(), bytes.size(), static_cast<off_t>(offset));
    if (count < 0 && errno == EINTR) {
      continue;
    }
    if (count <= 0) {
      return count < 0 ? errno : ENOSPC;
    }
    offset += static_cast<std::uint64_t>(count);
    bytes.remove_prefix(static_cast<std::size_t>(count));
  }
  return 0;
}

int File::try_sync() { return ::fdatasync(descriptor_.number()) == 0 ? 0 : errno; }

bool File::has_name() const { return store::has_name(descriptor_.number()); }

// Uses the file's write lifetime hint as a flag, because the kernel keeps that hint only in memory.
// It does no harm if the kernel acts on the hint, since journal data really is short-lived.
void File::note_intact(bool intact) const {
  std::uint64_t hint = intact ? RWH_WRITE_LIFE_SHORT : RWH_WRITE_LIFE_NOT_SET;
  ::fcntl(descriptor_.number(), F_SET_RW_HINT, &hint);
}

bool File::is_noted_intact() const {
  std::uint64_t hint = RWH_WRITE_LIFE_NOT_SET;
  return ::fcntl(descriptor_.number(), F_GET_RW_HINT, &hint) == 0 && hint == RWH_WRITE_LIFE_SHORT;
}

Status sync_directory(const std::string& path) {
  const Descriptor directory(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!directory) {
    return system_error("open", path, errno);
  }
  if (::fsync(directory.number()) != 0) {
    return system_error("sync", path, errno);
  }
  return {};
}

// Asks statx() for the link count only. Since Linux 6.13, reading a file's timestamps forces the
// next write to update the inode, which would make issuing a ticket about 10% slower.
bool has_name(int descriptor) {
  struct statx links {};
  if (::statx(descriptor, "", AT_EMPTY_PATH, STATX_NLINK, &links) == 0) {
    return links.stx_nlink > 0;
  }
  struct stat status {};  // some sandboxes forbid statx()
  return ::fstat(descriptor, &status) != 0 || status.st_nlink > 0;
}

bool exists(const std::string& path) { return ::access(path.c_str(), F_OK) == 0; }

Status remove_file(const std::string& path) {
  if (::unlink(path.c_str()) != 0 && errno != ENOENT) {
    return system_error("remove", path, errno);
  }
  return {};
}

Status rename_file(const std::string& from, const std::string& to) {
  if (::rename(from.c_str(), to.c_str()) != 0) {
    return system_error("rename", from, errno);
  }
  return {};
}

std::vector<std::string> list_directory(const std::string& path) {
  std::vector<std::string> names;
  DIR* directory = ::opendir(path.c_str());
  if (directory == nullptr) {
    return names;
  }
  while (const dirent* entry = ::readdir(directory)) {
    const std::string name = entry->d_name;
    if (name != "." && name != "..") {
      names.push_back(name);
    }
  }
  ::closedir(directory);
  std::sort(names.begin(), names.end());
  return names;
}

std::optional<std::uint64_t> disk_space(const std::string& path) {
  struct statvfs status {};
  if (::statvfs(path.c_str(), &status) != 0) {
    return std::nullopt;
  }
  return static_cast<std::uint64_t>(status.f_bavail) * status.f_frsize;
}

}  // namespace ticketd::store
