// Decodes and validates UTF-8.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

namespace ticketd {

struct Utf8Character {
  char32_t code = 0;
  std::size_t bytes = 0;
};

/// Returns nullopt if the text is empty, or does not begin with valid UTF-8.
std::optional<Utf8Character> first_character(std::string_view text);

/// Returns true for valid UTF-8: shortest encodings, no surrogates, nothing above U+10FFFF. Allows
/// NUL and control characters.
bool is_utf8(std::string_view text);

}  // namespace ticketd
