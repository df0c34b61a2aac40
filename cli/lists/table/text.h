// The text of a list, of which only a part is in memory at a time.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "base/result.h"
#include "cli/lists/lines/notes.h"
#include "cli/lists/table/columns.h"
#include "cli/lists/table/encoding.h"

namespace ticketd::cli {

/// Decodes a file, and splits it into records, without holding all of it.
class ListText {
 public:
  /// Returns the next bytes of the file as it was saved, and fewer than requested only at its end.
  using Source = std::function<Result<std::string>(std::size_t bytes)>;

  /// `encoding` may be empty.
  ListText(Source source, std::string encoding)
      : source_(std::move(source)), decoder_(std::move(encoding)) {}

  /// `saved` must outlive the source.
  static Source source_of(std::string_view saved);

  /// Returns at least the first_records(). The view is valid until read_records().
  Result<std::string_view> beginning();
  /// Calls `read` with each record, and adds its errors and the line number to `notes`.
  /// `columns` apply below `header_line`, and `read` may change them.
  Status read_records(const ListColumns& columns, std::size_t header_line, ListNotes& notes,
                      const std::function<Status(std::string_view record)>& read);
  /// Returns true from the last record on.
  bool is_at_end() const { return is_complete_ && rest().empty(); }
  bool ends_with_newline() const { return ends_with_newline_; }
  ListDecoder& decoder() { return decoder_; }

 private:
  std::string_view rest() const { return std::string_view(text_).substr(consumed_); }
  /// Returns true if more text could change the record above `below`.
  bool may_continue(std::string_view below) const {
    return !is_complete_ && below.size() < kLookaheadBytes;
  }
  /// Reads as much again as rest() has, or more. So a long line is searched only a few times.
  Status read_more();

  const Source source_;
  ListDecoder decoder_;
  std::string text_;
  std::size_t consumed_ = 0;
  bool is_complete_ = false;
  bool ends_with_newline_ = false;
};

}  // namespace ticketd::cli
