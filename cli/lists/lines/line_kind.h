// Decides what a line of a list is. treatment.h says what each command does with it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/lists/lines/numbers.h"
#include "cli/lists/lines/selection.h"
#include "cli/lists/table/columns.h"

namespace ticketd::cli {

enum class LineKind : std::uint8_t {
  kEmpty,
  /// A rule of a table, a footer such as "(3 rows)", or the header once more.
  kDecoration,
  kComment,
  /// Begins like a comment, but has the cells of an entry.
  kCommentedRow,
  /// Has the default titles, or the titles that --column names.
  kHeader,
  /// Has other titles.
  kUnknownHeader,
  /// Any text above the header and all entries.
  kTitle,
  kSum,
  /// Has a quote that is not closed.
  kUnreadable,
  /// Has more or fewer cells than the header.
  kMisshapen,
  /// An unescaped quote has joined several rows.
  kJoinedRows,
  /// Is left out by --where.
  kUnselected,
  /// Looks like an entry, but may be part of a summary.
  kAboveHeader,
  kUnnumbered,
  /// Repeats an entry.
  kCopy,
  /// A document, a take or a sequence.
  kEntry,

  // Only the exports of other programs have the following kinds.

  /// A text between the entries of a report, or below them.
  kHeading,
  /// A sum that has a count in place of the number.
  kCount,
  /// Has a word or a sign in place of the number.
  kPlaceholder,
  /// Has a number with another prefix than the format, such as a credit note.
  kOtherFormat,
  /// Repeats an entry, perhaps for another item of the same document.
  kItem,

  /// A line that would be skipped has this kind too, if it has any trace of a number.
  kMayBeEntry,
};

struct LineClass {
  LineKind kind;
  /// kMayBeEntry or nothing. It takes precedence.
  std::optional<LineKind> if_skipped{};
  /// A printed number that is a cell of such a line, if it is split at any separator.
  std::string_view hidden_number{};
};

struct ListLine {
  static ListLine of(std::string_view text, const ListColumns& columns);

  /// Has several lines of the file if a quoted cell does.
  std::string_view text;
  Result<std::vector<Cell>> cells;
  /// Unset if the cells do not fit the columns.
  std::optional<ListRow> row{};
};

/// All that the kind of a line depends on, besides the line itself.
struct LineContext {
  ListOptions options{};
  /// Empty unless the entries are documents.
  ListNumbers numbers{};
  ListColumns columns{","};
  LineSelection selection{options.where};
  /// The last header, or empty.
  std::string header{};
  /// The first line of the last entry.
  ListRow above{};
  /// True before the first header or entry.
  bool is_at_top = true;
  bool follows_title = false;
  /// True if a kHeader comes further down.
  bool awaits_header = false;
  /// True if `columns` come from a header further down.
  bool is_above_own_header = false;
  /// True for the output of `ticketd export`, which has neither decorations nor comments.
  bool is_literal = false;

  /// Returns true if the list does not seem to be written for ticketd.
  bool is_export() const {
    return options.describes_export() || !columns.has(ColumnRole::kReference);
  }
  LineKind kind_of_repetition() const { return is_export() ? LineKind::kItem : LineKind::kCopy; }
};

LineClass classify(const ListLine& line, const LineContext& context);
/// Returns true if a line of the kind kUnselected is a sum.
bool is_unselected_sum(const ListLine& line, const LineContext& context);

}  // namespace ticketd::cli
