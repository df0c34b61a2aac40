// Forwards change requests from this member's clients to the leader.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "net/wire/call.h"
#include "replica/replica.h"
#include "services/ticket/batching.h"

namespace ticketd::replica {

/// Collects the changes that arrive between two turns of the event loop, and sends them to the
/// leader in one net::ForwardCall. Identical requests are merged into a "run": one request with a
/// repeat count (ticket::Request::times). This makes a forwarded ticket cheaper for the leader than
/// a direct request. LeaderCalls repeats a call only as a whole, so requests with and without an
/// idempotency key never share one, unless they are a group.
///
/// Owned by Tickets, which calls send() in each turn. Use only on the event loop's thread.
class Forwarder {
 public:
  /// `replica` must outlive this object.
  explicit Forwarder(Replica& replica) : replica_(replica) {}

  /// Requires 1 to ticket::kMaxTimes as the request's `times`.
  void add(ticket::Request request, raft::Micros timeout, ticket::AnswerDone done);
  /// Adds 1 to ticket::kMaxGroup requests that the leader carries out in order, in one log entry.
  void add(std::vector<ticket::Request> requests, raft::Micros timeout, ticket::GroupDone done);
  /// Sends what has been added since the last call.
  void send();
  bool holds_nothing() const { return batch_.callers.empty() && batch_.size == 0; }

 private:
  /// A caller that is waiting for the answer to its request. Several callers share one element of
  /// Batch::requests if their requests were merged.
  struct Caller {
    ticket::Waiter waiter;
    /// `request` is an index into Batch::requests. `offset` is this caller's position among the
    /// identical requests that were merged there.
    std::uint32_t request = 0;
    std::uint32_t offset = 0;
  };
  /// All requests of a batch have the same terms.
  struct Terms {
    raft::Micros timeout = 0;
    bool has_keys = false;

    bool operator==(const Terms&) const = default;
  };
  struct Batch {
    std::vector<ticket::Request> requests;
    /// In the order of `requests`. Their shares cover each run exactly once.
    std::vector<Caller> callers;
    /// Number of requests before merging (the sum of ticket::Request::times).
    std::size_t size = 0;
    Terms terms;
    raft::Time deadline;
  };

  void make_room(std::size_t size, Terms terms);
  void append(ticket::Request request, ticket::Waiter waiter);
  void check_invariants() const;
  static void answer(const Batch& batch, const net::Reply& reply);

  Replica& replica_;
  Batch batch_;
};

}  // namespace ticketd::replica
