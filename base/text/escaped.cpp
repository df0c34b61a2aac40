#include "base/text/escaped.h"

#include <algorithm>
#include <optional>

#include "base/digest.h"
#include "base/text/ascii.h"
#include "base/utf8.h"

namespace ticketd {
namespace {

/// Returns true for ASCII control characters, and for U+0080 to U+009F, which can also control a
/// terminal.
bool is_control(char32_t code) { return code < 0x20 || (code >= 0x7f && code < 0xa0); }

}  // namespace

std::string escaped(std::string_view bytes) {
  std::string out;
  while (!bytes.empty()) {
    const std::optional<Utf8Character> character = first_character(bytes);
    if (!character || bytes.front() == '\\' || is_control(character->code)) {
      out += "\\x" + hexadecimal(bytes.substr(0, 1));
      bytes.remove_prefix(1);
      continue;
    }
    out += bytes.substr(0, character->bytes);
    bytes.remove_prefix(character->bytes);
  }
  return out;
}

bool has_raw_bytes(std::string_view text) {
  while (!text.empty()) {
    const std::optional<Utf8Character> character = first_character(text);
    if (!character || is_control(character->code)) return true;
    text.remove_prefix(character->bytes);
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
