// The output of `ticketd status -o json`.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace ticketd::jepsen {

struct MemberStatus {
  std::uint64_t id = 0;
  std::uint64_t incarnation = 0;
  bool voter = false;
};

struct NodeStatus {
  std::uint64_t id = 0;
  std::uint64_t incarnation = 0;
  bool leads = false;
  std::uint64_t term = 0;
  /// 0 if the node knows no leader.
  std::uint64_t leader = 0;
  std::uint64_t applied_index = 0;
  std::uint64_t last_index = 0;
  /// The log has been compacted up to this index.
  std::uint64_t compacted_index = 0;
  /// Digest of the state at applied_index.
  std::string digest;
  /// Share of --db-size that is in use.
  std::uint64_t used_percent = 0;
  /// Number of the node's repairs in the last week.
  std::uint64_t repairs = 0;
  /// The members that the node knows.
  std::vector<MemberStatus> members;
};

/// Returns nullopt if `json` is not a status.
std::optional<NodeStatus> parse_status(std::string_view json);

/// Compares the members that the leader lists with the running processes. Returns an empty string
/// if each process is listed exactly once, as a voter, and there are no other members. Otherwise
/// returns the first difference.
std::string difference(const std::vector<MemberStatus>& members,
                       const std::vector<MemberStatus>& processes);

}  // namespace ticketd::jepsen
