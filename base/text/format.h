// Builds messages from format strings, with the syntax of std::format:
//
//   return Error{formatted("node {} does not answer at {}", id, address)};
#pragma once

#include <format>
#include <string>
#include <string_view>

namespace ticketd {

/// Not a template, so that the formatting code is compiled only once. Calling std::format instead
/// would add seconds to the compilation of each file.
std::string vformatted(std::string_view format, std::format_args arguments);

/// The compiler checks the format against the arguments.
template <class... Arguments>
std::string formatted(std::format_string<const Arguments&...> format,
                      const Arguments&... arguments) {
  return vformatted(format.get(), std::make_format_args(arguments...));
}

}  // namespace ticketd
