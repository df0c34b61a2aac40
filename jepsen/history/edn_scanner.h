// Scans EDN, the format of history files.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <utility>

#include "base/text/format.h"

namespace ticketd::jepsen {

/// Thrown by Scanner, and caught by the parser that uses it.
struct Malformed {
  std::string what;
};

/// Scans one line. Commas count as white space.
class Scanner {
 public:
  explicit Scanner(std::string_view line) : line_(line) {}

  [[noreturn]] void fail(const std::string& what) const {
    throw Malformed{formatted("byte {}: {}", at_ + 1, what)};
  }

  /// Returns the next byte that is neither white space nor a comma, or 0 at the end.
  char peek() {
    while (at_ < line_.size() && (line_[at_] == ' ' || line_[at_] == ',' || line_[at_] == '\t')) {
      ++at_;
    }
    return at_ < line_.size() ? line_[at_] : '\0';
  }

  bool accept(char c) {
    if (peek() != c) return false;
    ++at_;
    return true;
  }

  void expect(char c) {
    if (!accept(c)) fail(std::string("expected ") + c);
  }

  /// Reads a keyword. Returns it without its colon.
  std::string_view keyword() {
    expect(':');
    const std::size_t begin = at_;
    while (at_ < line_.size() && in_keyword(line_[at_])) ++at_;
    if (at_ == begin) fail("expected a keyword");
    return line_.substr(begin, at_ - begin);
  }

  std::uint64_t number(std::uint64_t max = std::numeric_limits<std::uint64_t>::max()) {
    const char first = peek();
    if (first < '0' || first > '9') fail("expected a number");
    if (first == '0' && at_ + 1 < line_.size() && digit(line_[at_ + 1])) fail("leading zero");
    std::uint64_t value = 0;
    for (; at_ < line_.size() && digit(line_[at_]); ++at_) {
      if (__builtin_mul_overflow(value, 10, &value) ||
          __builtin_add_overflow(value, static_cast<std::uint64_t>(line_[at_] - '0'), &value)) {
        fail("the number is too large");
      }
    }
    if (at_ < line_.size() && line_[at_] == 'N') ++at_;
    if (value > max) fail(formatted("the number is above {}", max));
    return value;
  }

  /// Reads a quoted string. The result points into the line, or to `unescaped` if there are
  /// escapes.
  std::string_view text(std::string& unescaped) {
    expect('"');
    const std::size_t begin = at_;
    while (at_ < line_.size() && line_[at_] != '"' && line_[at_] != '\\') ++at_;
    if (at_ < line_.size() && line_[at_] == '"') return line_.substr(begin, at_++ - begin);
    unescaped.assign(line_.substr(begin, at_ - begin));
    for (; at_ < line_.size() && line_[at_] != '"'; ++at_) {
      unescaped += line_[at_] == '\\' ? escaped() : line_[at_];
    }
    if (at_ == line_.size()) fail("unterminated string");
    ++at_;
    return unescaped;
  }

 private:
  static bool digit(char c) { return c >= '0' && c <= '9'; }
  static bool in_keyword(char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || digit(c) || c == '-';
  }

  /// Decodes an escape sequence. Call this when the scanner is at the backslash. Afterwards, the
  /// scanner is at the last byte of the sequence.
  char escaped() {
    if (++at_ == line_.size()) fail("unterminated string");
    switch (line_[at_]) {
      case '"':
      case '\\':
        return line_[at_];
      case 'n':
        return '\n';
      case 'r':
        return '\r';
      case 't':
        return '\t';
      case 'u':
        return by_number();
      default:
        fail("unknown escape");
    }
  }

  char by_number() {
    unsigned value = 0;
    for (int left = 4; left > 0; --left) {
      if (++at_ == line_.size()) fail("unterminated string");
      const char c = line_[at_];
      const bool letter = c >= 'a' && c <= 'f';
      if (!letter && !digit(c)) fail("\\u must be followed by four digits of 0-9 and a-f");
      value = value * 16 + static_cast<unsigned>(letter ? c - 'a' + 10 : c - '0');
    }
    if (value >= 0x80) fail("\\u is only allowed for control characters");
    return static_cast<char>(value);
  }

  std::string_view line_;
  std::size_t at_ = 0;
};

}  // namespace ticketd::jepsen
