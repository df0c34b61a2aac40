#include "store/files/fence_file.h"

#include "base/bytes.h"
#include "store/files/layout.h"
#include "store/files/small_file.h"

namespace ticketd::store {
namespace {

/// Each version appends its number and its fields. So a node that goes back to an earlier release
/// still finds its fence.
constexpr std::uint32_t kFirstFenceFileVersion = 1, kFenceFileVersion = 2;

}  // namespace

std::optional<FenceFile> FenceFile::read(const std::string& directory) {
  const std::string content = read_small_file(directory, kFenceFile);
  ByteReader in(content);
  if (in.u32() != kFirstFenceFileVersion) return std::nullopt;
  FenceFile file{in.u64(), in.u64(), std::string(in.string(content.size())), in.u64()};
  if (in.u32() != kFenceFileVersion) return file;
  file.replacement_id = in.u64();
  for (std::uint32_t left = in.u32(); left > 0 && in.ok(); --left) {
    file.prevailed_over.push_back(in.u64());
  }
  return file;
}

Status FenceFile::write(const std::string& directory) const {
  ByteWriter content;
  content.u32(kFirstFenceFileVersion);
  content.u64(cluster_id);
  content.u64(served_ms);
  content.string(replacement);
  content.u64(replaced_ms);
  content.u32(kFenceFileVersion);
  content.u64(replacement_id);
  content.u32(static_cast<std::uint32_t>(prevailed_over.size()));
  for (const std::uint64_t copy : prevailed_over) content.u64(copy);
  return write_small_file(directory, kFenceFile, kNewFenceFile, content.view());
}

}  // namespace ticketd::store
