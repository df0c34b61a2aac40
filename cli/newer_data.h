// Finds numbers that the data of a `recover` or `restore` does not know. The same sequences may
// have gone on in another member, or in a cluster that an earlier recovery or restore has created.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "net/exchange.h"
#include "net/security.h"
#include "net/status.h"
#include "replica/recovery.h"

namespace ticketd::cli {

/// Data directories, backups and running members with the same origin as the data to continue with.
/// Changes no file.
class NewerData {
 public:
  /// Reads the data directories and the backups that are in the data directory `path`, next to it,
  /// or next to `backup`, which may be empty. Forks, so call this before any thread is started.
  NewerData(std::uint64_t cluster_id, const std::string& path, const std::string& backup);

  /// Reads the numbers of the running member at `address`. It need not have a leader.
  void read_member(const std::string& address, const net::StatusReply& status,
                   const net::Security& security);
  /// Raises the plan's numbers to the ones read since the last call.
  void add_to(replica::RecoveryPlan& plan);
  /// Returns lines that name the data that was ahead or unreadable, and that warn of data that was
  /// not found.
  std::string report() const;

 private:
  void read_directory(const std::string& path);
  void read_backups(const std::vector<std::string>& paths);
  /// `source` names the data in the report.
  void note(std::string source, Result<replica::RecoveryPlan> numbers);

  const std::uint64_t cluster_id_;
  std::vector<std::pair<std::string, replica::RecoveryPlan>> found_;
  std::string ahead_;
  std::string unreadable_;
};

/// What runs at an address of the old cluster.
struct OldPlace {
  std::string address;
  /// The outcome of a StatusCall.
  net::Outcome outcome;

  /// Returns null if no member has answered.
  const net::StatusReply* status() const;
};

/// Asks all addresses of the plan in parallel, for at most two seconds.
std::vector<OldPlace> ask_old_places(const replica::RecoveryPlan& plan,
                                     const net::Security& security);

}  // namespace ticketd::cli
