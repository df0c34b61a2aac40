#include "http/parser/text.h"

#include <algorithm>
#include <array>

namespace ticketd::http {

namespace {

constexpr std::array<char, 256> lower_case_table() {
  std::array<char, 256> table{};
  for (std::size_t c = 0; c < table.size(); ++c) {
    table[c] = static_cast<char>(c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c);
  }
  return table;
}
constexpr std::array<char, 256> kLowerCase = lower_case_table();

char lower(char c) { return kLowerCase[static_cast<unsigned char>(c)]; }
bool is_space_or_tab(char c) { return c == ' ' || c == '\t'; }

}  // namespace

std::string_view trimmed(std::string_view text) {
  while (!text.empty() && is_space_or_tab(text.front())) text.remove_prefix(1);
  while (!text.empty() && is_space_or_tab(text.back())) text.remove_suffix(1);
  return text;
}

bool equals_ignoring_case(std::string_view text, std::string_view lower_case) {
  return text.size() == lower_case.size() &&
         std::equal(text.begin(), text.end(), lower_case.begin(),
                    [](char a, char b) { return lower(a) == b; });
}

std::optional<std::string> unquoted(std::string_view text) {
  if (text.size() < 2 || text.front() != '"' || text.back() != '"') {
    return std::nullopt;
  }
  text = text.substr(1, text.size() - 2);
  std::string said;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const bool escaped = text[i] == '\\';
    i += escaped ? 1 : 0;
    // Quotes and backslashes must be escaped, and no other character may be escaped.
    if (escaped != (i < text.size() && (text[i] == '"' || text[i] == '\\'))) {
      return std::nullopt;
    }
    said += text[i];
  }
  return said;
}

std::string_view take_element(std::string_view& list, char separator) {
  bool quoted = false;
  std::size_t end = 0;
  for (; end < list.size() && (quoted || list[end] != separator); ++end) {
    if (list[end] == '"') {
      quoted = !quoted;
    } else if (quoted && list[end] == '\\' && end + 1 < list.size()) {
      ++end;
    }
  }
  const std::string_view element = trimmed(list.substr(0, end));
  list.remove_prefix(std::min(end + 1, list.size()));
  return element;
}

}  // namespace ticketd::http
