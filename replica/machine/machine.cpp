#include "replica/machine/machine.h"

#include "base/log/log_event.h"
#include "base/log/logger.h"
#include "replica/machine/space.h"

namespace ticketd::replica {
namespace {

/// A handover that fails holds up requests for an election timeout, or up to nine if disks are
/// slow. So the next one begins this many later.
constexpr raft::Micros kTimeoutsBetweenHandovers = 30;

}  // namespace

void Machine::expire(raft::Time now) {
  disk_.expire(now);
  if (!context_.node.ready_to_serve() || now < next_handover_) return;
  // A successor might not know that no numbers may be issued.
  if (!peers_.held_back().empty()) return;
  const char* why = trouble(now);
  const auto successor = why != nullptr ? untroubled_voter(now) : std::nullopt;
  if (!successor || !context_.node.transfer_leadership(now, successor)) return;
  next_handover_ = now + kTimeoutsBetweenHandovers * context_.options.raft.election_timeout_max;
  const LogEvent event("handing_over", {{"peer", successor->node.value}});
  logger::warn("this node {}; transferring leadership to node {}", why, successor->node.value);
}

const char* Machine::trouble(raft::Time now) const {
  if (disk_.holds_up_entries(now)) return "has a disk that reads slowly";
  if (starvation_.is_starved()) return "is starved of processor time";
  const store::SpaceReport space = context_.disk.space();
  const bool is_short = (space.low || space.full) && majority_has_space(context_, peers_);
  return is_short ? "is short of space" : nullptr;
}

std::optional<raft::MemberId> Machine::untroubled_voter(raft::Time now) const {
  for (const raft::FollowerStatus& follower : context_.node.followers(now)) {
    const net::MemberStatus* status = peers_.book().status(follower.id);
    if (status == nullptr || !context_.members().is_voter(follower.id)) continue;
    if (!peers_.is_present(follower.id) || follower.match_index < context_.node.commit_index()) {
      continue;
    }
    const bool reads_slowly = disk_.holds_up_entries(now) &&
                              status->applied_index <= context_.host.state().position().index;
    if (!reads_slowly && !status->is_starved && !status->space_low && !status->disk_hangs) {
      return follower.id;
    }
  }
  return std::nullopt;
}

void Machine::measure(raft::Time due) {
  clocks_.compare();
  starvation_.update(due, context_.now(), context_.options.processor_us());
}

void Machine::describe(net::MemberStatus& status) const {
  status.clock_ms = context_.options.wall_clock_ms();
  status.clock_error_s = clocks_.error_s();
  status.disk_hangs = disk_.hangs();
  status.is_starved = starvation_.is_starved();
}

}  // namespace ticketd::replica
