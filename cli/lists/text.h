// The text of a list, of which only a part is in memory at a time.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "base/result.h"

namespace ticketd::cli {

/// Gives the same text as table_text(). Only UTF-16 is read as a whole.
class ListText {
 public:
  /// Returns the next bytes of the file as it was saved, and fewer than requested only at its end.
  using Source = std::function<Result<std::string>(std::size_t bytes)>;

  explicit ListText(Source source) : source_(std::move(source)) {}

  /// The text that was read, and not consumed. Valid until read_more().
  std::string_view rest() const { return std::string_view(text_).substr(consumed_); }
  /// Consumes all but the last `bytes` bytes of rest().
  void keep(std::size_t bytes) { consumed_ = text_.size() - bytes; }
  /// Reads as much again as rest() has, or more. So a long line is searched only a few times.
  Status read_more();
  /// Returns true if the whole file was read.
  bool is_complete() const { return is_complete_; }
  bool ends_with_newline() const { return ends_with_newline_; }

 private:
  Result<std::string> read_first();
  Result<std::string> read_next(std::size_t bytes);

  const Source source_;
  std::string text_;
  std::size_t consumed_ = 0;
  bool has_begun_ = false;
  bool is_complete_ = false;
  bool ends_with_carriage_return_ = false;
  bool ends_with_newline_ = false;
};

}  // namespace ticketd::cli
