// Splits the request line and headers into lines, with stricter checks than llhttp.
#pragma once

#include <cstddef>
#include <string_view>

namespace ticketd::http {

/// Finds the ends of lines in data that arrives in pieces. A line ends with CR LF. To prevent
/// request smuggling, rejects everything that a proxy might interpret differently: a CR or LF
/// alone, control characters other than tab, and lines that begin with a space or tab (obsolete
/// line folding) or with a colon (a header without a name).
class LineScanner {
 public:
  enum class Found {
    /// The line is not complete.
    kNothing,
    kLine,
    kEmptyLine,
    kRefused,
  };

  /// Scans `bytes` from `offset` on, and moves `offset` to the byte after the line. After kRefused,
  /// error() has the reason, and reset() is required.
  Found next(std::string_view bytes, std::size_t& offset);

  std::string_view error() const { return error_; }
  void reset() { *this = {}; }

 private:
  Found refuse(std::string_view why);

  std::string_view error_;
  bool line_has_text_ = false;
  bool after_carriage_return_ = false;
};

}  // namespace ticketd::http
