// Reads text files that people edit.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"

namespace ticketd {

/// Default size limit, which is ample for files that are edited by hand.
inline constexpr std::size_t kTextBytesMax = 1 << 20;

/// A file or a pipe that is read in parts.
class TextFile {
 public:
  /// Here or in read(), fails if the file is larger than `bytes_max`.
  static Result<TextFile> open(const std::string& path, std::size_t bytes_max);
  /// Like open(), but "-" means standard input.
  static Result<TextFile> open_input(const std::string& path, std::size_t bytes_max);
  /// Returns fewer than `bytes` bytes only at the end.
  Result<std::string> read(std::size_t bytes);
  std::size_t bytes_read() const { return bytes_read_; }
  /// For a pipe, returns bytes_read().
  std::size_t size() const { return std::max(size_, bytes_read_); }
  /// Returns the time of the last change, unless this is a pipe.
  std::optional<std::uint64_t> written_s() const { return written_s_; }

 private:
  static Result<TextFile> adopt(std::FILE* opened, const std::string& path, std::size_t bytes_max);
  Status check_size() const;

  std::string path_;
  std::shared_ptr<std::FILE> file_;
  std::size_t bytes_max_ = 0;
  std::size_t size_ = 0;
  std::size_t bytes_read_ = 0;
  std::optional<std::uint64_t> written_s_;
};

/// Reads the whole file, which may be a pipe. Fails if it is larger than `bytes_max`.
Result<std::string> read_text_file(const std::string& path, std::size_t bytes_max = kTextBytesMax);
/// Like read_text_file(), but "-" means standard input.
Result<std::string> read_input(const std::string& path, std::size_t bytes_max);

/// Returns the first character of `text` that is invisible or looks like a space, such as a
/// no-break space that was copied from a web page. Returns an empty view if there is none.
std::string_view hidden_blank_in(std::string_view text);

/// Like escaped(), but also shows hidden blanks as \xHH.
std::string escaped_with_blanks(std::string_view text);

/// Returns true if the text begins with one of the quotes that word processors substitute.
bool has_typographic_quote(std::string_view text);

}  // namespace ticketd
