// The OpenAPI description (http/openapi.json), which is compiled into the program.
#pragma once

#include <string_view>

namespace ticketd::http {

std::string_view openapi_json();

}  // namespace ticketd::http
