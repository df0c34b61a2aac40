#include "server/join/repair.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>
#include <variant>
#include <vector>

#include "base/address.h"
#include "base/log/log_event.h"
#include "base/log/logger.h"
#include "base/text/format.h"
#include "base/text/times.h"
#include "net/client.h"
#include "replica/members/joining.h"
#include "store/directory.h"
#include "store/files/durable.h"
#include "store/files/file.h"
#include "store/files/layout.h"
#include "store/lmdb/verify.h"

namespace ticketd::server {
namespace {

constexpr std::size_t kRepairsPerDayMax = 3;
constexpr std::uint64_t kDayS = 86'400;
constexpr std::uint64_t kShownS = 7 * kDayS;
/// Long enough for several elections.
constexpr std::chrono::seconds kMajorityTime{10};

constexpr const char* kRestoreAdvice =
    "move the directory away, and run `ticketd restore FILE --id ID --forward clock` with the "
    "newest backup";
constexpr const char* kJoinAdvice =
    "move the directory away, and run `ticketd join HOST:PORT --id ID --replace`";

std::vector<std::uint64_t> within(std::uint64_t span_s, std::vector<std::uint64_t> times_s) {
  std::erase_if(times_s, [span_s, now = now_s()](std::uint64_t time_s) {
    return time_s + span_s <= now || time_s >= now + span_s;  // the clock may have been wrong
  });
  return times_s;
}

/// Returns the identity from the file `member` or, if that is damaged, from the database. If both
/// are damaged, the result has only the contacts of `list`. A missing file forbids repairs.
std::optional<store::Identity> member_in(const std::string& path,
                                         const std::vector<std::string>& list = {}) {
  if (!store::exists(store::in_directory(path, store::kMemberFile))) return std::nullopt;
  const std::optional<store::MemberFile> file = store::MemberFile::read(path);
  auto stored = store::identity_in(store::in_directory(path, store::kDatabaseFile));
  if (!file || !file->identity.is_admitted()) {
    if (stored && stored->is_admitted()) return stored;
    store::Identity unknown;
    unknown.contacts = list;
    return list.size() > 1 ? std::optional(unknown) : std::nullopt;
  }
  // The `drop` of an earlier release leaves the file, so it may describe a former node.
  const bool is_former =
      stored && stored->cluster_id != 0 &&
      (stored->cluster_id != file->identity.cluster_id || stored->node != file->identity.node);
  return is_former ? std::nullopt : std::optional(file->identity);
}

std::string advice_for(const std::optional<store::Identity>& member) {
  if (!member) {
    return formatted("To get a new copy from the other members, {}. If there are none, {}",
                     kJoinAdvice, kRestoreAdvice);
  }
  if (member->contacts.empty()) {
    return std::string("The cluster has no other member to get a copy from: ") + kRestoreAdvice;
  }
  return "Start this node while a majority of the voters runs without it, and it repairs itself. "
         "If the others are too few for that, stop them, and run `ticketd recover --forward clock` "
         "on an intact one. If the cluster was recovered or restored without this node, " +
         std::string(kJoinAdvice);
}

}  // namespace

std::string advice_on_damage(const std::string& path) { return advice_for(member_in(path)); }

void forbid_repairs(const std::string& path) {
  (void)store::remove_file(store::in_directory(path, store::kMemberFile));
}

std::string act_on_findings(replica::End why, const std::string& message, store::LmdbDisk& disk,
                            const std::string& path) {
  const auto remember = [](const Status& stored) {
    if (!stored) logger::critical("do not start this node again: {}", stored.error().message);
  };
  if (why == replica::End::kLeaderLostEntries) {
    const std::string told =
        message +
        ": the other members were probably restored from old copies, and issue numbers a second "
        "time. Keep this directory, which may have the only copy of these numbers. Stop all nodes, "
        "and run `ticketd recover --forward clock` on this one";
    remember(disk.set_exclusion(told));
    disk.run_later([path] { forbid_repairs(path); });
    return told;
  }
  if (why == replica::End::kOldCopy) {
    remember(disk.set_doubt(message));
  } else if (why == replica::End::kOutvoted) {
    // If the check after the restart finds damage, the repair discards this note with the data.
    remember(disk.set_exclusion(
        formatted("{}, although this node's data is intact. Faulty memory can cause that, and so "
                  "can members that were restored from old copies. Keep this directory until you "
                  "know the cause. To bring the node back, {}",
                  message, kJoinAdvice)));
  } else if (why != replica::End::kDamaged) {
    return message;
  }
  store::fatal_damage(message);
}

Repairs::Repairs(std::string path)
    : path_(std::move(path)), file_(store::MemberFile::read(path_).value_or(store::MemberFile{})) {}

Result<store::Identity> Repairs::ask_majority(const std::vector<std::string>& list,
                                              const PeerSecurity& security,
                                              const RunBlocking& run_blocking) {
  std::optional<store::Identity> member = member_in(path_, list);
  if (!member || member->contacts.empty()) return Error{advice_for(member)};
  Result<net::Reply> reply = Error{};
  run_blocking([&] {
    net::Client client{kMajorityTime, security.now()};
    if (member->is_admitted()) client.expect_cluster(member->cluster_id);
    reply = client.call_leader(member->contacts, net::MembersCall{});
  });
  const auto* members = reply ? std::get_if<net::MembersReply>(&*reply) : nullptr;
  if (members == nullptr) {
    return Error{formatted(
        "The node keeps its data, because the other members ({}) do not serve without it. {}",
        with_commas(member->contacts), advice_for(member))};
  }
  const raft::Configuration& configuration = members->configuration.configuration;
  const std::vector<std::string> addresses = replica::contacts_in(configuration, {});
  const auto is_member = [&](const std::string& each) {
    return std::ranges::count(addresses, each) > 0;
  };
  // A cluster that was recovered or restored without this node lacks its address.
  if (member->is_admitted() ? configuration.find_node(member->node) == nullptr
                            : !std::ranges::all_of(list, is_member)) {
    return Error{"The node keeps its data, because it was removed from the cluster"};
  }
  file_.identity = *member;  // count() stores it, before the database is moved away
  return *member;
}

Status Repairs::count(const std::string& cause) {
  const std::size_t today = within(kDayS, file_.repaired_s).size();
  // Attempts on a full disk must not use up the repairs of the day.
  const bool is_retry =
      today > 0 && store::exists(store::in_directory(path_, store::kNewDatabaseFile));
  if (!is_retry) {
    if (today >= kRepairsPerDayMax) {
      return Error{
          formatted("This node was repaired {} times within a day, so its disk is probably "
                    "failing: replace the disk",
                    kRepairsPerDayMax)};
    }
    ++file_.repairs;
    file_.repaired_s = within(kShownS, file_.repaired_s);
    file_.repaired_s.push_back(now_s());
  }
  const LogEvent event("repair_begun", {{"repairs", file_.repairs}});
  logger::error("repairing this node: {}", cause);
  return file_.write(path_);
}

void Repairs::note_members(store::LmdbDisk& disk, const raft::Configuration& configuration) {
  store::Identity identity = *disk.opened().identity;
  // A joining node knows only the members that admitted it.
  if (const raft::Member* self = configuration.find({identity.node, identity.incarnation})) {
    identity.learner = self->stays_learner();
    identity.contacts = replica::contacts_in(configuration, self->id);
  }
  if (file_.identity.is_admitted() && identity.cluster_id != file_.identity.cluster_id) file_ = {};
  file_.identity = std::move(identity);
  write_later(disk);
}

void Repairs::note_verified(store::LmdbDisk& disk, std::uint64_t time_s) {
  file_.verified_s = time_s;
  write_later(disk);
}

void Repairs::write_later(store::LmdbDisk& disk) const {
  disk.run_later([path = path_, file = file_] {
    if (store::MemberFile::read(path) == file) return;
    if (const Status written = file.write(path); !written) {
      logger::warn("{}; this node may be unable to repair itself", written.error().message);
    }
  });
}

void Repairs::finish(store::LmdbDisk& disk) const {
  disk.run_later([path = path_] {
    if (!store::exists(store::in_directory(path, store::kDamagedDirectory))) return;
    if (const Status removed = store::remove_damaged(path); !removed) {
      logger::warn("{}", removed.error().message);
    }
    const LogEvent event("repair_finished");
    logger::info("the repair is complete: this node has caught up, and deleted its damaged files");
  });
}

void Repairs::describe(net::MemberStatus& status) const {
  status.verified_s = file_.verified_s;
  status.repairs = file_.repairs;
  status.repaired_s = within(kShownS, file_.repaired_s);
}

}  // namespace ticketd::server
