#include "http/routes/mentions.h"

#include <algorithm>
#include <string>

#include "base/text/ascii.h"

namespace ticketd::http {

namespace {

/// A field begins after one of these characters.
constexpr std::string_view kFieldBorders = "&?;,{<\n";
/// One of these characters separates a name from its value, or from an index.
constexpr std::string_view kNameEnds = "=:>[";

/// Returns the ASCII letters and digits of the text, in lower case.
std::string letters_of(std::string_view text) {
  std::string letters;
  for (const char given : text) {
    const char c = to_lower(given);
    if ((c >= 'a' && c <= 'z') || (c >= '0' && c <= '9')) letters += c;
  }
  return letters;
}

std::optional<std::string_view> find_letters(std::string_view letters, Names names) {
  if (letters.empty()) return std::nullopt;
  for (const std::string_view name : names) {
    if (to_lower(name.front()) == letters.front() && letters_of(name) == letters) return name;
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::string_view> find_mention(std::string_view text, Names names) {
  if (const auto name = find_letters(letters_of(text), names)) return name;
  for (std::string_view previous; !text.empty();) {
    const std::string_view field = text.substr(0, text.find_first_of(kFieldBorders));
    text.remove_prefix(std::min(field.size() + 1, text.size()));
    if (const std::size_t end = field.find_first_of(kNameEnds); end != std::string_view::npos) {
      // A part of a multipart form has its name as a value: form-data; name="count"
      const bool is_part = previous.ends_with("form-data");
      const std::string letters = letters_of(is_part ? field.substr(end) : field.substr(0, end));
      if (const auto name = find_letters(letters, names)) return name;
    }
    previous = field;
  }
  return std::nullopt;
}

}  // namespace ticketd::http
