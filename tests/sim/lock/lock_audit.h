// Checks the requests and answers of lock clients against the log.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "services/lock/request.h"
#include "services/state_machine.h"
#include "tests/sim/checks/reference_log.h"
#include "tests/sim/lock/lock_model.h"
#include "tests/sim/node/records.h"

namespace ticketd::sim {

/// Every function throws a Violation if a check fails. Identical requests cannot be told apart in
/// the log, so the audit checks them as a group. Owned by the lock workload.
class LockAudit {
 public:
  explicit LockAudit(const ReferenceLog& reference) : reference_(reference) {}

  /// Applies the lock requests in the newest committed command to the model. Each must match a
  /// request that a client sent. Requests that were passed to not_done() do not count.
  void committed(const services::Command& command);
  /// Call this when a member receives the request.
  void sent(const lock::Request& request);
  /// Call this when a request that was passed to sent() is known to have no effect.
  void not_done(const lock::Request& request);
  /// Checks the outcome against the log. `committed` is the last index that was committed when the
  /// member received the request.
  void answered(const lock::Request& request, std::uint64_t committed,
                const lock::Outcome& outcome) const;
  /// The history of every lock.
  const LockModel& model() const { return model_; }
  /// Call this unless the limit of locks is so small that free locks are forgotten early.
  void expect_remembered_releases() { model_.remembers_releases = true; }

 private:
  struct Change {
    /// How often clients sent this request, not counting sends that are known to have had no
    /// effect.
    std::uint64_t times_sent = 0;
    /// One outcome for each time that the request was executed.
    std::vector<lock::Outcome> outcomes;
  };

  void record(const lock::Request& request, const lock::Outcome& outcome);
  static void check_count(const lock::Request& request, const Change& change);
  void check_change(const lock::Request& request, std::uint64_t committed,
                    const lock::Outcome& outcome) const;
  void check_read(const lock::Request& request, const lock::Outcome& outcome) const;

  const ReferenceLog& reference_;
  LockModel model_;
  /// The key is the encoded request.
  KeyMap<Change> changes_;
};

}  // namespace ticketd::sim
