#include "store/files/member_file.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "base/hash.h"
#include "store/files/file.h"
#include "store/files/layout.h"
#include "store/lmdb/schema.h"

namespace ticketd::store {
namespace {

constexpr std::uint32_t kMemberFileVersion = 1;
constexpr std::uint64_t kMemberFileBytesMax = 1 << 20;

}  // namespace

std::optional<MemberFile> MemberFile::read(const std::string& directory) {
  const Result<File> file = File::open(in_directory(directory, kMemberFile), File::Mode::kRead);
  if (!file) return std::nullopt;
  std::string bytes(std::min(file->size(), kMemberFileBytesMax), '\0');
  if (!file->read(0, bytes)) return std::nullopt;
  ByteReader checked(bytes);
  const std::uint64_t checksum = checked.u64();
  const std::string_view content = checked.bytes(checked.remaining());
  ByteReader in(content);
  if (hash64(content) != checksum || in.u32() != kMemberFileVersion) return std::nullopt;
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
  ByteWriter checked;
  checked.u64(hash64(content.view()));
  checked.bytes(content.view());
  const std::string unfinished = in_directory(directory, kNewMemberFile);
  Result<File> file = File::open(unfinished, File::Mode::kCreate);
  if (!file) return file.error();
  Status done = file->write(0, checked.view());
  if (done) done = file->sync();
  if (done) done = rename_file(unfinished, in_directory(directory, kMemberFile));
  return done ? sync_directory(directory) : done;
}

}  // namespace ticketd::store
