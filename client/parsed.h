// Definitions for the parsers of all protocols.
#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <string_view>
#include <system_error>

namespace ticketd::client {

/// Result of a function that parses the first message in the received bytes. The function removes
/// the message from its input only if it returns kWhole.
enum class Parsed : std::uint8_t { kWhole, kNeedMore, kMalformed };

/// Maximum length of an HTTP body, or of a string in a reply.
inline constexpr std::uint64_t kTextBytesMax = 1 << 20;

/// Converts a text to a number. Returns nullopt unless the whole text is a number.
template <class T>
std::optional<T> parse_number(std::string_view text, int base = 10) {
  T value{};
  const char* const end = text.data() + text.size();
  const auto [stopped, fault] = std::from_chars(text.data(), end, value, base);
  return fault == std::errc() && stopped == end ? std::optional(value) : std::nullopt;
}

}  // namespace ticketd::client
