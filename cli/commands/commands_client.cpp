// status, remove, transfer, upgrade: commands for the members of a running cluster.
#include <algorithm>

#include "base/text/format.h"
#include "base/text/times.h"
#include "cli/commands/commands.h"
#include "cli/console.h"
#include "cli/rpc/local_node.h"
#include "cli/rpc/membership.h"
#include "net/exchange.h"
#include "server/run.h"
#include "server/status/health.h"
#include "server/status/tls_steps.h"
#include "server/status/view.h"
#include "server/status/warnings.h"
#include "store/files/permissions.h"

namespace ticketd::cli {
namespace {

/// Returns the status of the leader that `node` follows. Returns nullopt if `node` knows no leader,
/// or if the leader does not answer or no longer leads this cluster.
std::optional<net::StatusReply> leader_status(RpcClient& rpc, const net::StatusReply& node) {
  if (node.role == raft::Role::kLeader) return node;
  const auto leader =
      std::find_if(node.members.begin(), node.members.end(),
                   [&](const net::MemberView& view) { return view.member.id == node.leader; });
  if (leader == node.members.end()) return std::nullopt;
  Result<net::StatusReply> reply =
      expect<net::StatusReply>(rpc.call(leader->member.addresses.peer, net::StatusCall{}, 1));
  if (!reply || reply->role != raft::Role::kLeader || reply->cluster_id != node.cluster_id) {
    return std::nullopt;
  }
  return *std::move(reply);
}

/// The member that a command is about to remove or make the leader. `contacts` lists all members,
/// so that the command can still reach the cluster after this member has shut down.
struct FoundMember {
  raft::Member member;
  /// The node's incarnations, newest first. There are two while the node is being replaced.
  std::vector<raft::MemberId> selves;
  Addresses contacts;
};

/// Returns the member with the id `node`. If there is none, the error lists the members.
Result<FoundMember> member_of(RpcClient& rpc, const Addresses& contacts, raft::NodeId node) {
  const Result<raft::Configuration> members = read_members(rpc, contacts);
  if (!members) return without_leader(rpc, members.error());
  const raft::Member* member = members->find_node(node);
  if (member == nullptr) {
    return Error{formatted("{} is not a member; the members are {}", node_name(node),
                           list_members(*members))};
  }
  FoundMember found{*member, {}, contacts};
  for (const raft::Member& other : members->members()) {
    if (other.id.node == node) found.selves.insert(found.selves.begin(), other.id);
    const std::string& address = other.addresses.peer;
    if (std::find(contacts.begin(), contacts.end(), address) == contacts.end()) {
      found.contacts.push_back(address);
    }
  }
  return found;
}

std::string removal_text(const raft::Member& member) {
  return formatted(
      "{} ({}) was removed from the cluster; to destroy its data, run `ticketd drop` there\n",
      node_name(member.id.node), member.addresses.peer);
}

/// Returns the address that `status --live` checks.
Result<std::string> address_to_check(const LiveCommand& command) {
  const Target& target = command.target;
  if (!target.peers.empty()) return target.peers.front();
  const std::string& path = target.directory.path;
  if (const auto holder = running_node(path, target.timeout)) {
    if (!holder->peer_address.empty()) return holder->peer_address;
    return Error{formatted("process {} is still starting on '{}'; try again", holder->pid, path)};
  }
  if (command.path_typed && store::check_access(path)) {
    return Error{
        formatted("no node is running in the data directory '{}'; choose another directory with "
                  "--path, or a node with --peer HOST:PORT",
                  path)};
  }
  // No running node was found in the directory, so try --raft-port on this machine. The node may
  // use a different --path, or this user may not be allowed to open its lock file.
  return address_by_port(target);
}

}  // namespace

int status(const StatusCommand& command, RpcClient& rpc) {
  const Result<Addresses> contacts = contacts_of(command.target);
  if (!contacts) return fail(contacts.error());
  Result<net::StatusReply> node = first_answer<net::StatusReply>(rpc, *contacts, net::StatusCall{});
  if (!node) return fail(node.error());
  status::StatusView view{*std::move(node), std::nullopt};
  view.leader = leader_status(rpc, view.node);
  std::string warnings;
  for (const std::string& note : status::warnings_of(view, view.node.time_s))
    warnings += "warning: " + note + "\n";
  if (!command.check) {
    return print(command.json ? status::status_json(view) : status::status_text(view) + warnings);
  }
  const status::Health health = status::health_of(view);
  std::string text = health.sentence + "\n" + warnings;
  if (const std::string steps = status::tls_steps(status::merged_members(view)); !steps.empty())
    text += "TLS: " + steps + "\n";
  const int printed = print(command.json ? status::status_json(view) : text);
  return health.is_healthy() ? printed : server::kExitError;
}

int live(const LiveCommand& command) {
  const auto deadline = net::Clock::now() + command.target.timeout;
  const Result<std::string> address = address_to_check(command);
  if (!address) return fail(address.error());
  const Status live = net::check_live(*address, deadline);
  return live ? print(formatted("the node at {} is alive\n", *address)) : fail(live.error());
}

int remove(const RemoveCommand& command, RpcClient& rpc) {
  const Result<Addresses> contacts = contacts_of(command.target);
  if (!contacts) return fail(contacts.error());
  const Result<FoundMember> found = member_of(rpc, *contacts, command.node);
  if (!found) return fail(found.error());
  for (const raft::MemberId self : found->selves) {
    if (Status removed = remove_member(rpc, found->contacts, self); !removed) {
      return fail(removed.error());
    }
  }
  return print(removal_text(found->member));
}

int remove_unlisted(const RemoveUnlistedCommand& command, RpcClient& rpc) {
  const Addresses& list = command.target.cluster;
  const Result<Addresses> contacts = contacts_of(command.target);
  if (!contacts) return fail(contacts.error());
  const Result<raft::Configuration> configuration = read_members(rpc, *contacts);
  if (!configuration) return fail(without_leader(rpc, configuration.error()));
  std::vector<raft::Member> unlisted;
  Addresses not_voting = list;
  for (const raft::Member& member : configuration->members()) {
    const bool is_listed = std::ranges::find(list, member.addresses.peer) != list.end();
    if (!is_listed && !member.stays_learner()) unlisted.push_back(member);
    if (member.voter) std::erase(not_voting, member.addresses.peer);
  }
  if (unlisted.empty()) return print("all voters are on the --cluster list\n");
  // A mistyped list must not remove the members that it means.
  if (!not_voting.empty()) {
    return fail(
        Error{formatted("nothing was removed, because {} is on the --cluster list, but is not a "
                        "voter; the members are {}",
                        not_voting.front(), list_members(*configuration))});
  }
  for (const raft::Member& member : unlisted) {
    rpc.renew();
    if (Status removed = remove_member(rpc, list, member.id); !removed)
      return fail(removed.error());
    if (const int code = print(removal_text(member)); code != server::kExitOk) return code;
  }
  return server::kExitOk;
}

int transfer(const TransferCommand& command, RpcClient& rpc) {
  const Result<Addresses> contacts = contacts_of(command.target);
  if (!contacts) return fail(contacts.error());
  const Result<FoundMember> found = member_of(rpc, *contacts, command.node);
  if (!found) return fail(found.error());
  if (!found->member.voter) {
    return fail(Error{node_name(command.node) + " is a learner, and only voters can lead"});
  }
  const Result<std::string> done = transfer_leadership(rpc, found->contacts, found->member);
  return done ? print(*done + "\n") : fail(done.error());
}

int upgrade(const UpgradeCommand& command, RpcClient& rpc) {
  const Result<Addresses> contacts = contacts_of(command.target);
  if (!contacts) return fail(contacts.error());
  const auto done = expect<net::DoneReply>(rpc.call_leader(*contacts, net::UpgradeCall{}));
  return done ? print(done->message + "\n") : fail(done.error());
}

}  // namespace ticketd::cli
