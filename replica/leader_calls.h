// Sends requests from any member to the leader.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "net/transport.h"
#include "replica/context.h"
#include "replica/members/peers.h"
#include "services/leader.h"

namespace ticketd::replica {

/// Finds the leader, which may be this member, and sends it the requests of front ends and
/// services. attempted() alone decides whether a call is repeated. If a leader did not carry it
/// out, it goes to the next leader, until it times out. If the outcome is unknown, it is sent again
/// only if it is idempotent, or if the same leader can recognize the copy (net::CallId). Owned by a
/// Replica. Use only on the event loop's thread.
class LeaderCalls {
 public:
  /// Handles a call on this member when it leads.
  using Serve = std::function<void(const net::Call&, net::Responder)>;

  LeaderCalls(const Context& context, const Peers& peers, Serve serve)
      : context_(context), peers_(peers), serve_(std::move(serve)) {}

  /// Calls `done` as soon as a leader is known, or with NoLeader after about an election timeout.
  void find(std::function<void(services::Leader)> done);
  /// Sends the call to the leader. Set `idempotent` if the call can safely be carried out twice.
  /// This function assigns the id of a ForwardCall.
  void ask(net::Call call, raft::Micros timeout, bool idempotent, net::Responder done);
  /// Returns the error for requests that only the leader can carry out, or nullopt if this member
  /// leads.
  std::optional<net::ErrorReply> not_leading() const;
  /// Returns the error for a request that raft::Node refused. `node` is the member that the request
  /// names.
  net::ErrorReply refusal(raft::Refusal why, raft::NodeId node) const;
  /// Maximum duration of find() on a local network.
  raft::Micros search_time() const;
  /// Returns true if a majority of the voters was running at the last watch_majority().
  bool majority_is_present() const { return majority_present_; }

  // --- Notifications from the replica ------------------------------------------------------------
  /// Call this when the leader, the term or this member's role has changed. Repeats waiting calls.
  void leader_changed();
  /// Answers pending calls of find() if a leader is known. Call this after each turn while
  /// is_searching().
  void answer_searches();
  bool is_searching() const { return !searches_.empty(); }
  /// Checks whether a majority of the voters is running. Call this a few times a second.
  void watch_majority();
  void expire(raft::Time now);
  std::optional<raft::Time> next_deadline() const;
  void close();
  void check_invariants() const;
  bool holds_nothing() const { return searches_.empty() && retries_.empty() && sent_.empty(); }

 private:
  struct Search {
    std::function<void(services::Leader)> done;
    raft::Time deadline;
  };
  struct PendingCall {
    net::Call call;
    raft::Time deadline;
    bool idempotent = false;
    net::Responder done;
    /// True if the outcome of an earlier attempt is unknown.
    bool may_be_done = false;
    /// True if the last such attempt has only lost its reply, which its leader may still have.
    bool has_lost_reply = false;
    /// The key in sent_ of the attempt whose reply counts, or 0.
    std::uint64_t awaited = 0;
    /// The reason for the last retry. Only set for the debug log, which omits repetitions.
    std::string logged_reason{};
  };
  struct Sent {
    std::shared_ptr<PendingCall> pending;
    raft::MemberId to;
  };
  static constexpr std::size_t kMax = 65'536;
  /// Delay between two attempts of a call, unless the leader changes.
  static constexpr raft::Micros kBetweenAttempts = 5'000;

  std::optional<services::Leader> leader() const;
  raft::Time election_expected_since() const;
  bool is_leaderless() const;
  void try_again();
  void give_up_on_former_leaders();
  void attempt(const std::shared_ptr<PendingCall>& pending);
  net::Responder when_answered(const std::shared_ptr<PendingCall>& pending);
  void send(const std::shared_ptr<PendingCall>& pending, raft::MemberId leader, raft::Micros left);
  void attempted(const std::shared_ptr<PendingCall>& pending, net::Reply reply,
                 bool is_lost = false);
  static void finish(const PendingCall& pending, net::Reply reply);

  const Context& context_;
  const Peers& peers_;
  const Serve serve_;
  std::deque<Search> searches_;
  /// Calls that will be retried at next_attempt_.
  std::vector<std::shared_ptr<PendingCall>> retries_;
  raft::Time next_attempt_;
  /// Calls that wait for another member's reply, in the order in which they were sent.
  std::map<std::uint64_t, Sent> sent_;
  std::uint64_t last_sent_ = 0;
  /// The time until which former leaders may still reply.
  std::optional<raft::Time> gives_up_at_;
  /// The call number that was most recently assigned to a net::CallId.
  std::uint64_t last_call_ = 0;
  /// True if a leader was known after the last turn.
  bool has_leader_ = false;
  /// The time at which this member began to expect an election: when it lost the leader, or when a
  /// majority of the voters became reachable again. Used only while there is no leader.
  raft::Time election_expected_since_ = context_.began;
  bool majority_present_ = false;
};

}  // namespace ticketd::replica
