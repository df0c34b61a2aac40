// Reads numbers and words in ASCII, whatever the locale is.
#pragma once

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace ticketd {

/// Returns nullopt unless the whole text is a number that fits into the type.
template <class Number = std::uint64_t, int kBase = 10>
[[gnu::flatten]] std::optional<Number> whole_number(std::string_view text) {
  Number value{};
  const char* const end = text.data() + text.size();
  const auto [stopped, fault] = std::from_chars(text.data(), end, value, kBase);
  return fault == std::errc() && stopped == end ? std::optional(value) : std::nullopt;
}

/// Reads the two hexadecimal digits at the start of the text.
inline std::optional<char> hexadecimal_byte(std::string_view text) {
  const auto byte = whole_number<unsigned char, 16>(text.substr(0, 2));
  return byte && text.size() >= 2 ? std::optional(static_cast<char>(*byte)) : std::nullopt;
}

constexpr char to_lower(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c; }

inline std::string in_lower_case(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) c = to_lower(c);
  return lower;
}

inline bool equals_ignoring_case(std::string_view one, std::string_view other) {
  return std::ranges::equal(one, other,
                            [](char a, char b) { return a == b || to_lower(a) == to_lower(b); });
}

/// Removes spaces and tabs at both ends.
inline std::string_view trimmed(std::string_view text) {
  while (text.starts_with(' ') || text.starts_with('\t')) text.remove_prefix(1);
  while (text.ends_with(' ') || text.ends_with('\t')) text.remove_suffix(1);
  return text;
}

}  // namespace ticketd
