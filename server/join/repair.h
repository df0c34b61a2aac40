// Repairs a node whose data is damaged, with a new copy from the other members.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/result.h"
#include "net/wire/status.h"
#include "raft/configuration.h"
#include "replica/context.h"
#include "server/join/admission.h"
#include "server/security/peer_security.h"
#include "store/files/member_file.h"
#include "store/lmdb_disk.h"

namespace ticketd::server {

/// Returns a sentence that tells the operator what to do about damage in this data directory.
std::string advice_on_damage(const std::string& path);

/// Keeps later damage from replacing data that must be kept, until the node runs again.
void forbid_repairs(const std::string& path);

/// Call this when a replica ends. If the reason lies in its data, stores that for later starts.
/// Does not return if a restart may repair the node. Otherwise returns `message`, with any advice.
std::string act_on_findings(replica::End why, const std::string& message, store::LmdbDisk& disk,
                            const std::string& path);

/// Keeps the MemberFile of a data directory, and decides by it whether the node may repair itself.
/// Owned by MemberDisk. Not thread-safe.
class Repairs {
 public:
  /// Reads the file. Requires the directory's lock.
  explicit Repairs(std::string path);

  /// Waits some seconds for the other members to serve without this node. Returns the identity for
  /// LmdbDisk::begin_repair(), or an error that says why the node must keep its data. If all copies
  /// of the identity are damaged, the node relies on its --cluster `list`, as with a new disk.
  Result<store::Identity> ask_majority(const std::vector<std::string>& list,
                                       const PeerSecurity& security,
                                       const RunBlocking& run_blocking);
  /// Logs and counts a repair. Fails if there were too many today.
  Status count(const std::string& cause);

  /// Call this when the node runs, and whenever its members change.
  void note_members(store::LmdbDisk& disk, const raft::Configuration& configuration);
  void note_verified(store::LmdbDisk& disk, std::uint64_t time_s);
  /// Call this when the node has caught up. Deletes the damaged files.
  void finish(store::LmdbDisk& disk) const;

  /// See MemberFile::verified_s.
  std::uint64_t verified_s() const { return file_.verified_s; }
  void describe(net::MemberStatus& status) const;

 private:
  void write_later(store::LmdbDisk& disk) const;

  const std::string path_;
  /// Empty if the directory had no such file.
  store::MemberFile file_;
};

}  // namespace ticketd::server
