#include "http/routes/json_fields.h"

#include <simdjson.h>

#include <cstddef>

namespace ticketd::http {
namespace {

namespace dom = simdjson::dom;

std::optional<std::string> text_of(dom::element value) {
  if (value.is_string()) return std::string(value.get_string().value());
  if (value.is_int64()) return std::to_string(value.get_int64().value());
  if (value.is_uint64()) return std::to_string(value.get_uint64().value());
  return std::nullopt;
}

}  // namespace

Result<std::vector<JsonField>> read_json_fields(std::string_view body) {
  if (!body.starts_with('{') && !body.starts_with('[')) return Error{"expected an object"};
  while (body.ends_with('\0')) body.remove_suffix(1);
  dom::parser parser;
  dom::element root;
  const std::size_t depth_max = body.size() / 2 + 1;
  simdjson::error_code error = parser.allocate(body.size(), depth_max);
  if (error == simdjson::SUCCESS) error = parser.parse(body.data(), body.size()).get(root);
  if (error != simdjson::SUCCESS) return Error{simdjson::error_message(error)};

  std::vector<JsonField> fields;
  dom::object object;
  if (root.get(object) != simdjson::SUCCESS) return fields;
  fields.reserve(object.size());
  for (const dom::key_value_pair field : object) {
    const dom::element value = field.value;
    fields.push_back({std::string(field.key), text_of(value), value.is_null(),
                      value.is_object() || value.is_array() ? simdjson::minify(value) : ""});
  }
  return fields;
}

}  // namespace ticketd::http
