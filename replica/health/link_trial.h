// Tells followers whether their leader's network is much worse than their own.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>

#include "replica/context.h"
#include "replica/health/backoff.h"
#include "replica/health/links.h"
#include "replica/members/peers.h"

namespace ticketd::replica {

/// Messages to and from the leader may be late because of its network, or because all links are
/// thin. Only a comparison can tell, and the links between followers are idle. So the followers
/// send the same padding to all voters. A follower *doubts* the leader if a majority gets it
/// several times as fast. If a majority doubts the leader, they treat it as dead, because a
/// handover would wait in the same queues. Owned by Health. Use only on the event loop's thread.
class LinkTrial {
 public:
  /// The padding is a call to this service, which does not exist.
  static constexpr std::uint8_t kService = 0;
  static constexpr std::size_t kPaddingBytes = 64 << 10;

  /// `report` sends this member's status to the others.
  LinkTrial(const Context& context, const Peers& peers, const Links& links,
            std::function<void()> report);

  /// Call this when a report has arrived, at next_deadline(), and a few times a second.
  void follow();
  std::optional<raft::Time> next_deadline() const;
  /// Call this when another member's padding has arrived.
  void join();

  raft::Term doubted_term() const { return doubted_; }
  /// Returns true if the member's Raft messages must be dropped, so that another one is elected.
  bool ignores(raft::MemberId member) const { return deposed_ == member; }
  void check_invariants(raft::Time now) const;

 private:
  struct Run {
    raft::MemberId leader;
    raft::Term term;
    raft::Time began, next_check;
    std::uint64_t streamed_before = 0;
    /// Padding that was lost with its connection is sent again.
    enum class Padding : std::uint8_t { kUnsent, kSent, kAnswered } to_leader = Padding::kUnsent;
    /// The followers that have the padding, including this one, and the time until a majority had
    /// it.
    std::size_t reached = 1;
    std::optional<raft::Micros> majority_took{};
  };

  bool is_late(raft::MemberId member) const;
  void follow_congestion(raft::Time now);
  void begin(raft::Time now);
  void send_padding(raft::MemberId member);
  bool is_over(raft::Time now) const;
  bool has_leader_failed(raft::Time now) const;
  bool does_majority_doubt() const;
  bool awaits_successor(raft::Time now) const;
  void depose_leader(raft::Time now);

  const Context& context_;
  const Peers& peers_;
  const Links& links_;
  const std::function<void()> report_;
  std::optional<Run> run_;
  Backoff after_run_, after_deposing_;
  /// Set after a run whose padding has not reached a majority, until the other followers' reports
  /// are punctual. That padding may still fill thin links, and would cause the next run forever.
  std::optional<raft::Time> congested_at_;
  /// The term of the doubted leader, or 0. Doubts last only during a run, or while deposing.
  raft::Term doubted_;
  std::optional<raft::MemberId> deposed_;
  raft::Time deposed_at_;
};

}  // namespace ticketd::replica
