// Chooses the encoding of a list, and refuses the list if a used cell depends on a doubtful choice.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "base/text/text_decoder.h"
#include "cli/options/list_options.h"

namespace ticketd::cli {

/// Turns one file of a list into text, part by part. The encoding is the one that a byte order mark
/// names, or else --encoding. The mark goes first, because one option serves all files of a
/// command. Without either, the text keeps its bytes, and may not be UTF-8.
///
/// The encoding is in doubt if such a file is not UTF-8, or if --encoding changes a file that is.
/// Only the ASCII cells are certain then. So call use() with each cell that affects the result, and
/// end with check_used().
class ListDecoder {
 public:
  /// `option` is the value of --encoding, and may be empty.
  explicit ListDecoder(std::string option) : option_(std::move(option)) {}

  /// Like TextDecoder::decode(), but errors say what to do. The first part must have at least four
  /// bytes, unless it is the last.
  Result<std::string> decode(std::string_view saved, bool is_last);

  /// `line` is 0 if it is unknown.
  void use(std::string_view cell, std::size_t line);
  /// Calls use() with the titles that could name a used column in some encoding.
  void use_titles(const std::vector<std::string>& titles, const ListOptions& options,
                  std::size_t line);
  /// Fails if the encoding is in doubt, and a used cell is not ASCII. Report this error before any
  /// other, because it may have caused them.
  Status check_used() const;
  /// Returns a line to append to other errors, or "" if the encoding is not in doubt.
  std::string hint() const;

 private:
  struct Doubt {
    std::string cause, advice;
  };

  Status open(std::string_view beginning);
  /// Changes only the line endings.
  Result<std::string> keep_bytes(std::string_view saved, bool is_last);
  /// Doubts --encoding after the last part if it has changed the letters of a file in UTF-8.
  /// Nearly all bytes fit a code page, so only this keeps a stale option from garbling a register.
  void check_option(std::string_view saved, const std::string& text, bool is_last);

  const std::string option_;
  bool has_mark_ = false;
  /// Unset until the first part.
  std::optional<TextDecoder> decoder_;
  /// Set while --encoding is in effect, and the file so far fits UTF-8 too.
  std::optional<TextDecoder> utf8_;
  bool differs_from_utf8_ = false;
  bool follows_carriage_return_ = false;
  std::optional<Doubt> doubt_;
  /// Names the first used cell that is not ASCII. Empty if there is none.
  std::string used_;
};

bool is_ascii(std::string_view text);

}  // namespace ticketd::cli
