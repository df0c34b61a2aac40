// The interface between the handler of a route and the connection.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>

#include "base/metrics/requests.h"
#include "http/request.h"
#include "http/response.h"
#include "http/router.h"
#include "net/access/principal.h"

namespace ticketd::http {

class Connection;

/// Answers a request asynchronously. Answer exactly once, on the event loop's thread. The
/// connection stays alive until then, even if the client has disconnected.
class Reply {
 public:
  /// Gets a new Reply once the client has taken the previous part. Not called if the client leaves.
  using NextPart = std::function<void(const Reply& reply)>;

  Reply(Connection& connection, std::uint64_t place) : connection_(&connection), place_(place) {}

  void send(const Response& response, metrics::Outcome outcome = metrics::Outcome::kDone) const;
  /// Sends a 200 with the number as its body. Faster than sending a Response.
  void send_number(std::uint64_t number) const;
  /// Redirects the client to the leader at `address` (HOST:PORT), which is empty if the leader has
  /// no HTTP address.
  void redirect(Status status, std::string_view address) const;
  /// Sends a response with Response::is_partial. For each Reply that `next` gets, call send_part()
  /// or break_off().
  void send_first_part(const Response& response, NextPart next) const;
  /// `next` is null for the last part.
  void send_part(std::string_view part, NextPart next) const;
  /// Closes the connection. The client notices that the body is incomplete.
  void break_off() const;
  /// Requires that the request is not answered yet.
  bool has_idempotency_key() const;
  /// Returns true if the client has closed or half-closed the connection. The request must still be
  /// answered.
  bool client_has_left() const;
  /// Returns true if nobody can read the response anymore, unlike after a half-close. Finding that
  /// out takes several calls, so call it in each step of long work, until the response has begun.
  /// The request must still be answered, but not with send_number().
  bool probe_is_abandoned() const;

 private:
  Connection* connection_;
  /// Position in the connection's pipeline.
  std::uint64_t place_;
};

/// The request that is passed to a handler. Valid only until the handler returns. The handler must
/// call either answer() or later(), exactly once.
class Exchange {
 public:
  Exchange(Connection& connection, const Request& request, const Route& route, Framing framing)
      : connection_(connection), request_(request), route_(route), framing_(framing) {}

  const Request& request() const { return request_; }
  /// Returns the path segment at a path parameter of the route, still percent-encoded.
  std::string_view key(int skipped = 0) const {
    return key_segment(route_, request_.path(), skipped);
  }
  /// Returns true if the client can follow a redirect to another node. Clients on a Unix socket
  /// cannot. Neither can web pages that --web-pages allows, because browsers drop the origin on a
  /// redirect.
  bool may_redirect() const;

  /// Call this before a request waits for an event. Returns false if the server is short of
  /// connections. The request must then not wait, and its response closes the connection.
  bool begin_waiting() const;

  access::Principal& principal() const;
  /// Returns true if the client has the permission.
  bool may(access::Permission permission, const access::Subject& subject = {}) const;
  /// Returns nullopt if the client has the permission. Otherwise counts the refusal, and returns
  /// the response to send.
  std::optional<Response> refuse(access::Permission permission,
                                 const access::Subject& subject = {}) const;

  /// Answers the request now. If the response is a refusal, set `refused` to the requested
  /// operation, so that the metrics count the refusal.
  void answer(const Response& response, const metrics::Operation* refused = nullptr) const;
  /// Returns a Reply, to answer the request later. `bytes` is an upper bound for the memory that
  /// the request and its response need.
  Reply later(const metrics::Operation* counted, std::size_t bytes) const;

 private:
  Connection& connection_;
  const Request& request_;
  const Route& route_;
  mutable Framing framing_;
};

}  // namespace ticketd::http
