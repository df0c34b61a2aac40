#include "store/files/small_file.h"

#include <algorithm>
#include <cstdint>

#include "base/bytes.h"
#include "base/hash.h"
#include "store/files/file.h"
#include "store/files/layout.h"

namespace ticketd::store {
namespace {

constexpr std::uint64_t kSmallFileBytesMax = 1 << 20;

}  // namespace

std::string read_small_file(const std::string& directory, std::string_view name) {
  const Result<File> file = File::open(in_directory(directory, name), File::Mode::kRead);
  if (!file) return {};
  std::string bytes(std::min(file->size(), kSmallFileBytesMax), '\0');
  if (!file->read(0, bytes)) return {};
  ByteReader checked(bytes);
  const std::uint64_t checksum = checked.u64();
  const std::string_view content = checked.bytes(checked.remaining());
  return hash64(content) == checksum ? std::string(content) : std::string();
}

Status write_small_file(const std::string& directory, std::string_view name,
                        std::string_view unfinished_name, std::string_view content) {
  ByteWriter checked;
  checked.u64(hash64(content));
  checked.bytes(content);
  const std::string unfinished = in_directory(directory, unfinished_name);
  Result<File> file = File::open(unfinished, File::Mode::kCreate);
  if (!file) return file.error();
  Status done = file->write(0, checked.view());
  if (done) done = file->sync();
  if (done) done = rename_file(unfinished, in_directory(directory, name));
  return done ? sync_directory(directory) : done;
}

}  // namespace ticketd::store
