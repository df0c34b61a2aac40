#include "store/files/seal.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <sstream>
#include <utility>

#include "store/files/durable.h"

namespace ticketd::store {
namespace {

/// Maximum expected duration of a database write. If the node is killed during a write, the next
/// start assumes that the node itself made any change within this time after before_write().
constexpr std::chrono::nanoseconds kLongestWrite = std::chrono::seconds(10);
constexpr std::size_t kTextBytesMax = 512;

/// Path of the current seal file, or an empty string. A fixed buffer, because break_seal() must not
/// allocate.
std::array<char, 4096> open_seal{};

/// Identity and change time of a file.
struct FileState {
  std::uint64_t inode = 0;
  /// The file's ctime, which programs cannot set.
  std::int64_t changed_ns = 0;
};

FileState state_of(const struct stat& status) {
  return {status.st_ino,
          std::int64_t{status.st_ctim.tv_sec} * 1'000'000'000 + status.st_ctim.tv_nsec};
}

/// The seal file is one line of text with these fields: the database's inode, the time range of the
/// database's last change, whether File::note_intact() is in effect, and a boot id. The seal is
/// valid only during that boot, or during any boot if `boot_id` is empty.
struct Content {
  FileState state;
  std::int64_t changed_until_ns = 0;
  bool noted = false;
  std::string boot_id;
};

std::string encode(const Content& content) {
  std::ostringstream out;
  out << content.state.inode << ' ' << content.state.changed_ns << ' ' << content.changed_until_ns
      << ' ' << content.noted << ' ' << content.boot_id << '\n';
  return out.str();
}

std::optional<Content> read(const File& file) {
  std::string text(std::min<std::uint64_t>(file.size(), kTextBytesMax), '\0');
  if (!file.read(0, text)) return std::nullopt;
  std::istringstream in(text);
  Content content;
  in >> content.state.inode >> content.state.changed_ns >> content.changed_until_ns >>
      content.noted;
  in.get();  // skip the space
  std::getline(in, content.boot_id);
  // A line without its newline is incomplete.
  return in.good() ? std::optional(content) : std::nullopt;
}

}  // namespace

Seal::Seal(std::string path, int database, std::string boot_id)
    : path_(std::move(path)), database_(database), boot_id_(std::move(boot_id)) {
  // Do not truncate an existing file, because file systems flush files early when they are
  // truncated and rewritten.
  auto file = File::open(path_, exists(path_) ? File::Mode::kReadWrite : File::Mode::kCreate);
  if (!file) return;
  file_.emplace(std::move(*file));
  file_->note_intact(true);
  noted_ = file_->is_noted_intact();
  if (path_.size() < open_seal.size()) {
    std::fill(std::copy(path_.begin(), path_.end(), open_seal.begin()), open_seal.end(), '\0');
  }
  after_write();
  // The new seal must be durable before the database changes, because the previous seal on the disk
  // may still show a clean shutdown.
  const int error = file_->try_sync();
  if (error == 0) return;
  if (error != ENOSPC && error != EDQUOT) fatal(system_error("sync", path_, error).message);
  (void)remove_file(path_);
  file_.reset();
}

Seal::~Seal() {
  if (path_ == open_seal.data()) open_seal.front() = '\0';
  if (writing_) {
    (void)remove_file(path_);
    return;
  }
  // Leave the seal unflushed on purpose. If a disk ignores flushes and loses database pages in a
  // power cut, it probably loses the seal too, and the next start verifies the database.
  noted_ = false;
  write(changed_ns_, "");
}

void Seal::before_write() {
  struct stat status {};
  if (::fstat(database_, &status) != 0 || state_of(status).changed_ns != changed_ns_) {
    // Another program has written the database, or one of our writes has failed. Remove the seal,
    // because updating it would hide that change from the next start.
    (void)remove_file(path_);
    file_.reset();
  }
  writing_ = true;
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  if (!boot_id_.empty()) write(std::chrono::nanoseconds(now + kLongestWrite).count(), boot_id_);
}

void Seal::after_write() {
  struct stat status {};
  if (::fstat(database_, &status) != 0) return;
  writing_ = false;
  inode_ = state_of(status).inode;
  changed_ns_ = state_of(status).changed_ns;
  if (!boot_id_.empty()) write(changed_ns_, boot_id_);
}

void Seal::write(std::int64_t changed_until_ns, const std::string& boot_id) {
  if (!file_) return;
  // Ignore errors. The old seal then no longer matches the database, which forces a verification.
  (void)file_->try_write(0, encode({{inode_, changed_ns_}, changed_until_ns, noted_, boot_id}));
}

std::string reason_to_verify(const std::string& database, const std::string& seal,
                             const std::string& boot_id) {
  const auto file = File::open(seal, File::Mode::kRead);
  const std::optional<Content> content = file ? read(*file) : std::nullopt;
  if (!content) return "its seal file is missing or unreadable";
  struct stat status {};
  const bool there = ::stat(database.c_str(), &status) == 0;
  const FileState now = state_of(status);
  if (!there || now.inode != content->state.inode || now.changed_ns < content->state.changed_ns ||
      now.changed_ns > content->changed_until_ns) {
    return "the database was copied, restored or changed since the node last used it";
  }
  if (content->boot_id.empty()) return "";
  if (content->boot_id != boot_id) return "the machine went down while the node was running";
  if (content->noted && !file->is_noted_intact()) {
    return "the file system may have been remounted since the node was killed";
  }
  return "";
}

std::optional<std::uint64_t> sealed_s(const std::string& seal) {
  const auto file = File::open(seal, File::Mode::kRead);
  const std::optional<Content> content = file ? read(*file) : std::nullopt;
  if (!content || content->state.changed_ns <= 0) return std::nullopt;
  return content->state.changed_ns / 1'000'000'000;
}

void break_seal() noexcept {
  if (open_seal.front() != '\0') ::unlink(open_seal.data());
}

}  // namespace ticketd::store
