#include "http/parser/text.h"

#include <algorithm>

namespace ticketd::http {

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
