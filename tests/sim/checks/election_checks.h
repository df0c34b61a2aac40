// Checks that nodes vote and campaign only after they have lost contact with the leader. Deposing a
// healthy leader breaks no safety rule, so the other checks would not notice it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "raft/configuration.h"
#include "raft/message.h"

namespace ticketd::sim {

class ElectionChecks {
 public:
  /// A leader counts as alive for `leader_timeout` after its last heartbeat.
  explicit ElectionChecks(raft::Micros leader_timeout) : leader_timeout_(leader_timeout) {}

  void started(std::uint32_t process);
  /// Call this when the process has lost its last connection to that member, or ignores it.
  void disconnected(std::uint32_t process, raft::MemberId member);
  /// Call this before the process handles a message. `term` is the process's current term, and
  /// `now` is the time on its clock.
  void received(std::uint32_t process, const raft::Envelope& envelope, raft::Term term,
                raft::Time now);
  /// Throws a Violation if the sender must not grant or request this vote. `configuration` is the
  /// newest configuration in the sender's log.
  void sent(std::uint32_t process, const raft::Envelope& envelope,
            const raft::Configuration& configuration) const;

 private:
  struct LeaderContact {
    raft::MemberId leader;
    raft::Term term;
    raft::Time at;
  };
  struct ProcessState {
    std::optional<LeaderContact> contact;
    /// The members that have granted this process a pre-vote, and the term of that pre-vote.
    raft::Term term;
    std::set<raft::MemberId> supporters;
  };

  bool has_live_leader(const ProcessState& state, raft::Term term, raft::Time now) const;
  ProcessState& state(std::uint32_t process);

  const raft::Micros leader_timeout_;
  std::vector<ProcessState> states_;  // by process
  /// For each voter and candidate: the newest term in which a vote request arrived while the voter
  /// had no leader. The voter may grant that vote, even if it finds a leader while the vote is
  /// being saved.
  std::map<std::pair<std::uint32_t, raft::MemberId>, raft::Term> may_grant_;
};

}  // namespace ticketd::sim
