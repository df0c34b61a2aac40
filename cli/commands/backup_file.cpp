#include "cli/commands/backup_file.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <utility>

#include "base/text/escaped.h"
#include "base/text/format.h"
#include "base/text/hex.h"
#include "base/text/times.h"
#include "cli/console.h"
#include "replica/services.h"

namespace ticketd::cli {

Result<BackupOutput> BackupOutput::open(const std::string& path) {
  BackupOutput output(path);
  if (path == "-") {
    if (::isatty(STDOUT_FILENO) == 0) return output;
    return Error{"cannot write a backup to a terminal: give a file name, or use a pipe"};
  }
  std::error_code ignored;
  const std::filesystem::file_status there = std::filesystem::status(path, ignored);
  if (std::filesystem::is_directory(there)) {
    return Error{formatted("'{}' is a directory: give the name of a file in it", path)};
  }
  // Refuse devices and directories, because the final rename would replace them.
  if (std::filesystem::exists(there) && !std::filesystem::is_regular_file(there)) {
    return Error{formatted(
        "'{}' is a device or a pipe: use - to write the backup to standard output", path)};
  }
  const std::string part = output.part();
  output.lock_ = ::open(part.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0640);
  if (output.lock_ < 0) return store::system_error("open", part, errno);
  if (::flock(output.lock_, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
    return Error{formatted("another backup to '{}' is in progress", path)};
  }
  Result<store::File> file = store::File::open(part, store::File::Mode::kCreate);
  if (!file) return file.error();
  output.file_ = *std::move(file);
  return output;
}

BackupOutput::BackupOutput(BackupOutput&& other) noexcept
    : path_(std::move(other.path_)),
      file_(std::exchange(other.file_, std::nullopt)),
      lock_(std::exchange(other.lock_, -1)),
      bytes_(other.bytes_) {}

BackupOutput::~BackupOutput() {
  if (file_) (void)store::remove_file(part());
  if (lock_ >= 0) ::close(lock_);
}

Status BackupOutput::write(std::string_view bytes) {
  Status written = file_ ? file_->write(bytes_, bytes) : print_result(bytes);
  bytes_ += bytes.size();
  return written;
}

Status BackupOutput::finish() {
  if (!file_) return {};
  if (Status synced = file_->sync(); !synced) return synced;
  if (Status renamed = store::rename_file(part(), path_); !renamed) return renamed;
  file_.reset();
  const std::string folder = std::filesystem::path(path_).parent_path().string();
  return store::sync_directory(folder.empty() ? "." : folder);
}

Result<std::unique_ptr<BackupReader>> BackupReader::open(const std::string& path) {
  // Check before the file is opened, because opening a named pipe waits for a writer.
  std::error_code ignored;
  if (path == "-" || std::filesystem::is_other(path, ignored)) {
    return Error{
        formatted("cannot read a backup from '{}': this command needs a file, not a pipe or a "
                  "device. Save the backup to a file, and give its name",
                  path)};
  }
  if (std::filesystem::is_directory(path, ignored)) {
    return Error{formatted("'{}' is a directory: give the name of a backup file", path)};
  }
  Result<store::File> file = store::File::open(path, store::File::Mode::kRead);
  if (!file) return file.error();
  std::unique_ptr<BackupReader> reader(new BackupReader(*std::move(file)));
  Result<store::BackupFile> backup = store::BackupFile::open(reader->file_);
  if (!backup) return backup.error();
  reader->backup_ = *std::move(backup);
  return reader;
}

Result<store::SnapshotReader> BackupReader::snapshot() const {
  Result<store::SnapshotReader> snapshot =
      store::SnapshotReader::open(*backup_, replica::machines());
  return snapshot ? std::move(snapshot) : unusable(snapshot.error());
}

Error BackupReader::unusable(const Error& reason) const {
  return Error{
      formatted("{}. Use another backup. This one was written by ticketd {}. If your ticketd is "
                "older, try again with the version that wrote the backup",
                reason.message, escaped(preface().program))};
}

std::string origin(const store::BackupPreface& preface) {
  const std::uint64_t now = now_s();
  return formatted("cluster {} and was made at {} ({}) by ticketd {}", hex(preface.cluster_id),
                   utc(preface.time_s),
                   now < preface.time_s ? "in the future, by this machine's clock"
                                        : span(now - preface.time_s) + " ago",
                   escaped(preface.program));
}

}  // namespace ticketd::cli
