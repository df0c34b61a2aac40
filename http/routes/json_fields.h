// Reads the parameters of a request from a JSON object.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace ticketd::http {

inline constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";

struct JsonField {
  std::string name;
  /// A string, or the digits of a whole number of 64 bits. Unset for any other value.
  std::optional<std::string> text;
  bool is_null = false;
  /// An object or an array, as JSON. Empty for any other value.
  std::string nested;
};

/// Returns the fields of an object in their order, including repeated ones. An array has no fields.
/// Zero bytes may follow, because C programs may send the terminator of a string.
Result<std::vector<JsonField>> read_json_fields(std::string_view body);

}  // namespace ticketd::http
