#include "server/join/member_disk.h"

#include <asio/post.hpp>
#include <chrono>
#include <limits>
#include <thread>
#include <utility>

#include "base/address.h"
#include "base/check.h"
#include "base/log/log_event.h"
#include "base/log/logger.h"
#include "base/random_id.h"
#include "base/text/format.h"
#include "replica/members/joining.h"
#include "replica/services.h"
#include "server/join/advertised.h"
#include "server/loop_writer.h"
#include "store/files/file_system.h"
#include "store/files/restart.h"
#include "store/lmdb/verify.h"

namespace ticketd::server {

using replica::Standing;
using replica::StartStep;

/// Runs before the ports are open, so that clients and members turn to other nodes at once.
void MemberDisk::prepare(const store::DirectoryLock& lock) {
  repairs_.emplace(lock.path());
  if (!begin_.follows_damage || !store::holds_data(lock.path())) return;
  const LogEvent event("damage_found");
  logger::error("restarted because of damaged data: checking everything in {}", lock.path());
  const auto contents = store::verify_directory(lock.path(), replica::machines(), nullptr);
  if (!contents && contents.error().is_damage) damage_ = contents.error().message;
  // Without a verdict, opening the database checks it again, because its seal is broken.
  is_restart_uncounted_ = true;
}

Status MemberDisk::open(store::DirectoryLock lock, const std::string& local,
                        const raft::Addresses& listening) {
  local_ = local;
  addresses_ = listening;
  Status done = open_unless_damaged(std::move(lock));
  for (bool goes_on = true; done && goes_on;) {
    const StartStep step = replica::decide_start(standing(), begin_.how);
    // Allow another restart only after the previous one has been counted.
    if (begin_.follows_damage && step != StartStep::kRepair) store::allow_restart(true);
    done = take_step(step);
    goes_on = step == StartStep::kRepair || step == StartStep::kAskForReadmission;
  }
  return done;
}

Standing MemberDisk::standing() const {
  return disk_ != nullptr ? replica::standing_of(disk_->opened()) : Standing::kDamaged;
}

bool MemberDisk::serves_soon() const {
  const StartStep step = replica::decide_start(standing(), begin_.how);
  const bool listens_briefly = time_to_listen(options_, begin_) <= options_.request_timeout;
  return step == StartStep::kServe || (step == StartStep::kFound && listens_briefly);
}

Status MemberDisk::take_step(StartStep step) {
  switch (step) {
    case StartStep::kRefuse:
      return refuse();
    case StartStep::kFound:
      return found_unless_called();
    case StartStep::kApply:
      return join();
    case StartStep::kFollowList:
      return follow_list();
    case StartStep::kAskForAdmission:
      if (Status resumed = resume(); !resumed) return resumed;
      // The stored address may have been mistyped.
      if (standing() == Standing::kApplying && begin_.how == Begin::How::kJoin) return join();
      return request_admission();
    case StartStep::kAskForReadmission:
      return request_readmission();
    case StartStep::kRepair:
      return repair();
    case StartStep::kServe:
      is_resuming_ = true;
      return resume();
  }
  UNREACHABLE("unknown step");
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

Status MemberDisk::open_unless_damaged(store::DirectoryLock lock) {
  if (!damage_.empty()) {
    damaged_directory_ = std::move(lock);
    return {};
  }
  Status opened = open_database(std::move(lock));
  if (!opened && opened.error().is_damage) {
    damage_ = opened.error().message;
    auto again = take_directory(options_.path, Begin{});
    return again ? open_unless_damaged(std::move(*again)) : opened;
  }
  if (!opened || !std::exchange(is_restart_uncounted_, false) ||
      standing() == Standing::kExcluded) {
    return opened;
  }
  // This counts as a repair too, or a disk that fails now and then could restart the node forever.
  const std::string& doubt = disk_->opened().doubt;
  return repairs_->count(doubt.empty() ? "the damage did not last, so it keeps its data" : doubt);
}

Status MemberDisk::refuse() {
  if (standing() == Standing::kEmpty) return no_database(begin_);
  forbid_repairs(options_.path);
  return Error{disk_->opened().exclusion};
}

/// Members keep dialing a node that has lost its data. If one does, the node joins instead of
/// exiting, because a supervisor would restart it until none does.
Status MemberDisk::found_unless_called() {
  const raft::Micros listen_time = time_to_listen(options_, begin_);
  if (listen_time > 0) {
    logger::info("{} has no node: listening for members of an existing cluster for {} ms",
                 options_.path, listen_time / 1'000);
  }
  if (listen_for_call(listen_time)) return join_caller();
  const Status allowed = check_may_found(options_, begin_, callers_);
  if (allowed) {
    logger::info("starting a new cluster, which has issued no numbers");
    return found_cluster(*disk_, begin_.node, addresses_, options_, {});
  }
  if (!begin_.is_go_line)
    return give_up("no cluster was started, because " + allowed.error().message);
  // This line is used for every start, so the other nodes may start later.
  const std::string awaited = "a member to call, because " + allowed.error().message;
  logger::warn("waiting for {}. Otherwise start the other nodes, or add --join", awaited);
  callbacks_.waits(awaited);
  callbacks_.needs_others();
  listen_for_call(std::numeric_limits<raft::Micros>::max());
  callbacks_.waits("");
  return join_caller();
}

/// Counts rounds instead of reading the clock, so that a pause of the process does not count.
bool MemberDisk::listen_for_call(raft::Micros time) {
  constexpr raft::Micros kRound = 100'000;
  for (raft::Micros spent = 0; spent < time && !callers_.last_greeting(); spent += kRound) {
    run_blocking_([&] { std::this_thread::sleep_for(std::chrono::microseconds(kRound)); });
  }
  return callers_.last_greeting().has_value();
}

Status MemberDisk::join_caller() {
  const net::Hello call = callers_.last_greeting().value();
  const std::string id = std::to_string(call.to.node.value);
  const std::string known =
      formatted("the member at {} knows this address as node {}", call.addresses.peer, id);
  if (call.to.node != begin_.node) {
    return give_up(
        formatted("{}: correct --id or {}", known, begin_.is_go_line ? "--raddr" : "--raft-port"));
  }
  logger::warn("{}, whose data is lost: joining its cluster again", known);
  return apply(call.addresses.peer, true);
}

/// Removes the empty database again, but never the last trace of a member.
Error MemberDisk::give_up(std::string why) {
  if (!had_member(options_.path)) destroy();
  return {std::move(why)};
}

Status MemberDisk::join() {
  Result<std::string> contact = begin_.contact;
  if (begin_.find_contact) run_blocking_([&] { contact = begin_.find_contact(); });
  return contact ? apply(*contact, begin_.replace) : contact.error();
}

Status MemberDisk::apply(const std::string& contact, bool replace) {
  // Keep the token of an earlier attempt, because only its reply may have been lost.
  store::Identity identity = disk_->opened().identity.value_or(store::Identity{});
  identity.node = begin_.node;
  if (identity.join_token == 0) identity.join_token = random_id();
  identity.replace = identity.replace || replace;
  identity.learner = begin_.learner;
  identity.contacts = {contact};
  if (Status stored = disk_->set_identity(identity); !stored) return stored;
  return request_admission();
}

/// Replaces the data with an empty database, whose node then rejoins like any node in doubt.
Status MemberDisk::repair() {
  store::DirectoryLock lock = *std::exchange(damaged_directory_, std::nullopt);
  const std::string damage = std::exchange(damage_, "");
  is_restart_uncounted_ = false;
  const Result<store::Identity> identity =
      repairs_->ask_majority(options_.cluster, security_, run_blocking_);
  Status begun = identity ? repairs_->count(damage) : identity.error();
  if (begun) begun = store::LmdbDisk::begin_repair(lock, disk_options(), *identity);
  if (!begun) return Error{.message = damage + ". " + begun.error().message, .is_damage = true};
  return open_database(std::move(lock));
}

Status MemberDisk::open_database(store::DirectoryLock lock) {
  // Publish the address, so that commands such as `ticketd status` can find this node.
  if (auto told = lock.announce(local_); !told) return told;
  const auto post = [this](std::function<void()> job) {
    LoopWriter::post_to(loop_, std::move(job));
  };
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

/// Call this only after the disk is open. Otherwise a member could be taken for an empty node.
ListEntry MemberDisk::answer_probes() {
  callbacks_.opened();
  const auto take_permission = [this] { return std::exchange(is_founding_permitted_, false); };
  return {options_,      security_,        process_,       callers_,
          run_blocking_, callbacks_.waits, take_permission};
}

Status MemberDisk::follow_list() {
  ListEntry entry = answer_probes();
  callbacks_.needs_others();
  auto entered = entry.enter(*disk_, addresses_);
  if (!entered) return entered.error();
  addresses_ = entered->addresses;
  contacts_ = entered->members;
  is_joining_ = !contacts_.empty();
  return {};
}

/// Determines the addresses of a node that has an identity and a --cluster list.
void MemberDisk::find_on_list() {
  if (begin_.how != Begin::How::kByList) return;
  const std::string own = answer_probes().find_again(disk_->opened(), callbacks_.needs_others);
  addresses_ = addresses_for_entry(options_, addresses_, own);
}

Status MemberDisk::resume() {
  find_on_list();
  is_joining_ = begin_.how == Begin::How::kJoin && !begin_.is_go_line;
  return check_identity(disk_->opened(), options_.path, begin_);
}

Result<net::JoinReply> MemberDisk::ask_to_join(const store::Identity& asking) {
  const net::JoinCall call = replica::join_call(asking, addresses_);
  logger::info("asking {} to join", with_commas(asking.contacts));
  Result<net::JoinReply> reply = Error{};
  run_blocking_(
      [&] { reply = wait_for_decision(asking.contacts, call, security_, time_to_join(options_)); });
  return reply;
}

/// The options of this start override the ones stored in the directory.
Status MemberDisk::request_admission() {
  is_joining_ = true;
  store::Identity asking = *disk_->opened().identity;
  asking.replace = asking.replace || begin_.replace;
  if (begin_.how == Begin::How::kJoin) asking.learner = begin_.learner;
  const auto joined = ask_to_join(asking);
  if (!joined) {
    if (standing() == Standing::kApplying) destroy();
    return joined.error();
  }
  contacts_ = others_in(*joined);
  return disk_->set_identity(replica::admitted_as(asking, *joined));
}

/// Rejoins as a new incarnation, because the old incarnation may have lost votes and acknowledged
/// entries. Then opens the disk again.
Status MemberDisk::request_readmission() {
  find_on_list();
  auto asking = apply_to_rejoin(*disk_);
  if (!asking) return asking.error();
  run_blocking_([&] {
    was_removed_ =
        !confirm_membership(*disk_->opened().identity, *asking, security_, time_to_join(options_));
  });
  // Rejoining would undo the removal, or displace another node that now has the same id.
  if (was_removed_) return Error{describe_removal(options_.path)};
  const auto joined = ask_to_join(*asking);
  if (!joined) return joined.error();
  if (Status reset = disk_->start_over(replica::admitted_as(*asking, *joined)); !reset)
    return reset;
  disk_->close();
  disk_.reset();
  auto lock = take_directory(options_.path, Begin{});
  if (!lock) return lock.error();
  return open_unless_damaged(std::move(*lock));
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
