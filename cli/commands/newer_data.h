// Finds numbers that the data of a `recover` or `restore` does not know. The same sequences may
// have gone on in another member, or in a cluster that an earlier recovery or restore has created.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "cli/rpc/member_snapshot.h"
#include "net/exchange.h"
#include "net/security.h"
#include "net/wire/status.h"
#include "replica/recovery.h"

namespace ticketd::cli {

/// What runs at an address of the old cluster.
struct OldAddress {
  std::string address;
  /// The outcome of a StatusCall.
  net::Outcome outcome;
  /// True if the node there has never issued a number, and waits for a cluster.
  bool is_waiting = false;

  /// Returns null if no member has answered.
  const net::StatusReply* status() const;
};

/// Asks all addresses of the plan in parallel, each for at most four seconds.
std::vector<OldAddress> probe_old_addresses(const replica::RecoveryPlan& plan,
                                            const net::Security& security);

/// Downloads the snapshot, and returns its numbers. Shows progress.
Result<replica::RecoveryPlan> numbers_in(MemberSnapshot& member);

/// Data directories, backups and running members with the same origin as the data to continue with.
/// Changes none of their data.
class NewerData {
 public:
  /// Reads the data directories and the backups near the data directory `path` and near `backup`,
  /// which may be empty (docs/operating/recovery.md). Forks, so call this before any thread starts.
  NewerData(std::uint64_t cluster_id, const std::string& path, const std::string& backup);

  /// Reads the numbers of the member that runs there, if any. It need not have a leader.
  void read_member(const OldAddress& place, const net::Security& security);
  /// Makes the plan continue after the numbers read since the last call. Fails if that leaves no
  /// number for new sequences.
  Status add_to(replica::RecoveryPlan& plan);
  /// Returns lines that name the data that was ahead or was not used. For --forward N, they also
  /// warn of data that was not found.
  std::string report(const replica::RecoveryPlan& plan) const;

 private:
  void read_directory(const std::string& path);
  void read_backups(const std::vector<std::string>& paths);
  /// Returns false, and notes `source`, if the cluster has another origin.
  bool is_related(std::uint64_t cluster_id, const std::string& source);
  /// `source` names the data in the report.
  void note(std::string source, Result<replica::RecoveryPlan> numbers);

  const std::uint64_t cluster_id_;
  std::vector<std::pair<std::string, replica::RecoveryPlan>> found_;
  std::string ahead_;
  std::string unreadable_;
  /// One source for each cluster with another origin.
  std::map<std::uint64_t, std::string> unrelated_;
};

}  // namespace ticketd::cli
