// The address of a Unix socket.
#pragma once

#include <sys/socket.h>
#include <sys/un.h>

#include <optional>
#include <string>
#include <string_view>

#include "base/address.h"
#include "base/result.h"
#include "base/text/format.h"

namespace ticketd {

/// Returns the address for bind() and connect(), or an error if the kernel cannot use this path.
inline Result<sockaddr_un> unix_address(std::string_view path) {
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  constexpr std::size_t kBytesMax = sizeof address.sun_path - 1;
  if (path.empty()) return Error{"the path of the socket is missing"};
  if (path.contains('\0')) return Error{"the path contains a null byte"};
  if (path.size() > kBytesMax) {
    return Error{formatted("the path of a socket must be at most {} bytes long, not {}", kBytesMax,
                           path.size())};
  }
  path.copy(address.sun_path, kBytesMax);
  return address;
}

/// Returns the path of "unix:PATH", or nullopt for other text. "unix:8000" is a host and a port.
inline std::optional<std::string_view> unix_path_of(std::string_view text) {
  constexpr std::string_view kPrefix = "unix:";
  if (!text.starts_with(kPrefix) || parse_address(text).ok()) return std::nullopt;
  return text.substr(kPrefix.size());
}

}  // namespace ticketd
