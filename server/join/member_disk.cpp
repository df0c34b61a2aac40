#include "server/join/member_disk.h"

#include <asio/post.hpp>
#include <utility>

#include "base/log_event.h"
#include "base/logger.h"
#include "replica/services.h"
#include "server/join/advertised.h"
#include "server/join/list_entry.h"
#include "server/loop_writer.h"
#include "store/files/file_system.h"
#include "store/files/restart.h"
#include "store/lmdb/verify.h"

namespace ticketd::server {

/// Runs before the ports are open, so that clients and members turn to other nodes at once.
void MemberDisk::prepare(const store::DirectoryLock& lock) {
  repairs_.emplace(lock.path());
  if (!store::was_restarted() || !store::holds_data(lock.path())) return;
  const LogEvent event("damage_found");
  logger::error("restarted because of damaged data: checking everything in {}", lock.path());
  const auto contents = store::verify_directory(lock.path(), replica::machines(), nullptr);
  damage_ = !contents && contents.error().is_damage ? contents.error().message : "";
}

Status MemberDisk::open(store::DirectoryLock lock, const std::string& local,
                        const raft::Addresses& listening) {
  local_ = local;
  addresses_ = listening;
  if (auto opened = open_or_repair(std::move(lock)); !opened) return opened;
  if (store::was_restarted()) store::allow_restart(true);
  if (begin_.how == Begin::How::kByList) {
    const auto entered = enter_by_list();
    if (!entered) return entered.error();
    if (*entered) return {};
  }
  return disk_->opened().must_rejoin ? request_readmission() : request_admission();
}

bool MemberDisk::is_member() const {
  if (disk_ == nullptr) return false;
  const store::Opened& opened = disk_->opened();
  return opened.identity && !opened.must_rejoin && !needs_admission(opened);
}

store::DiskOptions MemberDisk::disk_options() const {
  store::DiskOptions disk_options;
  disk_options.path = options_.path;
  disk_options.map_bytes = options_.map_bytes;
  disk_options.durability = options_.durability;
  disk_options.machines = &replica::machines();
  disk_options.on_check = [this](const std::string& why) {
    logger::info("checking the whole database in {} before starting: {}", options_.path, why);
  };
  return disk_options;
}

Status MemberDisk::open_or_repair(store::DirectoryLock lock) {
  const std::optional<std::string> found = std::exchange(damage_, std::nullopt);
  if (found && !found->empty()) return repair(std::move(lock), *found);
  Status opened = open_database(std::move(lock));
  if (!opened && opened.error().is_damage) {
    auto again = take_directory(options_.path, Begin{});
    return again ? repair(std::move(*again), opened.error().message) : opened;
  }
  if (!opened) return opened;
  if (const std::string& why = disk_->opened().exclusion; !why.empty()) {
    forbid_repairs(options_.path);
    return Error{why};
  }
  if (!found) return {};
  // This counts as a repair too, or a disk that fails now and then could restart the node forever.
  const std::string& doubt = disk_->opened().doubt;
  return repairs_->count(doubt.empty() ? "the damage did not last, so it keeps its data" : doubt);
}

/// Replaces the data with an empty database, whose node then rejoins like any node in doubt.
Status MemberDisk::repair(store::DirectoryLock lock, const std::string& damage) {
  const Result<store::Identity> identity = repairs_->ask_majority(security_, run_blocking_);
  Status begun = identity ? repairs_->count(damage) : identity.error();
  if (begun) begun = store::LmdbDisk::begin_repair(lock, disk_options(), *identity);
  if (!begun) return Error{.message = damage + ". " + begun.error().message, .is_damage = true};
  return open_database(std::move(lock));
}

Status MemberDisk::open_database(store::DirectoryLock lock) {
  // Publish the address, so that commands such as `ticketd status` can find this node.
  if (auto told = lock.announce(local_); !told) return told;
  const auto post = [this](std::function<void()> job) { asio::post(loop_, std::move(job)); };
  // With durability "high", flush on the event loop. With lower durability, flushes are rare and
  // large, so they run on a separate thread.
  store::LmdbDisk::MakeWriter make_writer;
  if (options_.durability == Durability::kHigh) {
    make_writer = [this] { return std::make_unique<LoopWriter>(loop_); };
  }
  auto disk = store::LmdbDisk::open(std::move(lock), disk_options(), post, make_writer);
  if (!disk) return disk.error();
  disk_ = std::move(*disk);
  if (const auto warning = store::file_system_warning(options_.path)) logger::warn("{}", *warning);
  return {};
}

/// Follows the --cluster list: determines this node's address, and joins or founds a cluster.
/// Returns false if the node was a member already.
Result<bool> MemberDisk::enter_by_list() {
  ListEntry entry(options_, security_, process_, run_blocking_, callbacks_.waits,
                  [this] { return std::exchange(is_founding_permitted_, false); });
  // Answer Probes only after the disk is open. Otherwise a member could be taken for an empty node.
  callbacks_.opened();
  const auto addresses_at = [this](const std::string& own) {
    return addresses_for_entry(options_, addresses_, own);
  };
  if (!ListEntry::is_needed(disk_->opened())) {
    addresses_ = addresses_at(entry.find_again(disk_->opened(), callbacks_.needs_others));
    return false;
  }
  if (auto protection = entry.check_protection(); !protection) return protection.error();
  callbacks_.needs_others();
  auto entered = entry.enter(*disk_, addresses_at);
  if (!entered) return entered.error();
  addresses_ = addresses_at(entered->address);
  contacts_ = entered->members;
  is_joining_ = !contacts_.empty();
  return true;
}

/// Founds or joins a cluster, unless the node is a member already.
Status MemberDisk::request_admission() {
  if (auto settled = settle_identity(*disk_, options_.path, begin_, addresses_); !settled) {
    return settled;
  }
  const bool needed = needs_admission(disk_->opened());
  is_joining_ = begin_.how == Begin::How::kJoin || needed;
  if (!needed) return {};
  auto admission = ask_for_admission(*disk_, addresses_, begin_, run_blocking_, security_,
                                     time_to_join(options_));
  if (!admission) return admission.error();
  contacts_ = admission->members;
  if (admission->refusal.empty()) return {};
  if (disk_->opened().identity->incarnation.value == 0) destroy();
  return Error{admission->refusal};
}

/// Rejoins as a new incarnation, because the old incarnation may have lost votes and acknowledged
/// entries. Then opens the disk again.
Status MemberDisk::request_readmission() {
  auto admission =
      ask_for_readmission(*disk_, addresses_, run_blocking_, security_, time_to_join(options_));
  if (!admission) return admission.error();
  if (!admission->refusal.empty()) {
    was_removed_ = admission->removed;
    return Error{admission->refusal};
  }
  disk_->close();
  disk_.reset();
  auto lock = take_directory(options_.path, Begin{});
  if (!lock) return lock.error();
  return open(std::move(*lock), local_, addresses_);
}

void MemberDisk::destroy() {
  disk_->close();
  disk_.reset();
  auto lock = store::DirectoryLock::acquire(options_.path, false);
  if (!lock || !*lock) return;
  if (auto destroyed = store::destroy(std::move(**lock)); !destroyed) {
    logger::warn("{}", destroyed.error().message);
  }
}

}  // namespace ticketd::server
