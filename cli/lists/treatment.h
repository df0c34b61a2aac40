// What each command does with each kind of line. docs/lists.md has this table for users.
#pragma once

#include <algorithm>
#include <cstdint>

#include "cli/lists/line_kind.h"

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
  /// The actions of `ticketd series`.
  Treatment take, import, check, resume;
};

inline const Treatments& treatments_of(LineKind kind) {
  using enum LineKind;
  using enum Treatment;
  // A take cannot be undone, so it skips nothing that has text. For `resume`, a heading may be the
  // error that cut the export short, and another format may be one that the recovery has lost.
  // clang-format off
  static constexpr Treatments kTable[] = {
      //                          sequences  take    import  check   resume
      {kEmpty,            "line",    kDrop,  kDrop,  kDrop,  kDrop,  kDrop},
      {kDecoration,       "line",    kDrop,  kDrop,  kDrop,  kDrop,  kDrop},
      {kComment,          "comment", kNote,  kFail,  kDrop,  kDrop,  kDrop},
      {kCommentedRow,     "comment", kNote,  kFail,  kFail,  kFail,  kFail},
      {kHeader,           "header",  kRead,  kFail,  kRead,  kRead,  kRead},
      {kUnknownHeader,    "header",  kNote,  kFail,  kNote,  kNote,  kNote},
      {kTitle,            "title",   kNote,  kFail,  kNote,  kNote,  kNote},
      {kSum,              "sum",     kRead,  kFail,  kNote,  kNote,  kNote},
      {kUnreadable,       "line",    kFail,  kFail,  kFail,  kFail,  kFail},
      {kMisshapen,        "line",    kFail,  kFail,  kFail,  kFail,  kFail},
      {kJoinedRows,       "line",    kFail,  kFail,  kFail,  kFail,  kFail},
      {kUnnumbered,       "line",    kFail,  kRead,  kRead,  kRead,  kRead},
      {kCopy,             "line",    kRead,  kRead,  kDrop,  kRead,  kRead},
      {kEntry,            "line",    kRead,  kRead,  kRead,  kRead,  kRead},
      {kHeading,          "title",   kFail,  kRead,  kNote,  kNote,  kRead},
      {kCount,            "sum",     kRead,  kFail,  kNote,  kNote,  kNote},
      {kPlaceholder,      "line",    kFail,  kRead,  kNote,  kNote,  kNote},
      {kOtherFormat,      "line",    kRead,  kRead,  kDoubt, kNote,  kRead},
      {kItem,             "line",    kRead,  kRead,  kDrop,  kDrop,  kDrop},
  };
  // clang-format on
  return *std::ranges::find(kTable, kind, &Treatments::kind);
}

}  // namespace ticketd::cli
