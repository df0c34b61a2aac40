// The leader's half of the timestamp service.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>

#include "services/service.h"
#include "services/timestamp/state_machine.h"

namespace ticketd::timestamp {

/// How far timestamps may be ahead of a clock that has not gone back.
inline constexpr std::uint64_t kLeadUs = 2'000'000;
/// The bound stays this far ahead of the timestamps, even when they are kLeadUs ahead of the clock.
inline constexpr std::uint64_t kStepUs = 50'000;

/// Issues timestamps from memory, below a bound that it raises in the log ahead of time.
///
/// 1. Memory belongs to one term. It begins above the bound, and kLeadUs ahead of the clock.
/// 2. A take gets its numbers once, after a majority has confirmed this leader for it. They are not
///    below the clock.
/// 3. They leave when they are at most kLeadUs ahead of the clock, and not above the applied bound,
///    and only if this member still leads in the same term, and is not fenced.
/// 4. The bound is raised when less than half of kLeadUs remains.
///
/// Order and uniqueness rest on the bound and the confirmation, not on clocks. Clocks matter only
/// if all data is lost: by rules 1 and 3, a new cluster begins above all earlier timestamps.
///
/// Owned by Timestamps. Use only on the event loop's thread.
class Issuer {
 public:
  /// Receives the first timestamp, or a refusal with kNoLeader or kBusy.
  using Reply = std::function<void(const services::Answer<std::uint64_t>&)>;

  explicit Issuer(services::Host& host) : host_(host), bound_(bound_in(host.state())) {}

  void take(std::uint64_t count, raft::Micros timeout, Reply reply);
  /// Call this if the service may propose. Raises the bound if that is due.
  void lead();
  /// Answers the takes whose numbers may leave. Call this whenever the service runs.
  void answer_due();
  std::optional<raft::Time> next_deadline() const;

  void applied(const Raise& raise);
  /// Call this when a snapshot has replaced the state.
  void replaced() { bound_ = bound_in(host_.state()); }
  /// Forgets the memory, and refuses all takes. The next take begins as if it followed an election.
  void forget(const services::Refusal& why);

  std::uint64_t bound() const { return bound_; }
  std::uint64_t issued() const { return issued_; }
  bool holds_nothing() const { return takes_.empty() && unconfirmed_ == 0; }
  void check_invariants() const;

 private:
  static constexpr std::size_t kTakesMax = 65'536;

  struct Memory {
    std::uint64_t next = 0;
    /// The highest bound that was proposed or applied.
    std::uint64_t proposed = 0;
    /// The clock of rule 3, and when it was read. It never goes back: while the real clock is
    /// behind it, it runs on at half speed. So a wrong clock never stops the service.
    std::uint64_t pace = 0;
    raft::Time paced_at;

    std::uint64_t limit() const { return pace + kLeadUs; }
  };
  struct Take {
    std::uint64_t first = 0, last = 0;
    raft::Time deadline;
    Reply reply;
  };

  std::optional<services::Refusal> refusal_in(raft::Term term) const;
  void give_numbers(std::uint64_t count, raft::Time deadline, Reply reply);
  std::uint64_t read_clock();
  void follow_term();

  services::Host& host_;
  /// The applied bound.
  std::uint64_t bound_;
  /// The term to which the following fields belong.
  raft::Term term_;
  /// The time from which this member could have issued timestamps.
  std::optional<raft::Time> open_since_;
  /// Unset until the first take.
  std::optional<Memory> memory_;
  /// The takes that have their numbers, in order. Empty without memory.
  std::deque<Take> takes_;
  /// The bound to propose in the next turn, or 0.
  std::uint64_t wanted_ = 0;
  std::size_t unconfirmed_ = 0;
  std::uint64_t issued_ = 0;
};

}  // namespace ticketd::timestamp
