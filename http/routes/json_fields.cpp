#include "http/routes/json_fields.h"

#include <simdjson.h>

#include <charconv>
#include <cstddef>
#include <cstdint>
#include <system_error>

namespace ticketd::http {
namespace {

namespace dom = simdjson::dom;

template <class Integer>
bool overflows(std::string_view token) {
  Integer value = 0;
  const char* const end = token.data() + token.size();
  return std::from_chars(token.data(), end, value) ==
         std::from_chars_result{end, std::errc::result_out_of_range};
}

/// simdjson refuses the whole body for an integer beyond 64 bits, although that is valid JSON.
/// Appends ".0" to each such integer, so that only its field is refused, by name.
std::string with_huge_integers_as_floats(std::string_view body) {
  std::string rewritten;
  for (bool is_quoted = false; !body.empty();) {
    std::size_t length = is_quoted ? 0 : body.find_first_not_of("0123456789+-.eE");
    if (length == 0) length = body.front() == '\\' ? 2 : 1;
    const std::string_view token = body.substr(0, length);
    body.remove_prefix(token.size());
    if (token == "\"") is_quoted = !is_quoted;
    rewritten += token;
    if (token.front() == '-' ? overflows<std::int64_t>(token) : overflows<std::uint64_t>(token)) {
      rewritten += ".0";
    }
  }
  return rewritten;
}

std::optional<std::string> text_of(dom::element value) {
  if (value.is_string()) return std::string(value.get_string().value());
  if (value.is_int64()) return std::to_string(value.get_int64().value());
  if (value.is_uint64()) return std::to_string(value.get_uint64().value());
  return std::nullopt;
}

}  // namespace

std::optional<std::vector<JsonField>> read_json_fields(std::string_view body) {
  body = body.substr(0, body.find('\0'));
  dom::parser parser;
  const std::size_t depth_max = body.size() / 2 + 1;
  if (parser.allocate(body.size(), depth_max) != simdjson::SUCCESS) return std::nullopt;
  dom::object object;
  const auto parses = [&](std::string_view text) {
    return parser.parse(text.data(), text.size()).get(object) == simdjson::SUCCESS;
  };
  if (!parses(body) && !parses(with_huge_integers_as_floats(body))) return std::nullopt;

  std::vector<JsonField> fields;
  fields.reserve(object.size());
  for (const dom::key_value_pair field : object) {
    fields.push_back({std::string(field.key), text_of(field.value), field.value.is_null()});
  }
  return fields;
}

}  // namespace ticketd::http
