// A second, simple implementation of the ticket service's rules.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "raft/types.h"
#include "services/ticket/command.h"
#include "services/ticket/records.h"
#include "tests/sim/node/records.h"

namespace ticketd::sim {

/// Predicts the outcome of every request. Written from docs/ alone, without using any code of
/// services/ticket/state_machine.cpp. Stores the history of each sequence instead of records.
class TicketModel {
 public:
  /// Begins the next entry. Replicated time never goes backwards.
  void begin_entry(raft::Index index, const ticket::Batch& batch);
  /// Call this for entries of other services, which also advance replicated time.
  void advance_time(std::uint64_t stamp_us) { stamp_us_ = std::max(stamp_us_, stamp_us); }
  /// Applies the next request of the current log entry, and returns its expected outcome.
  ticket::Outcome apply(ticket::Kind kind, std::string_view sequence, std::uint64_t value,
                        std::string_view key, std::optional<std::uint64_t> highest,
                        std::uint64_t user);

  std::uint64_t stamp_us() const { return stamp_us_; }
  std::uint64_t beginning() const { return beginning_; }
  /// Number of idempotency keys that are remembered.
  std::size_t keys() const { return keys_.size(); }
  /// Returns the last number that the sequence has issued in the log up to and including `index`.
  std::optional<std::uint64_t> value(std::string_view sequence, raft::Index index) const;
  std::optional<std::uint64_t> value(std::string_view sequence) const;
  /// Returns the names of all sequences that any request has used, sorted. The names are valid as
  /// long as the model exists.
  std::vector<std::string_view> sequences() const;
  /// Returns the model's own copy of the name. Requires that a request has used this sequence.
  std::string_view stored_name(std::string_view sequence) const {
    return histories_.find(sequence)->first;
  }

 private:
  using History = std::vector<std::pair<raft::Index, std::optional<std::uint64_t>>>;
  using Histories = std::map<std::string, History, std::less<>>;
  struct KeyRecord {
    ticket::Kind kind = ticket::Kind::kTake;
    std::string_view sequence;
    std::uint64_t value = 0;
    /// The key in key_positions_.
    std::string key;
    bool is_of_anybody = false;
    std::uint64_t expires_us = 0;
    ticket::Outcome outcome;
  };

  ticket::Outcome change(ticket::Kind kind, Histories::value_type& sequence, std::uint64_t value,
                         std::optional<std::uint64_t> highest);
  void expire_two();

  raft::Index index_;
  std::uint64_t stamp_us_ = 0;
  ticket::KeyLimits limits_;
  bool keys_have_users_ = false;
  Histories histories_;
  /// The first number of each new named sequence.
  std::uint64_t beginning_ = 0;
  /// The current idempotency keys, oldest first, and the number of keys that have been dropped.
  std::deque<KeyRecord> keys_;
  std::uint64_t keys_dropped_ = 0;
  KeyMap<std::uint64_t> key_positions_;  // position of each key in order of arrival
};

/// Returns the `highest` of the operation's request at `index`.
inline std::optional<std::uint64_t> highest_at(const ticket::Operation& operation,
                                               std::size_t index) {
  return operation.highest.empty() ? std::nullopt : std::optional(operation.highest.at(index));
}

/// Formats the outcome for error messages.
std::string text_of(const ticket::Outcome& outcome);

}  // namespace ticketd::sim
