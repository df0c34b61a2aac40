#include "cli/commands/second_cluster.h"

#include <chrono>
#include <variant>

#include "base/text/escaped.h"
#include "base/text/format.h"
#include "cli/rpc/membership.h"
#include "cli/rpc/rpc_client.h"
#include "net/client.h"
#include "replica/members/lineage.h"

namespace ticketd::cli {
namespace {

/// Time limit for checking whether the other members are still running as a cluster.
constexpr std::chrono::seconds kSearchTime{2};
/// Time limit for a second check, if a member knows a leader. That may be behind a slow link.
constexpr std::chrono::seconds kLongSearchTime{10};

Error old_cluster_runs() {
  return Error{
      "the running members still have a leader, so recovering would create a second cluster that "
      "issues the same numbers. Start this node normally instead, and it will rejoin. But never "
      "start a copy of a node that is running"};
}

Error old_cluster_may_run(const Error& denial) {
  return Error{formatted(
      "cannot tell whether the old cluster is still running, because a member denies access: {}",
      denial.message)};
}

Error related_cluster_runs(raft::NodeId node, const std::string& address) {
  return Error{formatted(
      "{} at {} belongs to another cluster with the same data, which has a leader. Both clusters "
      "would issue the same numbers, so compare them. If your applications have moved to that "
      "cluster, run `ticketd drop` on this directory, and let this node join it. If it is an older "
      "cluster or a rehearsal, stop it first",
      node_name(node), escaped(address))};
}

/// Only a leader that a majority confirms can list the members.
Status check_no_leader(std::uint64_t cluster_id, const Addresses& addresses,
                       const net::Security& security, std::chrono::seconds time) {
  net::Client client(time, security);
  client.expect_cluster(cluster_id);
  const Result<net::Reply> reply = client.call_leader(addresses, net::MembersCall{});
  if (reply && std::holds_alternative<net::MembersReply>(*reply)) return old_cluster_runs();
  const bool is_denied = reply ? is_forbidden(reply) : client.was_barred();
  if (is_denied) return old_cluster_may_run(expect<net::MembersReply>(reply).error());
  return {};
}

}  // namespace

Status check_others_have_no_leader(const replica::RecoveryPlan& plan,
                                   const net::Security& security) {
  Addresses addresses;
  for (const raft::Member& member : plan.members.members()) {
    if (member.id.node != plan.before.node) addresses.push_back(member.addresses.peer);
  }
  if (addresses.empty()) return {};
  return check_no_leader(plan.before.cluster_id, addresses, security, kSearchTime);
}

Status check_no_cluster_at(const OldAddress& place, const replica::RecoveryPlan& plan,
                           const net::Security& security) {
  const net::StatusReply* status = place.status();
  if (status == nullptr || !status->leader) return {};
  const std::uint64_t old_id = plan.before.cluster_id;
  if (status->cluster_id == old_id) {
    return check_no_leader(old_id, {place.address}, security, kLongSearchTime);
  }
  if (!replica::have_same_origin(status->cluster_id, old_id)) return {};
  return related_cluster_runs(status->self.node, place.address);
}

}  // namespace ticketd::cli
