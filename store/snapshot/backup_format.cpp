#include "store/snapshot/backup_format.h"

#include <algorithm>
#include <string_view>

#include "base/bytes.h"
#include "base/hash.h"
#include "base/text/format.h"

namespace ticketd::store {
namespace {

constexpr std::string_view kMagic = "tkbackup";
constexpr std::size_t kBackupPrologueBytes = 16;  // magic number, version and preface length
constexpr std::size_t kChecksumBytes = 8;
constexpr std::size_t kPrefaceBytesMax = 4 << 10;
constexpr std::size_t kProgramBytesMax = 64;
/// Releases before 2.0.0 wrote statistics after the time.
constexpr std::size_t kUnusedBytes = 16;

}  // namespace

std::string encode(const BackupPreface& preface) {
  ByteWriter body;
  body.u64(preface.cluster_id);
  body.u64(preface.time_s);
  body.bytes(std::string(kUnusedBytes, '\0'));
  body.string(std::string_view(preface.program).substr(0, kProgramBytesMax));
  ByteWriter out;
  out.bytes(kMagic);
  out.u32(kBackupVersion);
  out.u32(static_cast<std::uint32_t>(kBackupPrologueBytes + body.size() + kChecksumBytes));
  out.bytes(body.view());
  out.u64(hash64(out.view()));
  return out.take();
}

Result<BackupFile> BackupFile::open(const ReadableFile& file) {
  const std::string quoted = "'" + file.name() + "'";
  const Error damaged{formatted(
      "the backup {} is damaged or truncated: its header is unreadable. Use another backup",
      quoted)};
  std::string bytes(std::min<std::uint64_t>(file.size(), kBackupPrologueBytes), '\0');
  if (Status read = file.read(0, bytes); !read) return read.error();
  if (!bytes.starts_with(kMagic)) {
    return Error{quoted +
                 " is not a ticketd backup. If it is compressed or encrypted, unpack it first"};
  }
  ByteReader prologue(std::string_view(bytes).substr(kMagic.size()));
  const std::uint32_t version = prologue.u32();
  const std::size_t length = prologue.u32();
  if (!prologue.ok()) return damaged;
  if (version > kBackupVersion) {
    return Error{
        formatted("the backup {} has format {}, but this ticketd only reads formats up to {}: use "
                  "the newer ticketd that wrote it",
                  quoted, version, kBackupVersion)};
  }
  if (version == 0 || length < kBackupPrologueBytes + kChecksumBytes || length > kPrefaceBytesMax ||
      length > file.size()) {
    return damaged;
  }
  bytes.resize(length);
  if (Status read = file.read(0, bytes); !read) return read.error();
  const std::string_view hashed = std::string_view(bytes).substr(0, length - kChecksumBytes);
  ByteReader hash(std::string_view(bytes).substr(length - kChecksumBytes));
  ByteReader in(hashed.substr(kBackupPrologueBytes));
  BackupFile backup(file);
  backup.begin_ = length;
  backup.preface_.cluster_id = in.u64();
  backup.preface_.time_s = in.u64();
  in.bytes(kUnusedBytes);
  backup.preface_.program = in.string(kProgramBytesMax);
  if (hash.u64() != hash64(hashed) || !in.at_end()) return damaged;
  return backup;
}

}  // namespace ticketd::store
