// Encodes requests and parses answers, for HTTP and for the Redis protocol.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/address.h"
#include "cli/protocol_clients/parsed.h"
#include "jepsen/ticket/ticket_client.h"

namespace ticketd::jepsen {

/// A node's answer to one request.
struct Answer {
  Reply reply;
  /// Target of a redirect, as HOST:PORT. A redirected request had no effect, so ignore `reply`.
  std::optional<std::string> redirect;
  /// True if the node closes the connection after this answer.
  bool close = false;
};

/// Answer to a successful authentication.
inline constexpr std::string_view kAuthAccepted = "+OK\r\n";

struct Protocol {
  /// Returns the authentication request, which a client with a token sends first on each
  /// connection. The node answers with kAuthAccepted.
  std::string (*authentication)(const std::string& token);
  /// Encodes a request to this node. The token may be empty.
  std::string (*request)(const TicketRequest& request, const Address& node,
                         const std::string& token);
  /// Removes the answer to this request from the front of `input`.
  client::Parsed (*take_answer)(const TicketRequest& request, std::string_view& input,
                                Answer& answer);
  /// True if the requests on one connection take effect in order.
  bool keeps_order;
};

/// The protocols that docs/reference/http.md and docs/reference/redis.md describe.
extern const Protocol kHttp, kRedis;

}  // namespace ticketd::jepsen
