// backup: saves the state of a running cluster to a file, and verifies such files.
#include <algorithm>
#include <memory>
#include <string>

#include "base/text/format.h"
#include "base/text/hex.h"
#include "base/text/times.h"
#include "base/version.h"
#include "cli/commands/backup_file.h"
#include "cli/commands/commands.h"
#include "cli/console.h"
#include "cli/progress.h"
#include "cli/rpc/local_node.h"
#include "cli/rpc/member_snapshot.h"
#include "replica/contents.h"
#include "replica/keep.h"
#include "replica/members/lineage.h"
#include "replica/services.h"
#include "server/run.h"
#include "store/snapshot/backup_format.h"
#include "store/snapshot/snapshot_format.h"

namespace ticketd::cli {
namespace {

/// Verifies the snapshot by reading it to the end. Returns a summary of its contents.
Result<std::string> read_rest(store::SnapshotReader& snapshot) {
  replica::Contents contents;
  while (true) {
    const Result<store::Records> block = snapshot.next();
    if (!block) return block.error();
    if (block->empty()) break;
    for (const services::Record& record : *block) contents.add(record);
  }
  const services::Position& position = snapshot.header().state.position;
  return formatted("{}, log index {}", contents.text(position), position.index.value);
}

Result<std::string> verified_contents(const BackupReader& backup) {
  Result<store::SnapshotReader> snapshot = backup.snapshot();
  if (!snapshot) return snapshot.error();
  Result<std::string> contents = read_rest(*snapshot);
  return contents ? contents : backup.unusable(contents.error());
}

/// Returns why the member's cluster has not taken the place of cluster `other`, and what to do. The
/// text completes a sentence about the running cluster. Returns an empty string if it has.
std::string why_not_successor(const MemberSnapshot& member, std::uint64_t other) {
  if (!replica::have_same_origin(member.cluster_id(), other)) {
    return "has another origin. If it has started over by mistake, it repeats numbers: stop it, "
           "and restore that backup. Otherwise move the old backups to another directory, or "
           "choose another file name";
  }
  const net::FenceReport report = replica::own_fence(member.status());
  if (report.stop() != fence::Stop::kNothing) {
    return "is fenced, so it replaces only its own backups. Choose another file name. If you "
           "upgrade from 2.0.0, see \"Back up a fenced cluster to a new file\" in CHANGELOG.md";
  }
  const bool was_kept = std::ranges::any_of(report.others, [other](const auto& each) {
    return each.id == other && each.accepted.has_value();
  });
  if (was_kept || replica::may_be_later(member.cluster_id(), other)) return "";
  return "lacks a recovery or restore of that cluster, so it may repeat numbers. Stop it, unless "
         "your applications use it. If they do, move that cluster's backups to another directory, "
         "or choose another file name";
}

/// Fails if the file is an intact backup of another cluster, unless the running one has taken that
/// cluster's place. Otherwise the wrong cluster would replace the backups of the right one.
Status check_replaceable(const std::string& file, const MemberSnapshot& member) {
  const auto old = BackupReader::open(file);
  if (!old || (*old)->preface().cluster_id == member.cluster_id()) return {};
  const std::string why = why_not_successor(member, (*old)->preface().cluster_id);
  if (why.empty() || !verified_contents(**old)) return {};
  return Error{formatted("no backup was made: '{}' is from {}. The running cluster {} {}", file,
                         origin((*old)->preface()), hex(member.cluster_id()), why)};
}

/// Requests a snapshot. The local node may be restarting, as during an upgrade. So this tries again
/// until the timeout: at that node while it runs, and otherwise at the members that it has stored.
Result<std::unique_ptr<MemberSnapshot>> take_snapshot(const Target& target, RpcClient& rpc) {
  const auto deadline = net::Clock::now() + target.timeout;
  const bool is_local = target.peers.empty() && store::holds_data(target.directory.path);
  while (true) {
    const Result<Addresses> contacts = contacts_of(target);
    if (!contacts) return contacts.error();
    rpc.renew();
    auto member = MemberSnapshot::take(rpc, *contacts);
    if (member || !is_local || rpc.was_barred() || net::Clock::now() >= deadline) return member;
    rpc.pause(kBetweenPolls);
  }
}

/// Writes all data from the member to the file. Parses the snapshot at the same time, to verify it.
Result<std::string> write_backup(MemberSnapshot& member, const store::BackupPreface& preface,
                                 BackupOutput& output) {
  if (Status written = output.write(store::encode(preface)); !written) return written.error();
  Progress progress;
  member.on_piece([&](std::string_view piece, std::uint64_t total_bytes) {
    progress.show("written", output.bytes(), total_bytes, "bytes");
    return output.write(piece);
  });
  Result<store::SnapshotReader> snapshot = store::SnapshotReader::open(member, replica::machines());
  if (!snapshot) return snapshot.error();
  Result<std::string> contents = read_rest(*snapshot);
  if (!contents) return contents;
  if (Status finished = output.finish(); !finished) return finished.error();
  return contents;
}

}  // namespace

int backup(const BackupCommand& command, RpcClient& rpc) {
  Result<BackupOutput> output = BackupOutput::open(command.file);
  if (!output) return fail(output.error());
  store::BackupPreface preface;
  preface.time_s = now_s();
  const auto member = take_snapshot(command.target, rpc);
  if (!member) return fail(member.error());
  preface.cluster_id = (*member)->cluster_id();
  if (Status free = check_replaceable(command.file, **member); !free) return fail(free.error());
  preface.program = version();
  const Result<std::string> written = write_backup(**member, preface, *output);
  if (!written) return fail(Error{"no backup was made: " + written.error().message});
  if (Status noted = (*member)->report_backup(); !noted) {
    print_note("the backup is complete, but the cluster could not be notified of it: " +
               noted.error().message);
  }
  const std::string done = formatted("backup of {}: {} bytes", *written, output->bytes());
  if (command.file == "-") {
    print_note(done);
    return server::kExitOk;
  }
  return print(formatted("{} in '{}'\n", done, command.file));
}

int verify_backup(const VerifyBackupCommand& command) {
  const auto backup = BackupReader::open(command.file);
  if (!backup) return fail(backup.error());
  const Result<std::string> contents = verified_contents(**backup);
  if (!contents) return fail(contents.error());
  return print(formatted("the backup '{}' is intact: {}\nit is from {}\n", command.file, *contents,
                         origin((*backup)->preface())));
}

}  // namespace ticketd::cli
