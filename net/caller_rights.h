// Permissions on the peer port for callers without the cluster key.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/result.h"
#include "net/wire/call.h"

namespace ticketd::net {

struct ClientCredentials {
  /// IP address of the caller, without a port.
  std::string address;
  /// The token in ClientHello.
  std::string token;
  /// True if the caller uses TLS without the cluster key or a member's certificate.
  bool by_tls = false;
};

/// The permissions of one connection. Use only on the event loop's thread.
class CallerRights {
 public:
  virtual ~CallerRights() = default;
  /// Returns an error if the caller lacks the permission for this call. If the call says who has
  /// made it, overwrites that, because the caller could claim anything.
  virtual std::optional<ErrorReply> refuse(Call& call) = 0;
};

/// Determines the permissions of a caller. Returns an error if the connection must be refused.
using CallerRightsOf =
    std::function<Result<std::unique_ptr<CallerRights>>(const ClientCredentials&)>;

}  // namespace ticketd::net
