#include "store/files/page_cache.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <system_error>
#include <vector>

#include "base/text/format.h"

namespace ticketd::store {
namespace {

constexpr std::uint64_t kReadBytes = 1 << 20;

/// O_DIRECT needs aligned memory.
struct alignas(4096) Page {
  std::array<char, 4096> bytes;
};

}  // namespace

void evict_from_cache(const std::string& path) {
  const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  if (!file) return;
  ::posix_fadvise(file.number(), 0, 0, POSIX_FADV_DONTNEED);
}

Status read_into_cache(const File& file, std::uint64_t bytes) {
  std::string part;
  for (std::uint64_t offset = 0, size = std::min(bytes, file.size()); offset < size;
       offset += kReadBytes) {
    part.resize(std::min(kReadBytes, size - offset));
    if (Status read = file.read(offset, part); !read) return read;
  }
  return {};
}

Status compare_disk_with_cache(const File& file, std::uint64_t offset, std::size_t bytes) {
  const int descriptor = ::open(file.name().c_str(), O_RDONLY | O_CLOEXEC | O_DIRECT);
  if (descriptor < 0) return {};
  std::vector<Page> on_disk(bytes / sizeof(Page));
  const ssize_t count = ::pread(descriptor, on_disk.data(), bytes, static_cast<off_t>(offset));
  const int error = errno;
  ::close(descriptor);
  if (count < 0 && error == EIO) return system_error("read", file.name(), error);
  std::string cached(static_cast<std::size_t>(std::max<ssize_t>(count, 0)), '\0');
  if (Status read = file.read(offset, cached); !read) return read;
  if (std::memcmp(cached.data(), on_disk.data(), cached.size()) == 0) return {};
  return Error{formatted("the disk does not have what was written to {} after byte {}", file.name(),
                         offset)};
}

void detach_mapping(const std::string& path) {
  std::error_code error;
  const std::string name = " " + std::filesystem::canonical(path, error).string();
  if (error) return;
  std::ifstream mappings("/proc/self/maps");
  for (std::string line; std::getline(mappings, line);) {
    if (!line.ends_with(name)) continue;
    void* begin = nullptr;
    void* end = nullptr;
    char dash = 0;
    if (!(std::istringstream(line) >> begin >> dash >> end)) return;
    const auto bytes =
        static_cast<std::size_t>(static_cast<char*>(end) - static_cast<char*>(begin));
    void* copy = ::mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (copy == MAP_FAILED) return;
    std::memcpy(copy, begin, bytes);
    if (::mremap(copy, bytes, bytes, MREMAP_MAYMOVE | MREMAP_FIXED, begin) == MAP_FAILED) {
      ::munmap(copy, bytes);
    }
    return;
  }
}

}  // namespace ticketd::store
