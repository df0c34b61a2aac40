#include "server/status/html.h"

#include <algorithm>
#include <iterator>

#include "base/text/format.h"
#include "base/utf8.h"

namespace ticketd::status {

namespace {

constexpr std::string_view kReplacement = "\xef\xbf\xbd";  // U+FFFD

bool is_control(char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7f; }

struct Range {
  std::uint32_t first;
  std::uint32_t last;
};
/// Control characters, unusual spaces, direction marks, joiners and fillers.
constexpr Range kHidden[] = {
    {0x80, 0xa0},     {0xad, 0xad},     {0x34f, 0x34f},    {0x61c, 0x61c},   {0x115f, 0x1160},
    {0x1680, 0x1680}, {0x17b4, 0x17b5}, {0x180b, 0x180f},  {0x2000, 0x200f}, {0x2028, 0x202f},
    {0x205f, 0x206f}, {0x2800, 0x2800}, {0x3000, 0x3000},  {0x3164, 0x3164}, {0xfeff, 0xfeff},
    {0xffa0, 0xffa0}, {0xfff9, 0xfffb}, {0xe0000, 0xe0fff}};

bool is_hidden(std::uint32_t character) {
  return std::any_of(std::begin(kHidden), std::end(kHidden), [character](const Range& range) {
    return range.first <= character && character <= range.last;
  });
}

/// Returns text such as "U+202E".
std::string code_name(std::uint32_t code) { return formatted("U+{:04X}", code); }

}  // namespace

/// Replaces control characters and invalid UTF-8 with a replacement character.
Html& Html::operator<<(std::string_view text) {
  const bool utf8 = is_utf8(text);
  for (const char c : text) {
    if (c == '&') {
      out_ += "&amp;";
    } else if (c == '<') {
      out_ += "&lt;";
    } else if (c == '>') {
      out_ += "&gt;";
    } else if (c == '"') {
      out_ += "&quot;";
    } else if (c == '\'') {
      out_ += "&#39;";
    } else if (is_control(c) || (!utf8 && static_cast<unsigned char>(c) >= 0x80)) {
      out_ += kReplacement;
    } else {
      out_ += c;
    }
  }
  return *this;
}

Html visible(std::string_view text, bool whole) {
  Html out;
  if (!is_utf8(text)) return out << text;
  std::size_t shown = 0;  // number of bytes of `text` already copied to `out`
  for (std::size_t at = 0, bytes = 0; at < text.size(); at += bytes) {
    const Utf8Character decoded = first_character(text.substr(at)).value();
    bytes = decoded.bytes;
    const std::string_view character = text.substr(at, bytes);
    const bool is_end = at == 0 || at + 1 == text.size();
    const bool is_blank = character == " " && (is_end ? whole : text[at - 1] == ' ');
    if (!is_blank && !is_hidden(decoded.code)) continue;
    out << text.substr(shown, at - shown) << "<bdi class=\"hidden\" data-is=\""
        << (is_blank ? "\u2423" : code_name(decoded.code)) << "\">" << character << "</bdi>";
    shown = at + bytes;
  }
  return out << text.substr(shown);
}

}  // namespace ticketd::status
