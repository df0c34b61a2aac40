// Keeps large requests from delaying small ones.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>

#include "raft/types.h"
#include "services/answer.h"

namespace ticketd::services {

Refusal too_many_batches();

/// The log is applied in order, so a request waits for all that the leader has admitted before it.
/// Large requests therefore wait here, and enter the log a few at a time. The weight of a request
/// is its size in bytes, plus an allowance for the records that it writes. Owned by a
/// LeaderService.
class BulkGate {
 public:
  /// Called once: with nullopt if the request is admitted. Then finished() must follow.
  using Turn = std::function<void(std::optional<Refusal>)>;
  /// A heavier request is admitted when it would be the only one.
  static constexpr std::size_t kAdmittedWeightMax = 1 << 20;
  /// The limit for some time after a small request. Large ones then share fewer flushes.
  static constexpr std::size_t kSharedWeightMax = 128 << 10;
  static constexpr raft::Micros kSharedFor = 250'000, kRepeatedFor = 60'000'000;
  static constexpr std::size_t kWaitingWeightMax = 64 << 20, kWaitingMax = 4'096;

  void add(std::size_t weight, raft::Time deadline, Turn turn);
  /// Admits requests in the order of their deadlines.
  void admit(raft::Time now, bool has_disk_backlog);
  void note_small_request() { has_seen_small_request_ = true; }
  /// Call this instead of admit() while the disk is busy. next_deadline() asks for another try.
  void postpone(raft::Time now);
  /// Returns true if that try is not due yet, and no request has come or gone in the meantime.
  bool is_postponed() const { return retry_at_.has_value(); }
  void finished(std::size_t weight, raft::Time now);
  /// Call this if an admitted request has timed out. Its client will probably send it again.
  void note_timeout(raft::Time now) { repetitions_until_ = now + kRepeatedFor; }
  bool expects_repetitions(raft::Time now) const { return now < repetitions_until_; }

  std::size_t waiting() const { return waiting_.size(); }
  bool holds_nothing() const {
    return waiting_.empty() && waiting_weight_ == 0 && admitted_weight_ == 0;
  }
  std::optional<raft::Time> next_deadline() const;
  void expire(raft::Time now);
  void refuse_all(const Refusal& refusal);

 private:
  struct Waiting {
    std::size_t weight = 0;
    Turn turn;
  };

  void end_first(std::optional<Refusal> refusal);

  std::multimap<raft::Time, Waiting> waiting_;
  std::size_t waiting_weight_ = 0, admitted_weight_ = 0;
  std::optional<raft::Time> retry_at_;
  bool has_seen_small_request_ = false;
  raft::Time admitted_at_, rests_until_, backlog_rest_until_, shared_until_, repetitions_until_;
};

}  // namespace ticketd::services
