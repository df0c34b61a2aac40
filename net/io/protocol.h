// The interface that each front end implements for its connections.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace ticketd::io {

/// Appends `text` to `out` and empties it. Hands a large text over without a copy if `out` is
/// empty.
inline void move_to(std::string& out, std::string& text) {
  if (out.empty() && text.size() > out.capacity()) {
    out.swap(text);
  } else {
    out.append(text);
  }
  text.clear();
}

/// The pending requests of a connection.
struct Load {
  /// Number of requests whose responses write_ready() has not written yet.
  std::size_t requests = 0;
  /// Number of bytes that these requests and their responses use.
  std::size_t bytes = 0;
  /// True if a part of the next request was received.
  bool in_request = false;
};

/// Why the server closes a connection.
enum class Reason {
  /// A request was not complete within Limits::request_time.
  kTooSlow,
  /// The client closed its side in the middle of a request.
  kCutShort,
  /// The maximum number of connections (Limits::connections) is open already.
  kTooManyConnections,
  /// The server is not ready for requests yet.
  kNotServing,
  /// The client uses plain text, but the server requires TLS.
  kTlsRequired,
  /// The client uses TLS, but the server does not. The server answers in plain text, so the
  /// client's TLS handshake fails with an error that points to the mismatch.
  kTlsUnknown,
};

/// Parses the requests of one client, and keeps the responses until they can be written. Called by
/// its Connection, but only while Connection::serving() returns true.
///
/// Responses are written automatically after the call into the service has ended
/// (Connection::call_ended()). For unsolicited messages, call Connection::write_soon().
class Protocol {
 public:
  virtual ~Protocol() = default;

  /// Called before the first request if the client has a certificate with these names.
  virtual void set_certificate_names(const std::vector<std::string>& /*names*/) {}
  /// Returns true if the client must authenticate before it may do anything.
  virtual bool is_unauthenticated() { return false; }
  /// Removes the next request from the front of `input`. If this request is not complete yet,
  /// removes all of `input`.
  virtual void take(std::string_view& input) = 0;
  virtual Load load() const = 0;
  /// Appends everything that can be sent, with responses in the order of the requests.
  virtual void write_ready(std::string& out) = 0;
  /// Returns the length of the first message in `out`, so that each message gets its own TLS
  /// record. Some clients poll the socket after each message, and would miss a second message that
  /// arrived in the same record.
  virtual std::size_t message_bytes(std::string_view out) const { return out.size(); }
  /// Called when a slow client has read some of its responses. Treat this as a sign of life,
  /// because the server does not read the client's requests while the client is behind.
  virtual void note_reading() {}
  /// Queues a last message with the reason for closing, if the protocol supports that.
  virtual void send_close_reason(Reason why) = 0;
  /// Returns true if the protocol answers one request from a refused client (see
  /// Connection::refusal()). If false, such a client only gets send_close_reason().
  virtual bool answers_refused() const { return false; }
  /// Marks the latest pending request as the final one on this connection. The response to it
  /// announces that the connection will be closed, if the protocol supports that.
  virtual void mark_last() {}
  /// Frees memory that is only needed under load. Called when the connection has been idle for a
  /// while.
  virtual void release_memory() = 0;
};

}  // namespace ticketd::io
