// leave: removes the node from its cluster, then destroys its data.
//
// The order matters. While this node is a member, the cluster relies on the votes and entries in
// its data. So nothing is destroyed until a linearizable read has returned a configuration without
// this node. If anything fails before that, the data stays unchanged.
#include "base/text/format.h"
#include "cli/commands/commands.h"
#include "cli/console.h"
#include "cli/rpc/local_node.h"
#include "cli/rpc/membership.h"
#include "store/files/file.h"
#include "store/files/layout.h"
#include "store/files/permissions.h"
#include "store/offline/as_owner.h"

namespace ticketd::cli {
namespace {

/// Maximum number of polls while waiting for the removed node to exit. Exiting takes time: the node
/// transfers leadership, completes pending requests and writes a last checkpoint.
constexpr int kLockPolls = 800;
constexpr std::chrono::milliseconds kBetweenLockPolls{25};

/// The node that is leaving.
struct Leaver {
  raft::MemberId self;
  /// The node's cluster. Answers from other clusters are ignored.
  std::uint64_t cluster_id = 0;
  /// Addresses through which to find the leader: the other members, plus this node if it is
  /// running.
  Addresses contacts;
  /// Address of the running node. Empty if it is stopped.
  std::string running_at;
};

std::string drop_advice(const Directory& directory) {
  return "`" + directory.commands.with_options("ticketd drop") + "`";
}

Error last_voter(raft::NodeId node, const Directory& directory) {
  return Error{
      formatted("{} is the last voter, and the cluster cannot continue without it. To delete the "
                "cluster, {}, then run {}",
                node_name(node), directory.commands.stop_first(), drop_advice(directory))};
}

/// Checks that the node that answered at `address` owns the data directory `path`. A different node
/// may answer if two nodes advertise the same address by mistake.
Status check_answering(const net::StatusReply& node, const std::string& address,
                       const std::string& path) {
  const Result<store::Identity> own = read_identity(path);
  if (!own) return own.error();
  if (node.cluster_id == own->cluster_id && node.self.node == own->node &&
      node.self.incarnation == own->incarnation) {
    return {};
  }
  return Error{
      formatted("the data in '{}' belongs to {}, but the node running at {} is {}{}. Nothing was "
                "changed. Perhaps both nodes have the same --advertise and --raft-port. Stop the "
                "node that should leave, and run the command again",
                path, node_name(own->node), address, node_name(node.self.node),
                node.cluster_id == own->cluster_id ? "" : " of another cluster")};
}

Result<Leaver> running_leaver(const store::Holder& holder, const std::string& path,
                              RpcClient& rpc) {
  const std::string process = formatted("process {}", holder.pid);
  if (holder.peer_address.empty()) {
    return Error{process + " is still starting; wait until it is ready, or stop it"};
  }
  const Result<net::StatusReply> node =
      expect<net::StatusReply>(rpc.call(holder.peer_address, net::StatusCall{}, 2));
  if (!node) {
    return Error{
        formatted("{} is running, but does not respond: {}. Nothing was changed. If the node is "
                  "still waiting to join a cluster, stop it and run this command again",
                  process, node.error().message)};
  }
  if (Status same = check_answering(*node, holder.peer_address, path); !same) return same.error();
  Leaver leaver{node->self, node->cluster_id, {}, holder.peer_address};
  for (const net::MemberView& view : node->members) {
    if (view.member.id.node != node->self.node) {
      leaver.contacts.push_back(view.member.addresses.peer);
    }
  }
  leaver.contacts.push_back(holder.peer_address);
  return leaver;
}

Result<Leaver> stopped_leaver(const StoredNode& stored, const Directory& directory) {
  if (!stored.identity || !stored.identity->is_admitted()) {
    return Error{
        formatted("the node in {} never finished joining. If the cluster lists this node in "
                  "`ticketd status`, remove it with `ticketd remove ID`. Then run {}",
                  directory.in_words(), drop_advice(directory))};
  }
  const raft::MemberId self{stored.identity->node, stored.identity->incarnation};
  if (stored.others.empty()) return last_voter(self.node, directory);
  return Leaver{self, stored.identity->cluster_id, stored.others, {}};
}

Result<Leaver> find_leaver(const LeaveCommand& command, RpcClient& rpc) {
  const std::string& path = command.directory.path;
  if (Status access = store::check_access(path); !access) return access.error();
  // Try twice, because a node may start between our check of the directory lock and our attempt to
  // take the lock.
  for (int attempt = 0; attempt < 2; ++attempt) {
    if (const auto holder = running_node(path, command.timeout)) {
      return running_leaver(*holder, path, rpc);
    }
    if (!store::holds_data(path)) {
      return Error{
          formatted("No database available in {}: there is no node here to remove from a cluster{}",
                    command.directory.in_words(), command.directory.commands.for_service())};
    }
    const Result<std::optional<StoredNode>> stored = read_stored_node(command.directory);
    if (!stored) return stored.error();
    if (*stored) return stopped_leaver(**stored, command.directory);
  }
  return Error{formatted("the data directory '{}' is in use; try again", path)};
}

/// Tells the running node to expect its removal, so that it exits with code 0 instead of 3. If this
/// call fails, the removal still works, and only the exit code differs.
void announce_leaving(const Leaver& leaver, RpcClient& rpc) {
  if (leaver.running_at.empty()) return;
  const auto marked = expect<net::DoneReply>(rpc.call(leaver.running_at, net::LeaveCall{}, 2));
  if (!marked) {
    print_note(
        formatted("the running node could not be notified of its removal ({}), so it will exit "
                  "with code 3 instead of 0",
                  marked.error().message));
  }
}

/// Removes the node from the configuration. Never changes the node's data.
Status leave_cluster(const Leaver& leaver, const Directory& directory, RpcClient& rpc) {
  const Result<raft::Configuration> members = read_members(rpc, leaver.contacts);
  if (!members) {
    return without_leader(rpc, Error{"the leader cannot be reached, and nothing was changed: " +
                                     members.error().message});
  }
  const raft::Member* self = members->find(leaver.self);
  if (self == nullptr) {
    print_note(node_name(leaver.self.node) + " is no longer a member of its cluster");
    announce_leaving(leaver, rpc);
    return {};
  }
  if (self->voter && members->voter_count() == 1) return last_voter(leaver.self.node, directory);
  announce_leaving(leaver, rpc);
  if (Status removed = remove_member(rpc, leaver.contacts, leaver.self); !removed) {
    return Error{removed.error().message + ". No data was destroyed"};
  }
  return {};
}

/// Destroys the data, unless the directory now belongs to a different node.
Status destroy_locked(store::DirectoryLock lock, const Leaver& leaver) {
  const Result<store::Identity> identity = read_identity(lock.path());
  if (!identity) return identity.error();
  const raft::MemberId owner{identity->node, identity->incarnation};
  if (owner != leaver.self || identity->cluster_id != leaver.cluster_id) {
    return Error{formatted("it now belongs to a different node, {}, incarnation {}",
                           node_name(owner.node), owner.incarnation.value)};
  }
  // Mark the directory first. Until its data is gone, the node knows that it was a member.
  const Result<store::File> mark = store::File::open(
      store::in_directory(lock.path(), store::kLeftFile), store::File::Mode::kCreate);
  const Status marked = mark ? store::sync_directory(lock.path()) : mark.error();
  return marked ? store::destroy(std::move(lock)) : marked;
}

/// Waits until the process of the removed node has ended, then destroys its data.
Status destroy_data(const LeaveCommand& command, const Leaver& leaver, RpcClient& rpc) {
  const std::string& path = command.directory.path;
  for (int poll = 0; poll < kLockPolls; ++poll) {
    if (!store::holds_data(path)) return {};
    const store::AsOwner as_owner(path);
    Result<std::optional<store::DirectoryLock>> lock = store::DirectoryLock::acquire(path, false);
    if (!lock) return lock.error();
    if (*lock) return destroy_locked(std::move(**lock), leaver);
    rpc.pause(kBetweenLockPolls);
  }
  const auto holder = store::DirectoryLock::holder(path);
  return Error{formatted("process {} is still running in that directory: {}, then run {}",
                         holder ? std::to_string(holder->pid) : std::string("(unknown)"),
                         command.directory.commands.stop_first(), drop_advice(command.directory))};
}

}  // namespace

int leave(const LeaveCommand& command, RpcClient& rpc) {
  const std::string& path = command.directory.path;
  const Result<Leaver> leaver = find_leaver(command, rpc);
  if (!leaver) return fail(leaver.error());
  rpc.expect_cluster(leaver->cluster_id);
  print_note(formatted("{} in {} is leaving its cluster", node_name(leaver->self.node),
                       command.directory.in_words()));
  if (Status left = leave_cluster(*leaver, command.directory, rpc); !left) {
    return fail(left.error());
  }
  const std::string name = node_name(leaver->self.node);
  if (Status destroyed = destroy_data(command, *leaver, rpc); !destroyed) {
    return fail(formatted("{} has left its cluster, but its data in '{}' was not destroyed: {}",
                          name, path, destroyed.error().message));
  }
  if (const std::string next = command.directory.commands.after_leaving(); !next.empty()) {
    print_note(next);
  }
  return print(
      formatted("{} has left its cluster, and its data in '{}' was destroyed\n", name, path));
}

}  // namespace ticketd::cli
