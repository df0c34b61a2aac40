// Carries the requests of simulated clients to the lock service of a member, and its answers back.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "services/lock/draft.h"
#include "services/lock/request.h"
#include "tests/sim/checks/oracle.h"
#include "tests/sim/checks/refusal_checks.h"
#include "tests/sim/lock/lock_audit.h"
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
  /// The member's clock and the last committed index when the member received the request.
  raft::Time received_local{};
  std::uint64_t committed = 0;
  std::optional<Oracle::LeaderTime> received_time{};
  std::optional<lock::Answer> answer{};
};

/// Sends lock requests through Calls, and passes them and their answers to the LockAudit. Owned by
/// the lock workload.
class LockCalls {
 public:
  LockCalls(Simulation& simulation, LockAudit& audit) : simulation_(simulation), audit_(audit) {}

  /// Returns the time limit for answering a call. `wait` is how long the call may wait for a lock.
  static Micros timeout(const Knobs& knobs, Micros wait);

  /// Requires a running process.
  void send(Process& process, const std::shared_ptr<LockCall>& call);

  /// Set this if the run's limits of locks, waiters or long polls are small enough to be reached.
  bool has_small_limits = false;
  /// Number of answers, by kind.
  std::uint64_t outcomes = 0, refused = 0, unknown = 0;

 private:
  RequestTraits traits_of(const LockCall& call) const;
  void receive(const std::shared_ptr<LockCall>& call, const lock::Done& reply);
  bool run_attempt(LockCall& call, lock::Draft& draft);
  void check_answer(const LockCall& call);
  void check_time(const LockCall& call, const lock::Outcome& outcome) const;

  Simulation& simulation_;
  LockAudit& audit_;
};

}  // namespace ticketd::sim
