// Connects the series service's log entries and records to the replica.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "services/series/changes/changes.h"
#include "services/series/encoding.h"
#include "services/state_machine.h"

namespace ticketd::series {

/// The requests that share a log entry.
class EntryCommand final : public services::Command {
 public:
  explicit EntryCommand(LogEntry entry) : entry_(std::move(entry)) {}

  std::uint64_t time_us() const override { return entry_.time_us; }
  void missing(const services::StateStore& state, std::vector<std::string>& keys) const override;
  std::vector<services::Range> ranges() const override { return ranges_; }
  void apply(services::StateStore& state) override { effects_ = apply_entry(state, entry_); }
  const LogEntry& entry() const { return entry_; }
  /// Empty until the command is applied.
  const Effects& effects() const { return effects_; }
  /// Returns the outcome of the request at `index`. Requires that the command was applied.
  Outcome outcome(std::size_t index) const { return outcome_of(entry_, effects_, index); }

 private:
  const LogEntry entry_;
  mutable std::vector<services::Range> ranges_;
  Effects effects_;
};

class StateMachine final : public services::StateMachine {
 public:
  std::uint8_t number() const override { return kServiceNumber; }
  Result<std::unique_ptr<services::Command>> decode(std::string_view entry) const override;
  bool accepts(std::string_view key, std::string_view value) const override;
  /// The definitions, so that `recover` and `restore` can name the series to resume.
  std::string_view recovery_prefix() const override { return {&kSeriesTag, 1}; }
  /// Returns a BeginRecoveryPause, even if there is no series: one may have been declared in the
  /// lost time.
  std::vector<std::string> recovery(const std::vector<services::Record>& records,
                                    const services::Resumed& at) const override;
};

}  // namespace ticketd::series
