// Collects messages and counts about the lines of a list.
#pragma once

#include <cstddef>
#include <string>

#include "base/result.h"
#include "base/text/format.h"

namespace ticketd::cli {

/// Keeps the first few messages of a kind, and counts the others.
class SomeMessages {
 public:
  void add(const std::string& message) {
    if (++count_ <= kShownMax) text_ += (count_ == 1 ? "" : "\n  ") + message;
  }
  bool empty() const { return count_ == 0; }
  std::string text() const {
    return count_ <= kShownMax ? text_
                               : formatted("{}\n  ... and {} more", text_, count_ - kShownMax);
  }

 private:
  static constexpr std::size_t kShownMax = 20;
  std::string text_;
  std::size_t count_ = 0;
};

struct ListNotes {
  /// The line that is being read.
  std::size_t line_number = 0;
  SomeMessages errors, skipped, merged;
  /// Lines that `import` or `resume` asks about.
  SomeMessages doubts;
  /// Counts of skipped lines.
  std::size_t empty = 0, unnumbered = 0, repeated = 0;
  /// Number of documents without a reference.
  std::size_t unnamed = 0;
  std::size_t cut_reasons = 0;
  /// True if a number has no format of its series.
  bool has_other_formats = false;

  std::string at_line(const std::string& text) const {
    return formatted("line {}: {}", line_number, text);
  }
};

/// Counts a skipped line, and returns success.
inline Status skip_counted(std::size_t& lines) {
  ++lines;
  return {};
}

}  // namespace ticketd::cli
