// The interface between a replica and the network. Real nodes use TcpTransport, and the simulator
// has its own implementation.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "net/wire/call.h"
#include "net/wire/handshake.h"
#include "net/wire/status.h"
#include "raft/message.h"

namespace ticketd::net {

struct Peer {
  raft::MemberId id;
  /// HOST:PORT.
  std::string address;

  bool operator==(const Peer&) const = default;
};

/// Why a call got no reply.
enum class CallFailure : std::uint8_t {
  /// The call was not sent.
  kNotSent,
  /// The call was sent, but the connection broke or the time ran out. The peer may have carried out
  /// the call.
  kNoReply,
};

using CallResult = std::variant<Reply, CallFailure>;
/// Answers a request. Call it exactly once, on the event loop. It may be called after the
/// connection has closed.
using Responder = std::function<void(Reply)>;

/// Callbacks of the transport. They are called on the event loop's thread.
class TransportEvents {
 public:
  virtual ~TransportEvents() = default;
  virtual void on_message(raft::Envelope envelope) = 0;
  virtual void on_status(raft::MemberId from, const MemberStatus& status) = 0;
  /// Called when bytes have arrived on the peer's control lane, and a message is still incomplete.
  virtual void on_receiving(raft::MemberId /*peer*/, std::size_t /*bytes*/) {}
  /// Called when the outgoing connection to `peer` has broken. Messages to the peer may be lost.
  virtual void on_unreachable(raft::MemberId peer) = 0;
  /// Called when the incoming connection from `peer` has ended. The peer's responses may be lost.
  virtual void on_answers_lost(raft::MemberId peer) = 0;
  /// Called when the last connection with the peer has ended, and the transport tries a new one.
  virtual void on_suspected(raft::MemberId /*peer*/) {}
  /// Called when there is no connection with that peer in either direction, and the peer does not
  /// accept a new one. Usually its process has died, and the kernel has closed its connections.
  virtual void on_disconnected(raft::MemberId peer) = 0;
  virtual void on_request(Call call, Responder respond) = 0;
  /// Called for each Hello from a member. Returns nullopt to accept the connection, or the reason
  /// to refuse it.
  virtual std::optional<Refused> check_hello(const Hello& hello) = 0;
  /// Called when the peer has refused this node's handshake.
  virtual void on_refused(raft::MemberId peer, const Refused& refused) = 0;
  /// Returns the time to add to a timeout that waits for this peer: about two round trips.
  virtual raft::Micros margin(raft::MemberId /*peer*/) const { return 0; }
};

/// Sends messages to the other members. Messages may be lost, because queues are limited and
/// connections break, but they are never changed. Only heartbeats may be duplicated. Messages to
/// one peer on the same lane arrive in order, except for AppendResponses, which may take another
/// connection.
class Transport {
 public:
  virtual ~Transport() = default;

  /// Sets the Hello for new connections. The transport adds the recipient and the lane.
  virtual void set_self(Hello prototype) = 0;
  /// Sets the peers to which this node stays connected. Reconnects to a peer whose address has
  /// changed. Closes all connections with removed peers. If a removed peer connects again,
  /// check_hello() decides whether to accept it.
  virtual void set_peers(std::vector<Peer> peers) = 0;

  virtual void send(const raft::Envelope& envelope) = 0;
  /// A report never waits for a connection, because its times would be wrong.
  virtual void send(raft::MemberId to, const MemberStatus& status) = 0;
  /// Returns true if this node's connection to the peer is ready.
  virtual bool is_connected(raft::MemberId peer) const = 0;
  /// Sends a request to a peer. `done` is called exactly once, and only after this function has
  /// returned.
  virtual void call(raft::MemberId to, Call call, raft::Micros timeout,
                    std::function<void(CallResult)> done) = 0;

  /// Returns the reason why that peer cannot be reached, or an empty string if it can be reached or
  /// was not tried yet.
  virtual std::string unreachable(raft::MemberId /*peer*/) const { return {}; }
  /// Returns true if an attempt to connect has both begun and failed within this time.
  virtual bool has_failed_to_dial(raft::MemberId peer, raft::Micros within) const = 0;

  /// Returns the TLS settings for status reports, or nullopt if the transport does not support TLS.
  virtual std::optional<TlsReport> tls_report() const { return {}; }

  /// Closes all connections. Reports all pending calls as failed before it returns.
  virtual void close() = 0;
};

}  // namespace ticketd::net
