#include "cli/commands/newer_data.h"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <future>
#include <set>
#include <utility>

#include "base/text/escaped.h"
#include "base/text/format.h"
#include "cli/commands/backup_file.h"
#include "cli/commands/recovery_preview.h"
#include "cli/progress.h"
#include "cli/rpc/membership.h"
#include "cli/rpc/rpc_client.h"
#include "cli/series/recovery_advice.h"
#include "replica/members/lineage.h"
#include "replica/restoration.h"
#include "replica/services.h"
#include "server/join/prober.h"
#include "store/files/last_write.h"
#include "store/files/layout.h"
#include "store/lmdb/verify.h"
#include "store/offline/read_only.h"

namespace ticketd::cli {
namespace {

namespace fs = std::filesystem;

/// How long a member of the old cluster may be silent.
constexpr std::chrono::seconds kOldMemberTime{2};
/// How long a member may be silent while it sends its snapshot.
constexpr std::chrono::seconds kSnapshotTime{10};
constexpr const char* kUnusableBackup = "it is damaged, or needs a newer ticketd";

net::Outcome ask_old_member(net::KeptConnection& connection, const std::string& address,
                            const net::Call& call, const net::Security& security) {
  const net::Clock::time_point deadline = net::Clock::now() + kOldMemberTime;
  return connection.ask(address, call, std::nullopt, deadline, deadline, security,
                        deadline + net::kHandshakeTime);
}

/// Returns the absolute path without a trailing slash. Does not resolve symbolic links.
fs::path absolute_path(const std::string& path) {
  std::error_code ignored;
  return (fs::absolute(path, ignored) / "").lexically_normal().parent_path();
}

/// Returns the entries of the folders, without symbolic links and duplicates. Skips folders that
/// cannot be read.
std::set<fs::path> entries_in(const std::vector<fs::path>& folders) {
  std::set<fs::path> entries;
  for (const fs::path& folder : folders) {
    std::error_code failed;
    for (fs::directory_iterator at(folder, failed), end; !failed && at != end;
         at.increment(failed)) {
      std::error_code dangling;
      fs::path entry = fs::canonical(at->path(), dangling);
      if (!dangling) entries.insert(std::move(entry));
    }
  }
  return entries;
}

/// A backup, and its position in the log of its cluster.
struct NearbyBackup {
  std::string path;
  std::uint64_t cluster_id = 0;
  raft::Term term;
  raft::Index index;

  bool covers(const NearbyBackup& other) const {
    return cluster_id == other.cluster_id && term >= other.term && index >= other.index;
  }
};

Result<replica::RecoveryPlan> numbers_in_backup(const std::string& path) {
  const auto backup = BackupReader::open(path);
  if (!backup) return backup.error();
  Result<store::SnapshotReader> snapshot = (*backup)->snapshot();
  if (!snapshot) return Error{kUnusableBackup};
  return replica::plan_restoration((*backup)->preface(), *snapshot);
}

Result<replica::RecoveryPlan> numbers_of_member(const std::string& address,
                                                const net::StatusReply& status,
                                                const net::Security& security) {
  PeerRpcClient rpc(kSnapshotTime, security);
  const auto member =
      MemberSnapshot::take_from(rpc, address, status.cluster_id, status.applied_index);
  return member ? numbers_in(**member) : member.error();
}

/// Unlike a snapshot, this needs no space on the member's disk.
Result<replica::RecoveryPlan> sequences_of_member(const std::string& address,
                                                  const net::StatusReply& status,
                                                  const net::Security& security) {
  replica::RecoveryPlan plan;
  plan.before.cluster_id = status.cluster_id;
  plan.last_term = status.term;
  plan.last_index = status.applied_index;
  plan.old_beginning = status.beginning;
  net::KeptConnection connection;
  ticket::Query query = ticket::Lookup{{""}};
  while (true) {
    const auto page = expect<net::QueryReply>(
        ask_old_member(connection, address, net::QueryCall{query, true, 1'000'000}, security)
            .reply);
    if (!page) return page.error();
    for (const ticket::Found& found : page->found) {
      plan.sequences.push_back({found.sequence, found.last.value_or(0)});
    }
    const bool is_listing = std::holds_alternative<ticket::Listing>(query);
    if (page->found.empty() || (is_listing && !page->more)) return plan;
    query = ticket::Listing{"", page->found.back().sequence, ticket::kMaxListed};
  }
}

}  // namespace

Result<replica::RecoveryPlan> numbers_in(MemberSnapshot& member) {
  Progress progress;
  member.on_piece([&, bytes = std::uint64_t{0}](auto piece, auto total_bytes) mutable {
    progress.show("read", bytes += piece.size(), total_bytes, "bytes");
    return Status();
  });
  auto snapshot = store::SnapshotReader::open(member, replica::machines());
  if (!snapshot) return snapshot.error();
  store::BackupPreface preface;
  preface.cluster_id = member.cluster_id();
  return replica::plan_restoration(preface, *snapshot);
}

NewerData::NewerData(std::uint64_t cluster_id, const std::string& path, const std::string& backup)
    : cluster_id_(cluster_id) {
  std::error_code ignored;
  const fs::path own = absolute_path(path);
  std::vector folders{own, own.parent_path(), fs::weakly_canonical(own, ignored).parent_path()};
  if (!backup.empty()) {
    folders.push_back(absolute_path(backup).parent_path());
    // The name may be a symbolic link, such as /dev/stdin.
    folders.push_back(fs::canonical(backup, ignored).parent_path());
  }
  // Look into ticketd.old, which may have received another directory from `mv`, and ticketd-backup.
  const auto is_namesake = [&own](const fs::path& entry) {
    return entry.filename().native().starts_with(own.filename().native());
  };
  for (const fs::path& entry : entries_in(folders)) {
    if (is_namesake(entry) || fs::exists(entry / store::kDatabaseFile, ignored)) {
      folders.push_back(entry);
    }
  }
  std::vector<std::string> files;
  for (const fs::path& entry : entries_in(folders)) {
    if (fs::equivalent(entry, own, ignored)) continue;
    if (is_namesake(entry) && ::access(entry.c_str(), R_OK) != 0) {
      note(escaped(entry.native()), Error{"permission denied"});
    } else if (fs::is_directory(entry, ignored)) {
      read_directory(entry);
    } else if (fs::is_regular_file(entry, ignored) && entry.extension() != ".part") {
      files.push_back(entry);
    }
  }
  read_backups(files);
}

void NewerData::read_directory(const std::string& path) {
  const std::string database = store::in_directory(path, store::kDatabaseFile);
  std::error_code ignored;
  if (!fs::is_regular_file(database, ignored)) return;
  const std::string source = "the directory " + escaped(path);
  const std::optional<store::Identity> identity = store::identity_in(database);
  if (!identity) {
    // Other programs use the same name for their databases, but have no journal next to them.
    if (!fs::exists(store::in_directory(path, store::kJournalFile), ignored)) return;
    return note(source, Error{"its database is damaged or inaccessible"});
  }
  if (!identity->is_admitted() || !is_related(identity->cluster_id, source)) return;
  if (const auto running = store::DirectoryLock::holder(path)) {
    // The files of a running node may change at any time, so ask the node instead.
    replica::RecoveryPlan only_address;
    only_address.old_addresses = {running->peer_address};
    return note(source, std::move(only_address));
  }
  const auto use = [&](const store::Opened& opened, services::Records& records) {
    Result<replica::RecoveryPlan> plan = replica::plan_recovery(opened, records);
    if (plan) plan->add_write(store::last_write_s(path));
    note(source, std::move(plan));
  };
  const Status read = store::read_directory(path, replica::machines(), use);
  if (!read) note(source, read.error());
}

/// Skips a backup if an intact one of the same cluster is further in the log, and so knows its
/// numbers. The times of backups do not give their order, because a clock may have been wrong.
void NewerData::read_backups(const std::vector<std::string>& paths) {
  std::vector<NearbyBackup> backups;
  std::uint64_t last_write_s = 0;
  for (const std::string& path : paths) {
    const auto backup = BackupReader::open(path);
    if (!backup) continue;
    const store::BackupPreface& preface = (*backup)->preface();
    if (!is_related(preface.cluster_id, "the backup " + escaped(path))) continue;
    last_write_s = std::max(last_write_s, preface.time_s);
    if (const Result<store::SnapshotReader> snapshot = (*backup)->snapshot()) {
      const services::Position& position = snapshot->header().state.position;
      backups.push_back({path, preface.cluster_id, position.term, position.index});
    } else {
      note("the backup " + escaped(path), Error{kUnusableBackup});
    }
  }
  std::ranges::stable_sort(backups, std::greater(),
                           [](const auto& each) { return std::pair(each.term, each.index); });
  std::vector<NearbyBackup> intact;
  for (const NearbyBackup& backup : backups) {
    const auto covers_it = [&backup](const NearbyBackup& each) { return each.covers(backup); };
    if (std::ranges::any_of(intact, covers_it)) continue;
    Result<replica::RecoveryPlan> other = numbers_in_backup(backup.path);
    if (other) {
      intact.push_back(backup);
      other->add_write(last_write_s);  // even a skipped backup may show that the clock is behind
    }
    note("the backup " + escaped(backup.path), std::move(other));
  }
}

void NewerData::read_member(const OldAddress& place, const net::Security& security) {
  if (!place.outcome.connected || place.is_waiting) return;
  const std::string at = " at " + escaped(place.address);
  const auto status = expect<net::StatusReply>(place.outcome.reply);
  if (!status) return note("the node" + at, status.error());
  const std::string source = node_name(status->self.node) + at;
  if (!is_related(status->cluster_id, source)) return;
  Result<replica::RecoveryPlan> plan = numbers_of_member(place.address, *status, security);
  if (!plan) {
    note("the series of " + source, plan.error());
    plan = sequences_of_member(place.address, *status, security);
  }
  if (plan) {
    for (const net::MemberView& view : status->members) {
      plan->old_addresses.insert(view.member.addresses.peer);
    }
  }
  note(source, std::move(plan));
}

bool NewerData::is_related(std::uint64_t cluster_id, const std::string& source) {
  if (replica::have_same_origin(cluster_id, cluster_id_)) return true;
  unrelated_.emplace(cluster_id, source);
  return false;
}

void NewerData::note(std::string source, Result<replica::RecoveryPlan> numbers) {
  if (numbers) {
    found_.emplace_back(std::move(source), *std::move(numbers));
  } else {
    unreadable_ += "    " + source + ": " + escaped(numbers.error().message) + "\n";
  }
}

Status NewerData::add_to(replica::RecoveryPlan& plan) {
  for (const auto& [source, numbers] : std::exchange(found_, {})) {
    if (!plan.include(numbers)) continue;
    ahead_ += "    " + source + "\n";
    if (plan.raises_to_clock() || plan.beginning() < replica::kLastNumber) continue;
    return Error{formatted(
        "new named sequences already start at {} in {}, and --forward would leave them no numbers. "
        "Give a smaller --forward or, if that jump was a mistake, move that data elsewhere",
        numbers.beginning(), source)};
  }
  return {};
}

std::string NewerData::report(const replica::RecoveryPlan& plan) const {
  const bool adds_to_sequences = concerns_sequences(plan) && !plan.raises_to_clock();
  std::string text;
  if (!ahead_.empty()) {
    text = adds_to_sequences ? "--forward counts from the higher numbers that were found in:\n"
                             : "Warning: newer data was found in:\n";
    text += ahead_;
    if (plan.uses_series()) {
      text +=
          "Its numbers are not added to the registers. If you can, continue from that data "
          "instead.\n" +
          awaited_numbers(plan);
    }
  } else if (adds_to_sequences) {
    text = "No data with higher numbers was found.\n";
  }
  if (!unreadable_.empty()) {
    text += "This data may have higher numbers, but cannot be read:\n" + unreadable_;
  }
  if (!unrelated_.empty())
    text += "This data is not used, because its cluster has another origin:\n";
  for (const auto& [cluster_id, source] : unrelated_) text += "    " + source + "\n";
  if (!adds_to_sequences) return text;
  return formatted(
      "\n"
      "{}Warning: every earlier `recover` or `restore` has made the numbers jump. If this data\n"
      "is older than such a jump, numbers will repeat. Then use --forward clock.\n\n",
      text);
}

const net::StatusReply* OldAddress::status() const {
  return outcome.reply ? std::get_if<net::StatusReply>(&*outcome.reply) : nullptr;
}

std::vector<OldAddress> probe_old_addresses(const replica::RecoveryPlan& plan,
                                            const net::Security& security) {
  std::vector<std::future<OldAddress>> asked;
  for (const std::string& address : plan.addresses()) {
    asked.push_back(std::async(std::launch::async, [address, &security] {
      net::KeptConnection connection;
      OldAddress place{address, ask_old_member(connection, address, net::StatusCall{}, security)};
      if (!place.outcome.connected) return place;
      const auto node = server::probe_all({address}, security).front().answer;
      place.is_waiting = node && node->state <= net::Probed::State::kClosed;
      return place;
    }));
  }
  std::vector<OldAddress> places;
  places.reserve(asked.size());
  for (std::future<OldAddress>& answer : asked) places.push_back(answer.get());
  return places;
}

}  // namespace ticketd::cli
