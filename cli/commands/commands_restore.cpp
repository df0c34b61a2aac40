// restore: creates a new cluster from a backup.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "base/text/escaped.h"
#include "base/text/format.h"
#include "base/text/hex.h"
#include "cli/commands/backup_file.h"
#include "cli/commands/commands.h"
#include "cli/commands/newer_data.h"
#include "cli/commands/recovery_preview.h"
#include "cli/console.h"
#include "cli/rpc/membership.h"
#include "cli/series/recovery_advice.h"
#include "replica/members/lineage.h"
#include "replica/restoration.h"
#include "replica/services.h"
#include "server/join/advertised.h"
#include "server/run.h"
#include "store/directory.h"
#include "store/files/permissions.h"
#include "store/offline/as_owner.h"

namespace ticketd::cli {
namespace {

Status check_directory(const Directory& directory) {
  const std::string& path = directory.path;
  if (Status access = store::check_access(path); !access) return access;
  const store::AsOwner as_owner(path);
  if (store::may_restore(path)) return {};
  return Error{
      formatted("the data directory {} contains a node: choose another --path or, if its data is "
                "no longer needed, destroy it with `{}`",
                directory.in_words(), directory.commands.with_options("ticketd drop"))};
}

/// Returns the error to report if something still accepts connections at an old member's address.
Error alive(const OldAddress& place, std::uint64_t old_cluster) {
  const std::string at = escaped(place.address);
  const Result<net::Reply>& reply = place.outcome.reply;
  const net::StatusReply* status = place.status();
  if (status == nullptr) {
    return Error{
        formatted("nothing was changed: something listens at {}, an address of the old cluster. "
                  "That process cannot be identified{}. Stop it first",
                  at, reply ? "" : " (" + escaped(reply.error().message) + ")")};
  }
  const std::string node = formatted("nothing was changed: {} of ", node_name(status->self.node));
  if (status->cluster_id != old_cluster) {
    return Error{formatted(
        "{}cluster {} answers at {}, an address of the old cluster. If the running cluster has "
        "already replaced the old one (through `ticketd recover` or `ticketd restore`), keep using "
        "it. To replace it too, put a backup of it next to this backup, so that its numbers are "
        "not repeated. Then stop the node at that address",
        node, hex(status->cluster_id), at)};
  }
  if (status->leader) {
    return Error{formatted(
        "{}the old cluster answers at {}. That cluster has a leader. No restore is needed. To "
        "replace a member that lost its data, run `ticketd join {} --id ID --replace`",
        node, at, at)};
  }
  return Error{
      formatted("{}the old cluster answers at {}, without a leader. That node's data is newer than "
                "the backup. Instead of restoring, start the other members. If they are lost for "
                "good, stop that node and run `ticketd recover --forward clock` on its data",
                node, at)};
}

/// A member of the backup counts as gone only if it accepts no connection, or if a waiting node has
/// taken its place. At other addresses, only data of the same origin is an obstacle.
Status check_old_cluster_is_gone(const replica::RecoveryPlan& plan, NewerData& newer,
                                 const net::Security& security) {
  const std::uint64_t cluster_id = plan.before.cluster_id;
  for (const OldAddress& place : probe_old_addresses(plan, security)) {
    const bool was_member = std::ranges::any_of(plan.members.members(), [&](const auto& member) {
      return member.addresses.peer == place.address;
    });
    const net::StatusReply* status = place.status();
    const bool has_same_data =
        status != nullptr && replica::have_same_origin(status->cluster_id, cluster_id);
    if (has_same_data || (was_member && place.outcome.connected && !place.is_waiting)) {
      return alive(place, cluster_id);
    }
    newer.read_member(place, security);  // names a node that does not answer
  }
  return {};
}

std::string sequences_preview(const replica::RecoveryPlan& plan, const NewerData& newer) {
  return formatted(
      "{}{}Named sequences that are not in the backup will start at {}. The others move forward "
      "({} in total):\n"
      "{}",
      forward_preview(
          plan,
          "If a sequence has advanced further than that since the backup, it will repeat "
          "numbers.\nTo prevent this, give the last numbers of such sequences with --floor "
          "LIST.\n"
          "Make a new backup right after the restore.\n"),
      newer.report(plan), plan.beginning(), plan.sequences.size(), recovery_preview(plan));
}

std::string described(const replica::RecoveryPlan& plan, const NewerData& newer,
                      const Directory& directory) {
  return formatted(
      "restore creates a new one-node cluster from this backup, in {}.\n"
      "{}{}{}",
      directory.in_words(),
      concerns_sequences(plan) ? sequences_preview(plan, newer) : newer.report(plan),
      services_preview(plan), crossed_limits(plan));
}

raft::Member self_of(const RestoreCommand& command) {
  raft::Member self;
  self.id.node = command.id;
  self.addresses.peer =
      server::advertised(command.node, command.node.advertise_peer, command.node.raft_port);
  return self;
}

Status write_node(const RestoreCommand& command, const BackupReader& backup,
                  const replica::RecoveryPlan& plan) {
  const std::string& path = command.node.path;
  const store::AsOwner as_owner(path);
  Result<std::optional<store::DirectoryLock>> lock = store::DirectoryLock::acquire(path, true);
  if (!lock) return lock.error();
  if (!*lock) return Error{formatted("'{}' is in use by another process", path)};
  // Check again now that the directory is locked, because another process may have created a node
  // in it.
  if (Status empty = check_directory(command.directory); !empty) return empty;
  Result<store::SnapshotReader> snapshot = backup.snapshot();
  if (!snapshot) return snapshot.error();
  store::DiskOptions options;
  options.path = path;
  options.map_bytes = command.node.map_bytes;
  options.machines = &replica::machines();
  return replica::restore(std::move(**lock), options, *snapshot, plan, self_of(command));
}

}  // namespace

int restore(const RestoreCommand& command, const net::Security& security) {
  const std::string& path = command.node.path;
  if (Status empty = check_directory(command.directory); !empty) return fail(empty.error());
  if (store::DirectoryLock::holder(path)) {
    return fail(Error{formatted("the node in {} is running: {}", command.directory.in_words(),
                                command.directory.commands.stop_first())});
  }
  const auto backup = BackupReader::open(command.file);
  if (!backup) return fail(backup.error());
  Result<store::SnapshotReader> snapshot = (*backup)->snapshot();
  if (!snapshot) return fail(snapshot.error());
  const store::BackupPreface& preface = (*backup)->preface();
  auto planned = replica::plan_restoration(preface, *snapshot);
  if (!planned) return fail((*backup)->unusable(planned.error()));
  replica::RecoveryPlan& plan = *planned;
  plan.forward = command.forward;
  plan.holds_format = command.node.hold_format;
  const Result<Numbers> floors = read_floor_file(command.floor);
  if (!floors) return fail(floors.error());
  if (Status set = set_floors(plan, *floors); !set) return fail(set.error());
  const std::string data =
      formatted("The backup is from {}.\n{}", origin(preface), series_totals(plan));
  NewerData newer(plan.before.cluster_id, path, command.file);
  if (Status added = newer.add_to(plan); !added) return fail(added.error());
  if (Status gone = check_old_cluster_is_gone(plan, newer, security); !gone)
    return fail(gone.error());
  const auto describe = [&] {
    return data + (concerns_sequences(plan) ? "\n" : "") +
           described(plan, newer, command.directory);
  };
  const Status agreed = confirm(plan, describe, command.yes, command.directory.commands);
  if (!agreed) return fail(agreed.error());
  if (Status written = write_node(command, **backup, plan); !written) {
    return fail(Error{"nothing was restored: " + written.error().message});
  }
  const SuggestedCommands& commands = command.directory.commands;
  const std::string own = self_of(command).addresses.peer;
  if (server::is_wildcard(own)) {
    print_note(formatted(
        "Other nodes cannot reach {}, so this node needs --advertise HOST or a --cluster list.",
        own));
  }
  print_note(commands.new_cluster(address_to_join(own), ids_besides(plan.members, command.id)) +
             how_to_resume(plan, commands));
  return print(formatted(
      "restored: start the node with `{}`, then let the other nodes join this new cluster\n",
      commands.start()));
}

}  // namespace ticketd::cli
