#include "http/parser/line_scanner.h"

#include <bit>
#include <cstdint>
#include <cstring>

namespace ticketd::http {

namespace {

/// A line may contain all characters except control characters.
bool is_text(char c) { return (static_cast<unsigned char>(c) >= 0x20 && c != 0x7f) || c == '\t'; }

/// Returns a word with the highest bit set in each byte that is below 0x20 or equal to 0x7f.
std::uint64_t control_characters(std::uint64_t word) {
  constexpr std::uint64_t kEach = 0x0101'0101'0101'0101;
  // Adding 1 in seven bits maps these characters to 0 to 0x20. No sum carries into the next byte.
  const std::uint64_t rotated = ((word & (0x7f * kEach)) + kEach) & (0x7f * kEach);
  return ~((rotated + 0x5f * kEach) | word) & (0x80 * kEach);
}

/// Returns the position of the first character from `at` on that is not text, or the size.
std::size_t end_of_text(std::string_view bytes, std::size_t at) {
  std::uint64_t word = 0;
  for (; at + sizeof word <= bytes.size(); at += sizeof word) {
    std::memcpy(&word, bytes.data() + at, sizeof word);
    if (const std::uint64_t found = control_characters(word); found != 0) {
      constexpr bool kLittle = std::endian::native == std::endian::little;
      at +=
          static_cast<std::size_t>(kLittle ? std::countr_zero(found) : std::countl_zero(found)) / 8;
      if (bytes[at] != '\t') return at;
      break;
    }
  }
  while (at < bytes.size() && is_text(bytes[at])) ++at;
  return at;
}

}  // namespace

LineScanner::Found LineScanner::next(std::string_view bytes, std::size_t& offset) {
  if (offset >= bytes.size()) return Found::kNothing;
  if (!after_carriage_return_) {
    if (const char c = bytes[offset]; c != '\r') {
      if (!line_has_text_ && (c == ' ' || c == '\t' || c == ':')) {
        return refuse(c == ':' ? "a header without a name" : "a line that starts with white space");
      }
      line_has_text_ = true;
      offset = end_of_text(bytes, offset);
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
