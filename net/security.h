// Protection of the peer port and of outgoing connections.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "net/tls/channel.h"
#include "net/tls/context.h"
#include "net/tls/mode.h"
#include "net/wire/message.h"
#include "net/wire/status.h"

namespace ticketd::net {

/// The TLS settings of the peer protocol. They are replaced when an option or a file changes. Open
/// connections keep the old settings.
struct Security {
  tls::Mode mode = tls::Mode::kOff;
  /// The cluster key or certificate. Null if there is neither.
  std::shared_ptr<const tls::Context> context{};
  /// The host names that members' certificates may contain. In "*.tickets.example", the * matches
  /// exactly one label. If the list is empty, all names are allowed.
  std::vector<std::string> names{};
  /// TLS context for incoming connections that authenticate only with a token (see
  /// Context::for_clients()). Null if the node refuses such connections. Only nodes use this field.
  std::shared_ptr<const tls::Context> callers{};
  /// The token of a caller that has no key or certificate. Empty for all other callers.
  std::string token{};

  bool accepts_tls() const { return context != nullptr && mode != tls::Mode::kOff; }
  bool dials_tls() const { return context != nullptr && mode >= tls::Mode::kPrefer; }
  /// Creates the TLS channel for a new connection to HOST:PORT. Requires dials_tls().
  std::unique_ptr<tls::Channel> dial(const std::string& address) const;

  /// Returns the protection of new outgoing connections, in the format of protection_of().
  std::string outgoing_protection() const;
  /// Returns true if accepted connections may use the given protection (see protection_of()).
  bool takes(const std::string& protection) const;
  /// Fails if a connection may not begin with this frame. `channel` is null on a plain-text
  /// connection.
  Status check_first_frame(const tls::Channel* channel, const Frame& frame) const;
  /// Returns true if the other side of the connection could be a member at that peer address.
  bool is_member(const tls::Channel* channel, const std::string& address) const;
  /// Describes which kinds of connections this node accepts, to explain a refusal to a client. The
  /// text contains nothing confidential.
  std::string describe_accepted() const;

  TlsReport report() const;
};

/// Returns how a connection is protected: the id of its cluster key, "certificate", "secret" (TLS
/// with neither a key nor a certificate), or "plain text".
std::string protection_of(const tls::Channel* channel);

/// Extracts a node's explanation for a failed TLS handshake. The node sends it as a plain-text
/// Refused message after the TLS alert. Returns a suffix for an error message, or an empty string
/// if there is no explanation. The text is not authenticated, so use it only for display.
std::string explanation_after_alert(std::string_view received);

/// Returns an error message for a failed TLS channel. Appends the remote node's explanation from
/// `received`, if any, unless the failure is that the node refused our certificate. In that case
/// the explanation would add nothing useful.
std::string describe_failure(const Error& error, const tls::Channel& channel,
                             std::string_view received);

}  // namespace ticketd::net
