#include "store/files/fence_file.h"

#include "base/bytes.h"
#include "raft/configuration.h"
#include "store/files/layout.h"
#include "store/files/small_file.h"

namespace ticketd::store {
namespace {

/// Each version appends its number and its fields.
constexpr std::uint32_t kFenceFileVersion = 3;

void list_fields(auto& io, services::Is<fence::OtherCluster> auto& other) {
  io.hash(other.id);
  io.string(other.address, raft::Addresses::kMaxAddressBytes);
  if (io.present(other.seen)) io.nested(*other.seen);
  if (io.present(other.accepted)) io.nested(*other.accepted);
  if (io.present(other.has_ours)) io.nested(*other.has_ours);
  io.require(!other.accepted || other.accepted->cluster_id == other.id);
}

}  // namespace

std::optional<FenceFile> FenceFile::read(const std::string& directory) {
  const std::string content = read_small_file(directory, kFenceFile);
  services::FieldReader reader{ByteReader(content)};
  ByteReader& in = reader.in;
  if (in.u32() != 1) return std::nullopt;
  FenceFile file{in.u64()};
  fence::OldVerdicts verdicts;
  in.u64();  // the time of this cluster's first client
  verdicts.replacement = in.string(content.size());
  in.u64();  // the time of the replacement's first client
  if (in.u32() == 2) {
    verdicts.replacement_id = in.u64();
    for (std::uint32_t left = in.u32(); left > 0 && in.ok(); --left) {
      verdicts.prevailed_over.push_back(in.u64());
    }
  }
  if (in.u32() != kFenceFileVersion) {
    return FenceFile{file.cluster_id, verdicts.as_marks(), !verdicts.replacement.empty()};
  }
  reader.flag(file.was_replaced);
  for (std::uint32_t left = in.u32(); left > 0 && in.ok(); --left) {
    list_fields(reader, file.others.emplace_back());
  }
  return in.ok() ? std::optional(file) : std::nullopt;
}

Status FenceFile::write(const std::string& directory) const {
  services::FieldWriter writer;
  ByteWriter& out = writer.out;
  // Parts 1 and 2 have no verdicts. But 2.0.0 ignores a file without them, so a node that goes back
  // to that release would lose its fence.
  out.u32(1);
  out.u64(cluster_id);
  out.u64(0);
  out.string("");
  out.u64(0);
  out.u32(2);
  out.u64(0);
  out.u32(0);
  out.u32(kFenceFileVersion);
  writer.flag(was_replaced);
  out.u32(static_cast<std::uint32_t>(others.size()));
  for (const fence::OtherCluster& other : others) list_fields(writer, other);
  return write_small_file(directory, kFenceFile, kNewFenceFile, out.view());
}

}  // namespace ticketd::store
