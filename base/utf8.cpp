#include "base/utf8.h"

#include <utf8proc.h>

#include <algorithm>

namespace ticketd {

std::optional<Utf8Character> first_character(std::string_view text) {
  utf8proc_int32_t code = 0;
  const utf8proc_ssize_t bytes = utf8proc_iterate(
      reinterpret_cast<const utf8proc_uint8_t*>(text.data()), std::ssize(text), &code);
  if (bytes <= 0) return std::nullopt;
  return Utf8Character{static_cast<char32_t>(code), static_cast<std::size_t>(bytes)};
}

bool is_utf8(std::string_view text) {
  if (std::ranges::all_of(text, [](unsigned char byte) { return byte < 0x80; })) return true;
  while (const auto character = first_character(text)) text.remove_prefix(character->bytes);
  return text.empty();
}

}  // namespace ticketd
