#include "base/text/percent.h"

#include <algorithm>

#include "base/text/ascii.h"
#include "base/utf8.h"

namespace ticketd {

namespace {

bool is_plain(char c) {
  return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
         std::string_view("-._~/").contains(c);
}

std::string encoded_except(std::string_view text, bool (*is_kept)(char)) {
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  std::string encoded;
  for (const char c : text) {
    if (is_kept(c)) {
      encoded.push_back(c);
    } else {
      const auto value = static_cast<unsigned char>(c);
      encoded += {'%', kDigits[value >> 4], kDigits[value & 15]};
    }
  }
  return encoded;
}

}  // namespace

Result<std::string> percent_decoded(std::string_view text, Plus plus) {
  const std::size_t plain =
      std::min({text.find('%'), plus == Plus::kSpace ? text.find('+') : text.size(), text.size()});
  std::string decoded(text.substr(0, plain));
  for (std::size_t at = plain; at < text.size(); ++at) {
    if (text[at] == '+' && plus == Plus::kSpace) {
      decoded.push_back(' ');
    } else if (text[at] != '%') {
      decoded.push_back(text[at]);
    } else {
      const std::optional<char> byte = hexadecimal_byte(text.substr(at + 1));
      if (!byte) return Error{"contains a % that is not followed by two hexadecimal digits"};
      decoded.push_back(*byte);
      at += 2;
    }
  }
  if (!is_utf8(decoded)) {
    return Error{"is not UTF-8"};
  }
  return decoded;
}

std::string percent_encoded(std::string_view text) {
  return encoded_except(
      text, [](char c) { return is_plain(c) || static_cast<unsigned char>(c) >= 0x80; });
}

std::string query_encoded(std::string_view text) { return encoded_except(text, is_plain); }

std::string component_encoded(std::string_view text) {
  return encoded_except(text, [](char c) { return is_plain(c) && c != '/'; });
}

}  // namespace ticketd
