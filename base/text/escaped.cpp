#include "base/text/escaped.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "base/digest.h"
#include "base/text/ascii.h"

namespace ticketd {
namespace {

std::uint32_t byte_at(std::string_view bytes, std::size_t at) {
  return static_cast<unsigned char>(bytes[at]);
}

/// Returns the length of the first character, or 0 if it is invalid.
std::size_t utf8_length(std::string_view bytes) {
  const std::uint32_t lead = byte_at(bytes, 0);
  const std::size_t length = lead < 0x80   ? 1
                             : lead < 0xc0 ? 0
                             : lead < 0xe0 ? 2
                             : lead < 0xf0 ? 3
                                           : 4;
  if (length == 0 || length > bytes.size() || lead > 0xf4) {
    return 0;
  }
  std::uint32_t character = length == 1 ? lead : lead & (0xffu >> (length + 1));
  for (std::size_t i = 1; i < length; ++i) {
    if ((byte_at(bytes, i) & 0xc0) != 0x80) {
      return 0;
    }
    character = character << 6 | (byte_at(bytes, i) & 0x3f);
  }
  constexpr std::uint32_t kLeast[] = {0, 0, 0x80, 0x800, 0x10000};
  const bool surrogate = character >= 0xd800 && character < 0xe000;
  return character >= kLeast[length] && character <= 0x10ffff && !surrogate ? length : 0;
}

/// Returns true for ASCII control characters, and for U+0080 to U+009F, which can also control a
/// terminal.
bool is_control(std::string_view character) {
  const std::uint32_t lead = byte_at(character, 0);
  return lead < 0x20 || lead == 0x7f || (lead == 0xc2 && byte_at(character, 1) < 0xa0);
}

}  // namespace

std::string escaped(std::string_view bytes) {
  std::string out;
  while (!bytes.empty()) {
    const std::size_t length = utf8_length(bytes);
    if (length == 0 || bytes.front() == '\\' || is_control(bytes.substr(0, length))) {
      out += "\\x" + hexadecimal(bytes.substr(0, 1));
      bytes.remove_prefix(1);
      continue;
    }
    out += bytes.substr(0, length);
    bytes.remove_prefix(length);
  }
  return out;
}

bool has_raw_bytes(std::string_view text) {
  while (!text.empty()) {
    const std::size_t length = utf8_length(text);
    if (length == 0 || is_control(text.substr(0, length))) return true;
    text.remove_prefix(length);
  }
  return false;
}

Result<std::string> unescaped(std::string_view text) {
  std::string bytes;
  while (!text.empty()) {
    if (text.front() != '\\') {
      const std::string_view plain = text.substr(0, text.find('\\'));
      bytes += plain;
      text.remove_prefix(plain.size());
      continue;
    }
    const auto byte = text.starts_with("\\x") ? hexadecimal_byte(text.substr(2)) : std::nullopt;
    if (!byte) return Error{"a backslash is only allowed in \\xHH, which stands for one byte"};
    bytes += *byte;
    text.remove_prefix(4);
  }
  return bytes;
}

std::string shell_quoted(const std::string& text) {
  constexpr std::string_view kPlain =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_@%+=:,./-";
  if (!text.empty() && text.find_first_not_of(kPlain) == std::string::npos) return text;
  std::string quoted = "'";
  for (const char c : text) quoted += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return quoted + "'";
}

}  // namespace ticketd
