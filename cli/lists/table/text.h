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

/// Gives the same text as table_text(), without holding the whole file.
class ListText {
 public:
  /// Returns the next bytes of the file as it was saved, and fewer than requested only at its end.
  using Source = std::function<Result<std::string>(std::size_t bytes)>;

  /// `encoding` may be empty.
  ListText(Source source, std::string encoding)
      : source_(std::move(source)), decoder_(std::move(encoding)) {}

  /// `saved` must outlive the source.
  static Source source_of(std::string_view saved);

  /// Returns at least the first kLayoutLines lines. The view is valid until read_records().
  Result<std::string_view> beginning();
  /// Calls `read` with each record, and adds its errors and the line number to `notes`. Below the
  /// first `title_lines`, a quoted cell may continue a record. `read` may change `columns`.
  Status read_records(const ListColumns& columns, std::size_t title_lines, ListNotes& notes,
                      const std::function<Status(std::string_view record)>& read);
  /// Returns true from the last record on.
  bool is_at_end() const { return is_complete_ && rest().empty(); }
  bool ends_with_newline() const { return ends_with_newline_; }

 private:
  std::string_view rest() const { return std::string_view(text_).substr(consumed_); }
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
