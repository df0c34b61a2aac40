// Carries the requests of simulated clients to the lock service of a member, and its answers back.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "services/lock/draft.h"
#include "services/lock/request.h"
#include "tests/sim/plan.h"

namespace ticketd::sim {

class Process;
class Simulation;

/// One request of a client.
struct LockCall {
  /// The request to send. For a transaction, this is the Commit of the latest attempt.
  lock::Request request;
  /// If not 0, `request` is a long poll with this timeout. The poll waits until the lock's number
  /// differs from `watched_number`.
  std::uint64_t watch_ms = 0;
  std::uint64_t watched_number = 0;
  /// Set for a transaction. See lock::Locks::transact().
  std::function<bool(lock::Draft&)> attempt{};
  /// Receives the answer after it has been checked. Null if the client has given up.
  lock::Done done{};
  /// True if the client has closed its connection.
  bool has_left = false;

  // Set by LockCalls.
  Process* process = nullptr;
  /// When the member received the request. A paused member receives it late.
  std::optional<Micros> received_at{};
  /// The member's clock and the last committed index when the member received the request.
  raft::Time received_local{};
  std::uint64_t committed = 0;
  std::optional<lock::Answer> answer{};
};

/// Plays the part of a front end. Checks that each call is answered exactly once and in time, and
/// passes the answers to the LockAudit. Owned by LockClients.
class LockCalls {
 public:
  explicit LockCalls(Simulation& simulation) : simulation_(simulation) {}

  /// Returns the time limit for answering a call. `wait` is how long the call may wait for a lock.
  static Micros timeout(const Knobs& knobs, Micros wait);

  /// Requires a running process.
  void send(Process& process, const std::shared_ptr<LockCall>& call);
  /// Checks and delivers the answers that were given during the event that just ended. Returns
  /// false if there were none.
  bool deliver_answers();
  void check_deadlines() const;
  /// Ends the calls at this process with an unknown outcome. If the process was shut down cleanly,
  /// checks that it has answered all calls that it received.
  void process_ended(const Process& process, bool is_clean);

 private:
  void receive(const std::shared_ptr<LockCall>& call);
  bool run_attempt(LockCall& call, lock::Draft& draft);
  void check_answer(const LockCall& call) const;

  Simulation& simulation_;
  /// Calls that are waiting for an answer, and answered calls that are waiting for delivery.
  std::vector<std::shared_ptr<LockCall>> open_, answered_;
};

}  // namespace ticketd::sim
