// Requests that are answered once the cluster has reached a certain state.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <optional>
#include <string>

#include "net/transport.h"
#include "replica/context.h"

namespace ticketd::replica {

/// Holds requests that take several turns, such as membership changes. After every turn, the
/// Replica calls the `attempt` of each request, until the request succeeds or times out:
///
///   waits.add([=] { return try_to_answer(respond); }, timeout, [=] { respond(late); });
class Waits {
 public:
  enum class For {
    kState,
    /// The request is waiting for a log entry. A member answers such requests before it shuts down.
    kEntry,
  };

  explicit Waits(const Context& context) : context_(context) {}

  /// Refuses the request and returns true if too many requests are waiting. Call this before add().
  bool refuse(const net::Responder& respond) const;
  /// `attempt` must return true once the request has been answered. If that does not happen within
  /// `timeout`, or before the replica is closed, `expired` is called instead.
  void add(std::function<bool()> attempt, raft::Micros timeout, std::function<void()> expired,
           For what = For::kState);
  /// Answers with `done` if is_so() once the entry at `index` is applied. Otherwise another leader
  /// has overwritten the entry, and the answer is an error. `what` names the change in that error.
  void confirm(raft::Index index, std::function<bool()> is_so, std::string done,
               const std::string& what, raft::Micros timeout, const net::Responder& respond);
  /// Wraps `respond` so that it is called only once. If there is no answer within `timeout`,
  /// responds with a "busy" error and the message `late`.
  net::Responder answer_in_time(net::Responder respond, raft::Micros timeout, std::string late);
  bool has_entries() const;

  void attempt_all();
  void expire(raft::Time now);
  std::optional<raft::Time> next_deadline() const;
  void close();
  void check_invariants() const;
  bool holds_nothing() const { return waits_.empty(); }

 private:
  struct Wait {
    std::function<bool()> attempt;
    raft::Time deadline;
    std::function<void()> expired;
    For what = For::kState;
  };
  static constexpr std::size_t kMax = 256;

  const Context& context_;
  /// A deque keeps references valid if a wait's callback adds more waits while it runs.
  std::deque<Wait> waits_;
};

}  // namespace ticketd::replica
