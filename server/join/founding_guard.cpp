#include "server/join/founding_guard.h"

#include <algorithm>

#include "base/text/format.h"
#include "store/files/file.h"
#include "store/files/layout.h"

namespace ticketd::server {

bool had_member(const std::string& path) {
  return store::exists(store::in_directory(path, store::kMemberFile));
}

raft::Micros time_to_listen(const NodeOptions& options, const Begin& begin) {
  // No member can know a port that the system has only just chosen.
  if (begin.at_once || options.raft_port == 0) return 0;
  // If this machine was dead, a member's attempt may have begun just before it returned. The name
  // lookup and the attempts at an IPv6 and an IPv4 address may take one election timeout each, and
  // the backoff half of one (net/peer_link.cpp). The minimum is for members that are far away.
  constexpr raft::Micros kElectionTimeouts = 4;
  constexpr raft::Micros kListenMin = 2'000'000;
  return std::max(kListenMin, kElectionTimeouts * options.election_timeout);
}

Status check_may_found(const NodeOptions& options, const Begin& begin,
                       const replica::Callers& callers) {
  // The key may have been on the lost disk.
  if (const std::string& mismatch = callers.last_mismatch(); !mismatch.empty()) {
    return Error{
        formatted("a caller from {} may be a member of an existing cluster. Give this node the key "
                  "or the certificate of that cluster. If there is none, stop the caller",
                  mismatch)};
  }
  if (options.found == false) {
    return Error{
        "`found = no` forbids a new cluster. If the volume is missing, mount it. Only for the very "
        "first start, add --found yes"};
  }
  if (const std::string left = store::in_directory(options.path, store::kLeftFile);
      store::exists(left)) {
    return Error{
        formatted("the node in {} has left its cluster, whose numbers a new one would repeat. If "
                  "you want a new cluster, delete {}",
                  options.path, left)};
  }
  if (had_member(options.path)) {
    return Error{formatted(
        "the node in {} has lost its database, whose numbers a new cluster would repeat. Put the "
        "files back, or restore a backup. If you want a new cluster, add --force once",
        options.path)};
  }
  for (const std::string& name : store::list_directory(begin.parent)) {
    const std::string directory = store::in_directory(begin.parent, name);
    if (had_member(directory)) return Error{directory + " already belongs to a cluster"};
  }
  if (const std::string& prober = callers.last_prober(); !prober.empty()) {
    return Error{formatted(
        "the cluster at {} knows this address, and a new cluster would repeat its numbers. Run "
        "`ticketd join {} --id ID` instead. To start over anyway, stop that cluster",
        prober, prober)};
  }
  return {};
}

}  // namespace ticketd::server
