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
  /// A rank is the sum of a voter's flaws.
  enum Flaw : std::uint8_t {
    kFarOnceAllRun = 1,
    kFar = 2,
    kRests = 4,
    kTroubled = 8,
    kNoMajority = raft::Distances::kUnfit
  };

  explicit Ranking(const std::vector<Voter>& voters);

  /// Returns 0 for the best voters, and for other members.
  std::uint8_t rank(raft::MemberId member) const;
  /// Returns true if `one` reaches a majority of running voters much sooner than `other` does.
  bool is_much_nearer(raft::MemberId one, raft::MemberId other) const;

 private:
  struct Ranked {
    raft::MemberId id;
    /// The time to a majority, with the voters that run and with all. Unset if it is unknown.
    std::optional<raft::Micros> now{}, once_all_run{};
    std::uint8_t flaws = 0;
  };

  Ranked find(raft::MemberId member) const;

  std::vector<Ranked> ranked_;
};

}  // namespace ticketd::replica
