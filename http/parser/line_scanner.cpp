#include "http/parser/line_scanner.h"

namespace ticketd::http {

namespace {

/// A line may contain all characters except control characters.
bool is_text(char c) { return (static_cast<unsigned char>(c) >= 0x20 && c != 0x7f) || c == '\t'; }

}  // namespace

LineScanner::Found LineScanner::next(std::string_view bytes, std::size_t& offset) {
  if (offset >= bytes.size()) return Found::kNothing;
  if (!after_carriage_return_) {
    if (const char c = bytes[offset]; c != '\r') {
      if (!line_has_text_ && (c == ' ' || c == '\t' || c == ':')) {
        return refuse(c == ':' ? "a header without a name" : "a line that starts with white space");
      }
      line_has_text_ = true;
      while (offset < bytes.size() && is_text(bytes[offset])) ++offset;
      if (offset == bytes.size()) return Found::kNothing;
    }
    if (const char c = bytes[offset]; c != '\r') {
      return refuse(c == '\n' ? "a line feed without a carriage return" : "a control character");
    }
    if (++offset == bytes.size()) {
      after_carriage_return_ = true;
      return Found::kNothing;
    }
  }
  if (bytes[offset] != '\n') {
    return refuse("a carriage return without a line feed");
  }
  ++offset;
  const bool had_text = line_has_text_;
  after_carriage_return_ = line_has_text_ = false;
  return had_text ? Found::kLine : Found::kEmptyLine;
}

LineScanner::Found LineScanner::refuse(std::string_view why) {
  error_ = why;
  return Found::kRefused;
}

}  // namespace ticketd::http
