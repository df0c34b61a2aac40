// The effect of the lock service's log entries.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "services/lock/encoding.h"
#include "services/state_machine.h"

namespace ticketd::lock {

/// The parts of a lock's record that a member keeps in memory.
struct Summary {
  View view;
  /// See Holder::only_take.
  std::uint64_t only_take = 0;
  /// True if the lock has a record. A free lock keeps its record while it remembers a release.
  bool has_record = false;
  std::uint64_t released_us = 0;
  /// Replicated time at which the holder or a waiter expires next. 0 if none of them expires.
  std::uint64_t due_us = 0;
  /// The hash64() of each owner in the queue.
  std::vector<std::uint64_t> queue{};
};

Summary summary_of(std::string name, const Lock& lock);

/// The results of applying a Batch.
struct Effects {
  /// One outcome for each request.
  std::vector<Outcome> outcomes;
  /// The locks whose records have changed.
  std::vector<Summary> changed;
  /// Number of new holders.
  std::uint64_t granted = 0;
  /// Number of holders whose time ran out.
  std::uint64_t expired = 0;
};

/// The requests that share a log entry. They are applied in order, all at the entry's time. An
/// overdue lock is expired just before the first request that uses it. So only the log, not a
/// member's clock, decides whether a late renewal succeeds.
class BatchCommand final : public services::Command {
 public:
  explicit BatchCommand(Batch batch) : batch_(std::move(batch)) {}

  std::uint64_t time_us() const override { return batch_.time_us; }
  bool is_housekeeping() const override;
  void missing(const services::StateStore& state, std::vector<std::string>& keys) const override;
  void apply(services::StateStore& state) override;
  /// Empty until the command is applied.
  const Effects& effects() const { return effects_; }

 private:
  const Batch batch_;
  Effects effects_;
};

class StateMachine final : public services::StateMachine {
 public:
  std::uint8_t number() const override { return kServiceNumber; }
  Result<std::unique_ptr<services::Command>> decode(std::string_view entry) const override;
  bool accepts(std::string_view key, std::string_view value) const override;
  std::string_view recovery_prefix() const override { return kLockPrefix; }
  /// Returns the first commands after a recovery: a Raise, followed by Revokes that cover all
  /// locks.
  std::vector<std::string> recovery(const std::vector<services::Record>& records,
                                    const services::Resumed& at) const override;
};

}  // namespace ticketd::lock
