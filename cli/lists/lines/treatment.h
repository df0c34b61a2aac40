// What each command does with each kind of line. docs/invoices/lists.md explains it to users.
#pragma once

#include <cstddef>
#include <cstdint>
#include <iterator>

#include "cli/lists/lines/line_kind.h"

namespace ticketd::cli {

enum class Treatment : std::uint8_t {
  /// Take the line at its word. That fails unless it is a valid header or entry.
  kRead,
  /// Skip the line, and at most count it.
  kDrop,
  /// Skip the line, and say so.
  kNote,
  /// Skip the line, although it may be a document. `import` and `resume` ask first, and `check`
  /// names it in its report.
  kDoubt,
  /// Refuse the list.
  kFail,
};

struct Treatments {
  LineKind kind;
  /// For messages.
  const char* name;
  /// `ticketd import`, and the floors of a recovery.
  Treatment sequences;
  /// The actions of `ticketd series`, the last two with --no-strict.
  Treatment take, import, check, resume;
  /// `check` and `resume` by default.
  Treatment strict;
};

inline const Treatments& treatments_of(LineKind kind) {
  using enum LineKind;
  using enum Treatment;
  // A take cannot be undone, so it skips nothing that has text. For `resume`, a heading may be the
  // error that cut the export short, and another format may be one that the recovery has lost.
  // clang-format off
  static constexpr Treatments kTable[] = {
      //                          sequences  take    import  check   resume  strict
      {kEmpty,            "line",    kDrop,  kDrop,  kDrop,  kDrop,  kDrop,  kDrop},
      {kDecoration,       "line",    kDrop,  kDrop,  kDrop,  kDrop,  kDrop,  kDrop},
      {kComment,          "comment", kNote,  kFail,  kDrop,  kDrop,  kDrop,  kDrop},
      {kCommentedRow,     "comment", kNote,  kFail,  kFail,  kFail,  kFail,  kFail},
      {kHeader,           "header",  kRead,  kFail,  kRead,  kRead,  kRead,  kRead},
      {kUnknownHeader,    "header",  kNote,  kFail,  kNote,  kNote,  kNote,  kNote},
      {kTitle,            "title",   kNote,  kFail,  kNote,  kNote,  kNote,  kNote},
      {kSum,              "sum",     kRead,  kFail,  kNote,  kNote,  kNote,  kNote},
      {kUnreadable,       "line",    kFail,  kFail,  kFail,  kFail,  kFail,  kFail},
      {kMisshapen,        "line",    kFail,  kFail,  kFail,  kFail,  kFail,  kFail},
      {kJoinedRows,       "line",    kFail,  kFail,  kFail,  kFail,  kFail,  kFail},
      {kUnselected,       "line",    kDrop,  kDrop,  kDrop,  kDrop,  kDrop,  kDrop},
      {kAboveHeader,      "line",    kFail,  kFail,  kFail,  kRead,  kRead,  kRead},
      {kUnnumbered,       "line",    kFail,  kRead,  kRead,  kRead,  kRead,  kRead},
      {kCopy,             "line",    kRead,  kRead,  kDrop,  kRead,  kRead,  kRead},
      {kEntry,            "line",    kRead,  kRead,  kRead,  kRead,  kRead,  kRead},
      {kHeading,          "title",   kFail,  kFail,  kNote,  kNote,  kRead,  kRead},
      {kCount,            "sum",     kRead,  kFail,  kNote,  kDoubt, kDoubt, kRead},
      {kPlaceholder,      "line",    kFail,  kRead,  kNote,  kNote,  kNote,  kRead},
      {kOtherFormat,      "line",    kRead,  kRead,  kDoubt, kDoubt, kRead,  kRead},
      {kItem,             "line",    kRead,  kRead,  kDrop,  kDoubt, kNote,  kRead},
      {kMayBeEntry,       "line",    kNote,  kFail,  kNote,  kDoubt, kDoubt, kFail},
  };
  // clang-format on
  static_assert(std::size(kTable) == static_cast<std::size_t>(kMayBeEntry) + 1);
  return kTable[static_cast<std::size_t>(kind)];
}

}  // namespace ticketd::cli
