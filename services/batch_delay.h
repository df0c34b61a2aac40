// Delays log entries briefly if that lets more requests share an entry.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "raft/types.h"

namespace ticketd::services {

/// Only one disk write runs at a time, so clients that wait for each answer tend to split into two
/// groups. While one group's entry is being saved, the other group's requests are queued. The next
/// entry is written before the first group can send new requests. So each entry holds only half of
/// the requests, but costs as much as a full one.
///
/// To avoid this, the next entry waits briefly for the clients that were just answered, as long as
/// requests keep arriving. If a wait gains nothing, the next few entries are proposed without
/// waiting. The number of entries that skip the wait doubles after each useless wait.
class BatchDelay {
 public:
  /// Stop waiting if no request arrives for this long.
  static constexpr raft::Micros kTimeout = 200;
  /// Maximum delay of an entry. Hundreds of clients can take milliseconds to send their next
  /// requests.
  static constexpr raft::Micros kLimit = 5'000;
  /// Maximum number of entries in a row that skip the wait because earlier waits gained nothing.
  static constexpr std::uint32_t kSkippedMax = 256;

  /// Call this after answering requests, because their clients may soon send more.
  void answered(std::size_t requests) { missing_ += requests; }
  /// Call this when requests have arrived, from any client.
  void arrived(raft::Time now, std::size_t requests);
  /// Call this when an entry can be proposed. Returns true if it is better to wait. In that case,
  /// call wait() again when requests arrive, and at the time that until() returns.
  bool wait(raft::Time now);
  /// Returns the time at which the current wait ends, or nullopt if no entry is being delayed.
  std::optional<raft::Time> until() const;
  /// Ends the current wait. Call this when the member cannot propose entries.
  void stop() { waiting_ = false; }
  /// Call this after an entry has been proposed.
  void proposed();

 private:
  /// Number of clients that have been answered since the last entry was proposed, and have not sent
  /// another request yet.
  std::size_t missing_ = 0;
  bool waiting_ = false;
  raft::Time began_;
  /// Time at which the last request arrived.
  raft::Time last_arrival_;
  std::uint32_t skipped_ = 0;  // entries proposed since the last wait
  std::uint32_t to_skip_ = 0;  // <= kSkippedMax
};

}  // namespace ticketd::services
