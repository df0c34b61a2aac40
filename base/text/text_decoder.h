// Turns the bytes of a file into text.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/result.h"

namespace ticketd {

/// Returns the encoding that the byte order mark at the start of a file names, or an empty view.
std::string_view marked_encoding(std::string_view beginning);

/// Converts one file to UTF-8 with iconv, whole or in parts. The text has no byte order mark at its
/// start, and its lines end with "\n".
class TextDecoder {
 public:
  /// `encoding` is a name from `iconv --list`. Fails if this system does not know it.
  static Result<TextDecoder> open(std::string_view encoding);

  /// Converts the next part, which may end inside a character unless it is the last. Fails, and
  /// names the line, if bytes do not fit the encoding or stand for NUL. Do not call it again then.
  Result<std::string> decode(std::string_view saved, bool is_last);

 private:
  TextDecoder(std::shared_ptr<void> converter, std::string_view encoding)
      : converter_(std::move(converter)), encoding_(encoding) {}

  /// Appends the output of iconv to `text`.
  Status append(std::string_view converted, std::string& text);
  Error misfit() const;

  std::shared_ptr<void> converter_;
  std::string encoding_;
  /// The first bytes of a character that the next part completes.
  std::string incomplete_;
  std::size_t line_ = 1;
  bool has_begun_ = false;
  bool follows_carriage_return_ = false;
};

/// Returns the text of a file with settings or secrets, with "\n" at the end of its lines. Only a
/// file with a byte order mark is converted. Any other keeps its bytes, because paths, passwords
/// and comments need not be UTF-8.
Result<std::string> plain_text(std::string_view saved);

}  // namespace ticketd
