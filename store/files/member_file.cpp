#include "store/files/member_file.h"

#include <utility>

#include "base/bytes.h"
#include "store/files/layout.h"
#include "store/files/small_file.h"
#include "store/lmdb/schema.h"

namespace ticketd::store {
namespace {

constexpr std::uint32_t kMemberFileVersion = 1;

}  // namespace

std::optional<MemberFile> MemberFile::read(const std::string& directory) {
  const std::string content = read_small_file(directory, kMemberFile);
  ByteReader in(content);
  if (in.u32() != kMemberFileVersion) return std::nullopt;
  Result<Identity> identity = decode_identity(in.string(content.size()));
  if (!identity) return std::nullopt;
  MemberFile member{*std::move(identity), in.u64(), in.u64(), {}};
  while (in.remaining() > 0) member.repaired_s.push_back(in.u64());
  return member;
}

Status MemberFile::write(const std::string& directory) const {
  ByteWriter content;
  content.u32(kMemberFileVersion);
  content.string(encode_identity(identity));
  content.u64(verified_s);
  content.u64(repairs);
  for (const std::uint64_t time_s : repaired_s) content.u64(time_s);
  return write_small_file(directory, kMemberFile, kNewMemberFile, content.view());
}

}  // namespace ticketd::store
