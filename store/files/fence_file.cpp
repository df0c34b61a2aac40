#include "store/files/fence_file.h"

#include "base/bytes.h"
#include "store/files/layout.h"
#include "store/files/small_file.h"

namespace ticketd::store {
namespace {

constexpr std::uint32_t kFenceFileVersion = 1;

}  // namespace

std::optional<FenceFile> FenceFile::read(const std::string& directory) {
  const std::string content = read_small_file(directory, kFenceFile);
  ByteReader in(content);
  if (in.u32() != kFenceFileVersion) return std::nullopt;
  return FenceFile{in.u64(), in.u64(), std::string(in.string(content.size())), in.u64()};
}

Status FenceFile::write(const std::string& directory) const {
  ByteWriter content;
  content.u32(kFenceFileVersion);
  content.u64(cluster_id);
  content.u64(served_ms);
  content.string(replacement);
  content.u64(replaced_ms);
  return write_small_file(directory, kFenceFile, kNewFenceFile, content.view());
}

}  // namespace ticketd::store
