// The interface between front ends and the ticket service.
#pragma once

#include <functional>
#include <vector>

#include "services/ticket/request.h"

namespace ticketd::ticket {

/// What to do with a request if another member leads.
enum class IfFollower {
  /// Forward the request to the leader. If the leader steps down before it carries out the request,
  /// forward the request again to its successor.
  kForward,
  /// Refuse the request, and return the leader's addresses in Refusal::leader.
  kRefuse,
};

/// The ticket service, as front ends use it. Each callback is called exactly once, within the
/// request timeout, even during shutdown, and possibly before ask() returns. Use only on the event
/// loop's thread.
///
/// While there is no leader, requests wait for one, and keep their order.
class Api {
 public:
  virtual ~Api() = default;

  /// Returns true if this member leads.
  virtual bool leads() const = 0;
  /// Changes a sequence.
  virtual void ask(Request&& request, IfFollower if_follower, std::function<void(Answer)> done) = 0;
  /// Carries out 1 to kMaxGroup requests in order, in one log entry, without requests of other
  /// clients in between.
  virtual void ask(std::vector<Request> requests, IfFollower if_follower,
                   std::function<void(GroupAnswer)> done) = 0;
  /// Reads sequences. The read is linearizable unless Read::stale is set.
  virtual void ask(Read read, IfFollower if_follower, std::function<void(QueryAnswer)> done) = 0;
};

}  // namespace ticketd::ticket
