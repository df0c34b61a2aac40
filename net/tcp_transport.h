// The Transport of a real node: TCP connections, and one listening port for members and clients.
#pragma once

#include <asio/io_context.hpp>
#include <memory>
#include <string>

#include "base/result.h"
#include "net/caller_rights.h"
#include "net/clock.h"
#include "net/security.h"
#include "net/sockets.h"
#include "net/transport.h"

namespace ticketd::net {

struct TcpOptions {
  /// Host name or address, and port, to listen on. Port 0 chooses a free port.
  std::string host;
  std::uint16_t port = 0;
  /// The longest election timeout. Also limits the duration of a connection attempt, and how long
  /// data may stay unacknowledged (TCP_USER_TIMEOUT). The backoff between attempts is at most half
  /// this timeout.
  raft::Micros election_timeout = 500'000;
  /// Time for a caller to complete its handshake, unless the election timeout is longer. Commands
  /// may be much further away than members.
  Clock::duration handshake_time = kHandshakeTime;
  /// Maximum size of the queue for each peer and lane. Further messages are dropped.
  std::size_t max_queue_bytes = 16 << 20;
  /// Maximum number of accepted connections from members and clients.
  std::size_t max_connections = 1'000;
  /// Accepted connections are closed after this long without traffic. Outgoing connections on the
  /// bulk lane are closed after half this time.
  raft::Micros idle_timeout = 60'000'000;
  std::uint64_t seed = 0;
  /// The initial security settings. set_security() can replace them.
  Security security{};
  /// Determines the permissions of callers without a cluster key. Required if `security` accepts
  /// such callers. If this is null, tokens are ignored.
  CallerRightsOf rights_of{};
  /// Time for members to renew their connections after the security settings have changed.
  raft::Micros renewal_time = 10'000'000;
  /// Resolves host names. May take long, and may call back on any thread.
  Resolve resolve = resolve_on_thread;
  /// Called with the greeting of each member that is refused because the node is still starting.
  std::function<void(const Hello&)> on_early_hello = [](const Hello&) {};
  /// Likewise for a member of another cluster that probes this address.
  std::function<void(const Prober&)> on_early_probe = [](const Prober&) {};
  /// A caller whose keys or TLS settings differ may be a member too. Called with its address and
  /// the reason for refusing it, until start().
  std::function<void(const std::string&)> on_early_mismatch = [](const std::string&) {};
};

/// Counters for status reports and tests.
struct TransportCounters {
  /// Messages that were dropped because the queue was full or there was no connection.
  std::uint64_t messages_dropped = 0;
  /// Number of times that accepting had to pause for lack of descriptors or memory.
  std::uint64_t accept_failures = 0;
  /// Number of open connections, by direction.
  std::size_t accepted_connections = 0;
  std::size_t dialed_connections = 0;
  /// Size of the queues of all outgoing connections.
  std::size_t queued_bytes = 0;
};

/// Traffic to one peer since its address last changed.
struct PeerCounters {
  /// True if the connection on the control lane is ready.
  bool connected = false;
  std::uint64_t sent_bytes = 0;
  std::uint64_t messages_dropped = 0;
};

/// Keeps two outgoing connections to each peer: one for the control lane, and one for the bulk lane
/// while there is much data to send. Receives Raft messages on accepted
/// connections, and AppendResponses on outgoing ones too. Neither dials nor accepts peers before
/// set_self(). Use only on the event loop's thread.
class TcpTransport : public Transport {
 public:
  /// Listens immediately, and fails if the port is in use. Accepts and dials connections only after
  /// start(). The transport is closed when its last owner releases it.
  static Result<std::shared_ptr<TcpTransport>> open(asio::io_context& loop, TcpOptions options);

  /// Answers Probes from now on, even before start(). Until start(), other connections are refused
  /// with a reason. `probed` returns the answer, and must be callable until close().
  virtual void answer_probes(std::function<Probed(const Probe&)> probed) = 0;
  /// Refuses connections until start(), and tells the callers that this node is waiting to join.
  virtual void turn_away() = 0;
  /// Starts to accept and dial connections. `events` must remain valid until close() has returned.
  virtual void start(TransportEvents& events) = 0;
  /// Sets the security settings for new connections, and replaces the existing connections. After
  /// `renewal_time`, closes any connections that the new settings forbid. Both steps handle one
  /// member per second.
  virtual void set_security(Security security) = 0;
  virtual std::uint16_t port() const = 0;
  virtual TransportCounters counters() const = 0;
  virtual PeerCounters counters(raft::MemberId peer) const = 0;
};

}  // namespace ticketd::net
