// Reads the parameters of a request from a JSON object.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace ticketd::http {

struct JsonField {
  std::string name;
  /// A string, or the digits of a whole number of 64 bits. Unset for any other value.
  std::optional<std::string> text;
  bool is_null = false;
};

/// Returns the fields in their order, including repeated ones, or nullopt if the body is not a JSON
/// object. A zero byte ends the body, because C programs may send the terminator of a string.
std::optional<std::vector<JsonField>> read_json_fields(std::string_view body);

}  // namespace ticketd::http
