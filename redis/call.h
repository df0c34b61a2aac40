// A command that waits for the cluster. The folder calls/ has the implementations.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include "base/metrics/requests.h"
#include "base/result.h"
#include "net/access/principal.h"
#include "redis/parser.h"
#include "services/leader.h"

namespace ticketd::redis {

class Connection;

/// How a call is ordered among the others of its connection.
enum class Order : std::uint8_t {
  /// Waits for earlier changes, and runs in parallel with other reads.
  kRead,
  /// Waits for earlier reads, and runs in parallel with other changes unless they are forwarded.
  kChange,
  /// Waits for all earlier calls, and holds back all later ones.
  kAlone,
  /// Starts at once, and holds back nothing.
  kIndependent,
};

/// A command from its arrival until its reply. The connection owns it, and starts it when its Order
/// allows. A typical call is one request to a service:
///
///   void start(Connection& connection) override {
///     service.ask(std::move(request_), [this, &connection](const Answer& answer) {
///       connection.answer(*this, counted_as(answer), [&](ReplyWriter& reply) { ... });
///     });
///   }
///
/// A call and its connection stay alive until the call is answered. Closing the connection cancels
/// its calls: a waiting call never starts, and a running call's reply is dropped. The server may be
/// gone by then, so a callback must check Connection::serving() before it uses the server.
class Call {
 public:
  Call(Order its_order, const metrics::Operation* counted_as, std::size_t bytes)
      : order(its_order), operation(counted_as), bytes_at_most(bytes) {}
  virtual ~Call() = default;

  /// Must lead to one Connection::answer(), possibly before it returns.
  virtual void start(Connection& connection) = 0;
  /// Returns the sequence to name if the call is slow, or nullopt to keep it out of the log.
  virtual std::optional<std::string_view> logged_sequence() const { return ""; }

  const Order order;
  /// Null if the metrics do not count the call.
  const metrics::Operation* const operation;
  /// Upper bound for the memory of the call and its reply.
  const std::size_t bytes_at_most;

 private:
  friend Connection;
  /// The position of the call's next reply in the pipeline.
  std::uint64_t place_ = 0;
};

/// The outcome of a call that has no Call::operation.
inline constexpr metrics::Outcome kNotCounted{};

/// A call that needs to know the leader (see Connection::find_leader()).
class LeaderCall : public Call {
 public:
  using Call::Call;
  virtual void on_leader(Connection& connection, const services::Leader& leader) = 0;
};

/// A call, or the complete error reply.
using ParsedCall = Result<std::unique_ptr<Call>>;
/// The caller must have checked the number of arguments, and the permission in the command's row.
using ParseCall = ParsedCall(Arguments arguments, access::Principal& principal);

}  // namespace ticketd::redis
