// Ranks the voters as leaders.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "net/wire/status.h"
#include "raft/distances.h"
#include "raft/types.h"

namespace ticketd::replica {

struct Voter {
  raft::MemberId id;
  /// Null if the voter has not reported yet.
  const net::MemberStatus* status = nullptr;
  /// False if the voter is silent or is shutting down.
  bool is_present = false;
};

/// Orders the voters for handovers and elections by their flaws. Similar times to a majority have
/// the same rank, so that all members arrive at the same order.
class Ranking {
 public:
  /// A rank is the sum of a voter's flaws, and the lowest rank is the best. Each flaw outweighs all
  /// earlier ones together, so their order is the policy. For example, a far voter (2) is preferred
  /// to a near one that rests (4), and `rank < kTroubled` means that a voter can do the work.
  enum Flaw : std::uint8_t {
    /// A healthy voter would be much nearer to a majority if all voters ran. This breaks ties, so
    /// that leadership need not move again when an absent voter returns.
    kFarOnceAllRun = 1,
    /// A healthy voter is much nearer to a majority of the running voters.
    kFar = 2,
    /// The voter had trouble as the leader a short time ago, and the trouble may return.
    kRests = 4,
    /// The voter is absent, starved or short of space, or its disk hangs. Requests would wait.
    kTroubled = 8,
    /// The voter has no working links to a majority, so it cannot win an election.
    kNoMajority = raft::Distances::kUnfit
  };
  static_assert(kNoMajority > (kFarOnceAllRun | kFar | kRests | kTroubled));

  explicit Ranking(const std::vector<Voter>& voters);

  /// Returns 0 for the best voters, and for other members.
  std::uint8_t rank(raft::MemberId member) const;
  /// Returns true if `one` reaches a majority of running voters much sooner than `other` does.
  bool is_much_nearer(raft::MemberId one, raft::MemberId other) const;

 private:
  struct Ranked {
    raft::MemberId id;
    /// The round trip to a majority, with the voters that run and with all. Unset if it is unknown.
    std::optional<raft::Micros> round_trip{}, round_trip_once_all_run{};
    std::uint8_t flaws = 0;
  };

  Ranked find(raft::MemberId member) const;

  std::vector<Ranked> ranked_;
};

}  // namespace ticketd::replica
