#include "replica/members/format_upgrades.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/log/log_event.h"
#include "base/log/logger.h"
#include "base/text/format.h"
#include "replica/health/space.h"

namespace ticketd::replica {

using services::Reason;

// --- Data of older releases ----------------------------------------------------------------------

bool FormatUpgrades::has_unwritten_format() const {
  return context_.committed_members().log_format() < context_.options.raft.oldest_written_format;
}

/// The entry that activates a format bypasses the journal and goes straight to the database. If it
/// did not fit there, it would block all later entries. So the leader and a majority need space.
std::string FormatUpgrades::lack_of_space() const {
  const store::SpaceReport own = context_.disk.space();
  return own.low || own.full ? any_lack_of_space(context_, peers_) : context_.host.lack_of_space();
}

bool FormatUpgrades::leave_unwritten_format() {
  if (!has_unwritten_format() || !lack_of_space().empty()) return false;
  const raft::LogFormat format = context_.options.raft.oldest_written_format;
  if (context_.node.raise_log_format(context_.now(), format)) {
    const LogEvent event("log_format", {{"format", std::uint64_t{format}}});
    logger::info("activating log format {}, because this ticketd does not write format {}", format,
                 context_.committed_members().log_format());
  }
  return true;
}

std::string FormatUpgrades::why_unwritable() const {
  if (!has_unwritten_format()) return {};
  const std::string lack = lack_of_space();
  if (lack.empty()) return "the data of an older release is being upgraded; try again";
  return "the data of an older release needs space for its upgrade, but " + lack;
}

// --- The newest format ---------------------------------------------------------------------------

/// Returns the reason why `format` cannot be activated now, such as a member that must be upgraded
/// first. Returns an empty string if it can be activated.
std::string FormatUpgrades::obstacle_to(raft::LogFormat format) const {
  // There is no hurry, so wait until the entry fits at every voter. See lack_of_space().
  if (std::string lack = any_lack_of_space(context_, peers_); !lack.empty()) return lack;
  for (const raft::Member& member : context_.members().members()) {
    if (member.id == context_.self()) continue;
    const std::string node = formatted("node {}", member.id.node.value);
    const net::MemberStatus* status = peers_.book().status(member.id);
    // A member that is down may return with a different release.
    if (status == nullptr || !peers_.is_present(member.id)) {
      return node +
             " does not respond, and may still run an older ticketd: start it or remove it from "
             "the cluster, then try again";
    }
    if (status->newest_format < format) {
      return formatted(
          "{} runs {}, which only reads log formats up to {}, not {}: upgrade it first", node,
          status->version, status->newest_format, format);
    }
  }
  return {};
}

/// Tracks how long all members have been able to read a newer format. Followers track this too, so
/// that the wait does not restart when the leader changes.
void FormatUpgrades::follow() {
  const raft::Configuration& configuration = context_.members();
  raft::LogFormat common = context_.options.newest_format;
  for (const raft::Member& member : configuration.members()) {
    if (member.id == context_.self()) continue;
    const net::MemberStatus* status = peers_.book().status(member.id);
    common = std::min(common, status == nullptr ? raft::kOldestLogFormat : status->newest_format);
  }
  const raft::Time now = context_.now();
  if (std::exchange(common_format_, common) != common) common_since_ = now;
  const bool due =
      context_.options.upgrade_after && now >= common_since_ + *context_.options.upgrade_after;
  if (!due || common <= configuration.log_format() || !context_.node.ready_to_serve()) return;
  if (obstacle_to(common).empty() && context_.node.raise_log_format(now, common)) {
    const LogEvent event("log_format", {{"format", std::uint64_t{common}}});
    logger::info("activating log format {}: all members have supported it for long enough", common);
  }
}

/// Warns if the member cannot read the active log format. The warning is repeated only if the
/// member is upgraded and later downgraded.
void FormatUpgrades::warn_of_old_program(raft::MemberId member,
                                         const net::MemberStatus& status) const {
  const raft::LogFormat in_force = context_.committed_members().log_format();
  if (status.newest_format >= in_force) return;
  const net::MemberStatus* before = peers_.book().status(member);
  if (before != nullptr && before->newest_format < in_force) return;
  logger::warn(
      "member {} runs an older ticketd, which cannot read the current log format {}: it receives "
      "no more data until it is restarted with the newer ticketd",
      member.node.value, in_force);
}

void FormatUpgrades::answer(const net::UpgradeCall&, const net::Responder& respond) {
  if (auto refusal = leader_.not_leading()) return respond(*refusal);
  const raft::LogFormat format = context_.options.newest_format;
  const std::string name = formatted("log format {}", format);
  if (context_.committed_members().log_format() >= format) {
    return respond(net::DoneReply{name + " is already active"});
  }
  if (std::string obstacle = obstacle_to(format); !obstacle.empty()) {
    return respond(error(Reason::kRefused, std::move(obstacle)));
  }
  if (waits_.refuse(respond)) return;
  const auto proposed = context_.node.raise_log_format(context_.now(), format);
  if (!proposed) return respond(leader_.refusal(proposed.error(), context_.self().node));
  const LogEvent event("log_format", {{"format", std::uint64_t{format}}});
  logger::info("activating log format {}", format);
  const auto in_force_here = [this, format] {
    return context_.committed_members().log_format() >= format;
  };
  waits_.confirm(proposed->index, in_force_here, name + " is now active", "the upgrade",
                 context_.options.request_timeout, respond);
}

}  // namespace ticketd::replica
