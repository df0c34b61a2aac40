// The state machine of the ticket service: sequences that only grow, and idempotency keys that
// prevent double execution.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "services/state_machine.h"
#include "services/ticket/command.h"
#include "services/ticket/query.h"
#include "services/ticket/records.h"

namespace ticketd::ticket {

/// The contents of services::Position::counters.
struct Counters {
  /// Number of sequences that exist.
  std::uint64_t sequences = 0;
  /// Ordinals of the oldest remembered idempotency key and of the next new one. They are equal if
  /// no key is remembered.
  std::uint64_t oldest_key = 0;
  std::uint64_t next_key = 0;  // >= oldest_key
  /// The number at which a new named sequence starts. Initially 0. A recovery raises this value
  /// above all numbers that lost sequences may have issued.
  std::uint64_t beginning = 0;

  std::uint64_t keys() const { return next_key - oldest_key; }
};

Counters counters_of(const services::Position& position);

/// A decoded log entry. Contains its outcomes once it has been applied.
class BatchCommand final : public services::Command {
 public:
  explicit BatchCommand(Batch batch) : batch_(std::move(batch)) {}

  std::uint64_t time_us() const override { return batch_.stamp_us; }
  void missing(const services::StateStore& state, std::vector<std::string>& keys) const override;
  void apply(services::StateStore& state) override;

  const Batch& batch() const { return batch_; }
  /// Contains one outcome for each value of each operation, in order.
  const std::vector<Outcome>& outcomes() const { return outcomes_; }

 private:
  const Batch batch_;
  std::vector<Outcome> outcomes_;
};

class StateMachine final : public services::StateMachine {
 public:
  std::uint8_t number() const override;
  Result<std::unique_ptr<services::Command>> decode(std::string_view entry) const override;
  bool accepts(std::string_view key, std::string_view value) const override;
  Status matches(const services::Census& census, const services::Position& position) const override;
  std::uint64_t counters_hash(const services::Position& position) const override;
  std::string summary(const services::Position& position) const override;
};

/// Returns the last number that was issued, or nullopt if the sequence does not exist.
std::optional<std::uint64_t> last_number(const services::StateStore& state,
                                         std::string_view sequence);

/// Returns the range of records for a listing. It includes one record more than the listing may
/// return, which shows whether further sequences exist.
services::Range records_of(const Listing& listing);

}  // namespace ticketd::ticket
