// The decisions of a Node, with their reasons. Only the debug log uses them.
#pragma once

#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "raft/message.h"
#include "raft/role.h"
#include "raft/types.h"

namespace ticketd::raft {

/// Why a node cannot begin an election.
enum class Obstacle : std::uint8_t { kStopping, kNotVoter, kDiskStuck, kInstalling, kUnsavedVote };

/// The answer to a VoteRequest. All values but the first are refusals.
enum class Ballot : std::uint8_t {
  kGranted,
  kNoConfiguration,
  kOlderLog,
  kOldTerm,
  kHasLeader,
  kVotedForAnother,
};

namespace decision {

/// The election timer has fired. The node asks for pre-votes, unless there is an obstacle.
struct TimedOut {
  /// The role and the leader before the timeout.
  Role role;
  std::optional<MemberId> leader;
  /// Time since the last message from any leader, or since the start.
  Micros silence;
  std::optional<Obstacle> obstacle;
};
/// See Node::suspect().
struct SuspectedLeader {
  MemberId leader;
};
/// See Node::disconnected(). The node campaigns after `delay`.
struct LostLeader {
  MemberId leader;
  Micros delay;
};
struct Voted {
  MemberId candidate;
  VoteRequest request;
  Ballot ballot;
  /// The voter's own state.
  HardState hard;
  std::optional<MemberId> leader;
  Index last_index;
  Term last_term;
};
/// A pre-candidate has ended its own attempt in favor of a better one.
struct Yielded {
  MemberId candidate;
};
struct CountedVote {
  MemberId voter;
  VoteResponse response;
};
struct Won {
  bool pre_vote;
  Term term;
  /// The other voters that have granted their votes.
  std::vector<MemberId> supporters;
  std::size_t voters;
};
struct AdoptedTerm {
  MemberId from;
  Term term;
  Role role_before;
};
struct SteppedDown {
  enum class Why : std::uint8_t { kNoMajority, kDiskHangs, kDiskLags, kNotVoter };
  Why why;
  /// Time since the leader last heard from a majority.
  Micros silence;
};
/// A step of a leadership transfer, at the old leader.
struct Transferred {
  enum class Step : std::uint8_t { kBegun, kNewTarget, kAskedToCampaign, kTimedOut, kTargetGone };
  Step step;
  MemberId target;
};
/// The leader has asked this node to take over. The node campaigns, unless there is an obstacle.
struct AskedToLead {
  MemberId leader;
  std::optional<Obstacle> obstacle;
};
/// The leader repeats what a follower has not acknowledged in time.
struct Resent {
  enum class What : std::uint8_t { kEntries, kSnapshot };
  What what;
  MemberId follower;
};

}  // namespace decision

using Decision = std::variant<decision::TimedOut, decision::SuspectedLeader, decision::LostLeader,
                              decision::Voted, decision::Yielded, decision::CountedVote,
                              decision::Won, decision::AdoptedTerm, decision::SteppedDown,
                              decision::Transferred, decision::AskedToLead, decision::Resent>;

}  // namespace ticketd::raft
