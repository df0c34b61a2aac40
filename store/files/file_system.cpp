#include "store/files/file_system.h"

#include <fcntl.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <sys/ioctl.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string_view>
#include <system_error>

#include "base/text/format.h"
#include "store/files/file.h"

namespace ticketd::store {

namespace {

constexpr std::uint32_t kCifs = 0xff534d42;
constexpr std::array<std::uint32_t, 7> kNetwork = {
    NFS_SUPER_MAGIC,  SMB_SUPER_MAGIC, SMB2_SUPER_MAGIC, kCifs,
    CEPH_SUPER_MAGIC, AFS_SUPER_MAGIC, V9FS_MAGIC};

/// Options of NFS and SMB that keep a lock on this machine, or a flush in the server's memory.
constexpr std::array<std::string_view, 4> kUnsafeMountOptions = {
    "local_lock=all", "local_lock=posix", "nobrl", "nostrictsync"};

/// Returns the mount options of the file system that contains `path`, from /proc/self/mountinfo.
std::string mount_options(const std::string& path) {
  const std::unique_ptr<char, void (*)(void*)> real(::realpath(path.c_str(), nullptr), std::free);
  if (real == nullptr) return "";
  const std::string_view wanted(real.get());
  std::ifstream mounts("/proc/self/mountinfo");
  std::string best;
  std::string options;
  for (std::string line; std::getline(mounts, line);) {
    std::size_t begin = 0;
    for (int field = 0; field < 4; ++field) begin = line.find(' ', begin) + 1;
    const std::string point = line.substr(begin, line.find(' ', begin) - begin);
    const bool holds =
        wanted.starts_with(point) &&
        (point == "/" || wanted.size() == point.size() || wanted[point.size()] == '/');
    if (holds && point.size() >= best.size()) {
      best = point;
      options = line.substr(line.rfind(' ') + 1);
    }
  }
  return options;
}

bool has_mount_option(const std::string& path, std::string_view option) {
  return ("," + mount_options(path) + ",").contains("," + std::string(option) + ",");
}

}  // namespace

Status check_mount(const std::string& path) {
  for (const std::string_view option : kUnsafeMountOptions) {
    if (!has_mount_option(path, option)) continue;
    return Error{
        formatted("the data directory {} is mounted with {}, which turns off locks or flushes at "
                  "the file server, so numbers could repeat. Move it to a local disk, or mount it "
                  "without nolock, local_lock, nobrl and nostrictsync",
                  path, option)};
  }
  return {};
}

bool is_in_memory(const std::string& path) {
  std::error_code fault;
  std::filesystem::path place =
      std::filesystem::weakly_canonical(std::filesystem::absolute(path, fault), fault);
  struct statfs status {};
  while (::statfs(place.c_str(), &status) != 0) {
    if (!place.has_relative_path()) return false;
    place = place.parent_path();
  }
  const auto type = static_cast<std::uint32_t>(status.f_type);
  return type == TMPFS_MAGIC || type == RAMFS_MAGIC;
}

std::optional<std::string> file_system_warning(const std::string& path) {
  struct statfs status {};
  if (::statfs(path.c_str(), &status) != 0) return std::nullopt;
  const auto type = static_cast<std::uint32_t>(status.f_type);
  const std::string place = formatted("the data directory {} is ", path);
  if (is_in_memory(path)) {
    return place +
           "in memory, so the data is lost when the machine stops. Choose a directory on a disk "
           "with --path";
  }
  if (std::ranges::contains(kNetwork, type)) {
    return place +
           "on a network file system, whose server may confirm a flush too early. Every ticket "
           "also has to wait for the network. Choose a local disk with --path";
  }
  if (type == OVERLAYFS_SUPER_MAGIC) {
    if (has_mount_option(path, "volatile")) {
      return place +
             "on a volatile overlay, which never flushes to disk: a power cut loses tickets. "
             "Choose a volume with --path";
    }
    return place +
           "on an overlay file system. In a container, the data is lost when the container is "
           "removed. Mount a volume at that directory, or point --path to a volume";
  }
  return std::nullopt;
}

void keep_reserve(const std::string& file, std::uint64_t bytes) {
  const std::optional<std::uint64_t> space = disk_space(file.substr(0, file.rfind('/')));
  if (exists(file) || !space || *space / 4 < bytes) return;
  const int descriptor = ::open(file.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0640);
  if (descriptor < 0) return;
  const bool kept = ::fallocate(descriptor, FALLOC_FL_KEEP_SIZE, 0, static_cast<off_t>(bytes)) == 0;
  ::close(descriptor);
  if (!kept) (void)remove_file(file);
}

void avoid_copies_on_write(const std::string& path) {
  const Descriptor directory(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!directory) return;
  int flags = 0;
  if (::ioctl(directory.number(), FS_IOC_GETFLAGS, &flags) == 0) {
    flags |= FS_NOCOW_FL;
    // This fails if the file system does not support it.
    ::ioctl(directory.number(), FS_IOC_SETFLAGS, &flags);
  }
}

}  // namespace ticketd::store
