// recover: creates a new cluster from the data of a single surviving node.
#include <cstdint>
#include <string>
#include <vector>

#include "base/text/escaped.h"
#include "base/text/format.h"
#include "base/text/times.h"
#include "cli/commands/commands.h"
#include "cli/commands/newer_data.h"
#include "cli/commands/recovery_preview.h"
#include "cli/commands/second_cluster.h"
#include "cli/console.h"
#include "cli/rpc/membership.h"
#include "cli/series/recovery_advice.h"
#include "replica/members/lineage.h"
#include "replica/recovery.h"
#include "replica/services.h"
#include "server/join/repair.h"
#include "server/run.h"
#include "store/directory.h"
#include "store/files/fence_file.h"
#include "store/files/last_write.h"
#include "store/files/layout.h"
#include "store/files/permissions.h"
#include "store/lmdb/verify.h"
#include "store/offline/as_owner.h"

namespace ticketd::cli {
namespace {

constexpr const char* kBackUpTheJump =
    "Make a new backup as soon as the node runs. Earlier backups do not know of this\n"
    "jump, so restoring one of them could repeat numbers.\n";

std::string others(const replica::RecoveryPlan& plan) {
  std::string text;
  for (const raft::Member& member : plan.members.members()) {
    if (member.id.node == plan.before.node) continue;
    text += formatted("{}{} ({})", text.empty() ? "" : ", ", member.id.node.value,
                      escaped(member.addresses.peer));
  }
  return text.empty() ? "none" : text;
}

/// Adds the numbers of the members that still run. Fails if one of them is in a working cluster.
Status ask_members(replica::RecoveryPlan& plan, NewerData& newer, const net::Security& security) {
  for (const OldAddress& place : probe_old_addresses(plan, security)) {
    if (Status alone = check_no_cluster_at(place, plan, security); !alone) return alone;
    newer.read_member(place, security);
  }
  return newer.add_to(plan);
}

std::string node_summary(const replica::RecoveryPlan& plan, const Directory& directory) {
  const std::string text = formatted(
      "Node {} in {} has a log up to index {} of term {}. Entries are known to be committed up to "
      "index {}{}",
      plan.before.node.value, directory.in_words(), plan.last_index.value, plan.last_term.value,
      plan.commit_index.value,
      plan.must_rejoin ? ". The node may have lost later entries.\n" : ".\n");
  return formatted("{}{}Other members: {}.\n\n", text, series_totals(plan), others(plan));
}

/// Makes the new cluster look for the clusters that this node has met. Returns a warning if they
/// have fenced it.
std::string include_fence(replica::RecoveryPlan& plan, const std::string& path) {
  const std::optional<store::FenceFile> file = store::FenceFile::read(path);
  if (!file || file->cluster_id != plan.before.cluster_id) return "";
  for (std::string& address : replica::related_addresses(file->cluster_id, file->others)) {
    plan.old_addresses.insert(std::move(address));
  }
  std::string text;
  for (const fence::OtherCluster& other : file->others) {
    if (other.stop() == fence::Stop::kNothing) continue;
    text += formatted(
        "Warning: this node is fenced by the cluster at {}.\n"
        "If a majority of the nodes can run, use `ticketd keep` instead. Otherwise --forward must\n"
        "skip that cluster's numbers too.\n\n",
        escaped(other.address));
  }
  return text;
}

std::string recovered_sequences(const replica::RecoveryPlan& plan, const NewerData& newer) {
  return formatted(
      "{}{}Other members may have issued numbers from named sequences that this node never saw.\n"
      "To skip those numbers, all new named sequences will start at {}.\n"
      "The node's whole log is treated as committed.\n"
      "Every known sequence moves forward ({} in total):\n"
      "{}",
      forward_preview(plan, "Numbers will repeat if another member is further ahead.\n"),
      newer.report(plan), plan.beginning(), plan.sequences.size(), recovery_preview(plan));
}

std::string described(const replica::RecoveryPlan& plan, const NewerData& newer) {
  return formatted(
      "recover makes this node the only member of a new cluster, without the others' data.\n"
      "If several nodes have data, recover the node with the highest term and index.\n"
      "{}{}{}",
      concerns_sequences(plan) ? recovered_sequences(plan, newer) : newer.report(plan),
      services_preview(plan), crossed_limits(plan));
}

/// Call this before the directory is opened. That would stamp its files with the wrong time, and a
/// second attempt would pass.
Status check_clock_against_files(const RecoverCommand& command, std::uint64_t last_write_s) {
  replica::RecoveryPlan files;
  files.forward = command.forward;
  files.clock_ms = now_ms();
  files.last_write_s = last_write_s;
  return check_forward(files);
}

int recover_disk(store::LmdbDisk& disk, const RecoverCommand& command, std::uint64_t last_write_s,
                 const Numbers& floors, NewerData& newer, const net::Security& security) {
  Result<replica::RecoveryPlan> plan = replica::plan_recovery(disk);
  if (!plan) return fail(plan.error());
  plan->forward = command.forward;
  plan->holds_format = command.hold_format;
  plan->add_write(last_write_s);
  const std::string data =
      node_summary(*plan, command.directory) + include_fence(*plan, command.directory.path);
  Status possible = set_floors(*plan, floors);
  if (possible) possible = newer.add_to(*plan);
  if (possible) possible = check_others_have_no_leader(*plan, security);
  if (possible) possible = ask_members(*plan, newer, security);
  if (!possible) return fail_unchanged(possible.error());
  const auto describe = [&] { return data + described(*plan, newer); };
  const Status agreed = confirm(*plan, describe, command.yes, command.directory.commands);
  if (!agreed) return fail(agreed.error());
  if (Status recovered = replica::recover(disk, *plan); !recovered) {
    return fail_unchanged(recovered.error());
  }
  const raft::Member* self = plan->members.find_node(plan->before.node);
  print_note(command.directory.commands.new_cluster(address_to_join(self->addresses.peer),
                                                    ids_besides(plan->members, plan->before.node)) +
             (concerns_sequences(*plan) && !plan->raises_to_clock() ? kBackUpTheJump : "") +
             how_to_resume(*plan, command.directory.commands));
  return print("recovered: start the node, then let the other nodes join its new cluster\n");
}

}  // namespace

int recover(const RecoverCommand& command, const net::Security& security) {
  const std::string& path = command.directory.path;
  if (Status access = store::check_access(path); !access) return fail(access.error());
  if (!store::holds_data(path)) {
    return fail(formatted("No database available in {}: there is nothing to recover{}",
                          command.directory.in_words(), command.directory.commands.for_service()));
  }
  // Read other files first, because the owner of the directory may not have access to them.
  const Result<Numbers> floors = read_floor_file(command.floor);
  if (!floors) return fail(floors.error());
  const auto identity = store::identity_in(store::in_directory(path, store::kDatabaseFile));
  NewerData newer(identity.value_or(store::Identity{}).cluster_id, path, "");
  const store::AsOwner as_owner(path);
  auto lock = store::DirectoryLock::acquire(path, false, [&path] {
    print_note(
        formatted("waiting for a command that is reading '{}', such as `ticketd verify`", path));
  });
  if (!lock) return fail(lock.error());
  if (!*lock) {
    return fail(formatted("the node in '{}' is running: {}", path,
                          command.directory.commands.stop_first()));
  }
  // The new cluster will have no other copy to repair this one from.
  const auto contents = store::verify_directory(path, replica::machines(), nullptr);
  if (!contents && contents.error().is_damage) {
    return fail(contents.error().message + ". " + server::advice_on_damage(path));
  }
  if (!contents) return fail(contents.error());
  if (!identity)
    return fail(formatted("cannot read the identity of the node in '{}': try again", path));
  const std::uint64_t last_write_s = store::last_write_s(path);
  if (Status clock = check_clock_against_files(command, last_write_s); !clock) {
    return fail_unchanged(clock.error());
  }
  store::DiskOptions options;
  options.path = path;
  options.map_bytes = command.directory.map_bytes;
  options.machines = &replica::machines();
  // No event loop is needed, because no asynchronous disk operation is started.
  const auto no_loop = [](const std::function<void()>&) {};
  auto disk = store::LmdbDisk::open(std::move(**lock), options, no_loop);
  if (!disk) return fail(disk.error());
  const int code = recover_disk(**disk, command, last_write_s, *floors, newer, security);
  (*disk)->close();
  return code;
}

}  // namespace ticketd::cli
