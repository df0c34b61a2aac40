// Chooses the encoding of a list, and refuses bytes that do not fit it.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/result.h"
#include "base/text/text_decoder.h"

namespace ticketd::cli {

/// Turns one file of a list into text, part by part. The encoding is the one that a byte order mark
/// names, or else --encoding, or else UTF-8. The mark goes first, because one option serves all
/// files of a command.
class ListDecoder {
 public:
  /// `option` is the value of --encoding, and may be empty.
  explicit ListDecoder(std::string option) : option_(std::move(option)) {}

  /// Like TextDecoder::decode(), but errors say what to do. The first part must have at least four
  /// bytes, unless it is the last.
  Result<std::string> decode(std::string_view saved, bool is_last);

 private:
  Status open(std::string_view beginning);
  /// Fails after the last part if the whole file is UTF-8, and --encoding has changed its letters.
  /// Nearly all bytes fit a code page, so only this keeps a stale option from garbling a register.
  Status check_option(std::string_view saved, const std::string& text, bool is_last);

  const std::string option_;
  bool has_mark_ = false;
  /// Unset until the first part.
  std::optional<TextDecoder> decoder_;
  /// Set while --encoding is in effect, and the file so far fits UTF-8 too.
  std::optional<TextDecoder> utf8_;
  bool differs_from_utf8_ = false;
};

/// Decodes a whole file. `encoding` is the value of --encoding, and may be empty.
Result<std::string> table_text(std::string_view saved, const std::string& encoding);

}  // namespace ticketd::cli
