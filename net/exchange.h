// Blocking requests on the peer port.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "net/client.h"
#include "net/clock.h"
#include "net/security.h"
#include "net/sockets.h"
#include "net/wire/codec.h"

namespace ticketd::net {

struct Outcome {
  /// The reply, or an error message that tells the user what to do.
  Result<Reply> reply;
  /// True if the request was sent, so that it may have been carried out even without a reply.
  bool may_be_done = false;
  /// True if a TCP connection was established.
  bool connected = false;
  /// Id of the cluster to which the node belongs. Unset if no node answered the handshake.
  std::optional<std::uint64_t> cluster_id = {};
  /// True if a node answered, but does not use the caller's cluster key.
  bool barred = false;
  /// Set if a reply arrived. It keeps the connection open.
  std::shared_ptr<Exchange> connection = {};
};

/// Connects to HOST:PORT, sends the call and waits for the reply. If `cluster_id` is set, does not
/// send the call to a node of a different cluster. Requires a call that check() accepts.
///
/// A handshake has up to three steps: TCP, TLS and ClientHello. Each step gets the time from now
/// until `handshake_by`, so that a silent node fails early, while a distant one does not. If
/// `latest` is after `deadline`, the time of the handshake is added to `deadline`, up to `latest`.
Outcome ask(const std::string& address, const Call& call, std::optional<std::uint64_t> cluster_id,
            Clock::time_point handshake_by, Clock::time_point deadline, const Security& security,
            Clock::time_point latest = {});

/// Sends the call to the first of `endpoints` that answers the handshake. The time until
/// `handshake_by` is split among the endpoints, so that an unresponsive one cannot use it all up.
Outcome ask(const std::string& name, const Endpoints& endpoints, const Call& call,
            std::optional<std::uint64_t> cluster_id, Clock::time_point handshake_by,
            Clock::time_point deadline, const Security& security, Clock::time_point latest = {});

/// The result of probing one address of a host name: the node's answer, or the reason why there was
/// none.
struct ProbedAt {
  asio::ip::address address;
  Result<Probed> node;
};

/// Asks the node at each address of HOST:PORT to identify itself. Nodes answer even if they belong
/// to no cluster. Fails if HOST does not resolve. As in ask(), each step gets the time until
/// `handshake_by`.
Result<std::vector<ProbedAt>> probe(const std::string& address, Clock::time_point handshake_by,
                                    const Security& security, Probe message = {});

/// Checks that the process at HOST:PORT is alive, like GET /livez. Connects, sends nothing, and
/// waits for the node to close the connection. So this needs no key or permission.
Status check_live(const std::string& address, Clock::time_point deadline);

}  // namespace ticketd::net
