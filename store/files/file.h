// Reads and writes files at offsets. A successful call has transferred all bytes, and errors name
// the file.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "store/files/descriptor.h"

namespace ticketd::store {

/// A file that can be read at any offset. It may also be part of a larger file, or a file on a
/// different node.
class ReadableFile {
 public:
  virtual ~ReadableFile() = default;
  /// The name for error messages.
  virtual const std::string& name() const = 0;
  virtual std::uint64_t size() const = 0;
  /// Fills `out` completely. Fails if the file is too short.
  virtual Status read(std::uint64_t offset, std::span<char> out) const = 0;
};

/// A file that can be read and written at offsets. The simulator has its own implementation. Any
/// thread may read, but only one at a time may write.
class BlockFile : public ReadableFile {
 public:
  /// Writes all of `bytes`. After an error, any part of them may have been written.
  virtual Status write(std::uint64_t offset, std::string_view bytes) = 0;
  /// Makes all earlier writes durable. After an error, it is unknown which of them are durable.
  virtual Status sync() = 0;
};

/// A file of the operating system.
class File : public BlockFile {
 public:
  enum class Mode { kRead, kReadWrite, kCreate };

  /// kCreate creates an empty file, and replaces the file if it exists.
  static Result<File> open(const std::string& path, Mode mode);

  const std::string& name() const override { return path_; }
  std::uint64_t size() const override;
  Status read(std::uint64_t offset, std::span<char> out) const override;
  Status write(std::uint64_t offset, std::string_view bytes) override;
  Status sync() override;

  /// Like write(), but returns 0 or the system's error number.
  int try_write(std::uint64_t offset, std::string_view bytes);
  int try_sync();

  /// Returns false if the file was deleted while it was open.
  bool has_name() const;
  /// Sets or clears a flag that means "no write to this file was lost". The kernel keeps the flag
  /// in memory, so it survives the end of this process. It is lost on a reboot or a remount, and
  /// when the kernel evicts the file's inode.
  void note_intact(bool intact) const;
  bool is_noted_intact() const;

 private:
  File(std::string path, int descriptor) : path_(std::move(path)), descriptor_(descriptor) {}
  Error failed(const char* what, int error) const;

  std::string path_;
  Descriptor descriptor_;
};

/// Makes the creation, renaming and removal of files in the directory durable.
Status sync_directory(const std::string& path);
bool exists(const std::string& path);
/// Removes the file. Also succeeds if it does not exist.
Status remove_file(const std::string& path);
Status rename_file(const std::string& from, const std::string& to);
/// See File::has_name().
bool has_name(int descriptor);

/// Returns the names of the files in the directory, or an empty list if it cannot be read.
std::vector<std::string> list_directory(const std::string& path);

/// Returns the free bytes on the file system that contains `path`, or nullopt if that is not known.
std::optional<std::uint64_t> disk_space(const std::string& path);

/// Returns an id of the current boot, or an empty string if it is not available.
std::string running_boot();

/// Returns the error "cannot WHAT PATH: REASON".
Error system_error(std::string_view what, std::string_view path, int error);

}  // namespace ticketd::store
