#include "tests/sim/checks/upgrade_checks.h"

#include <algorithm>

#include "replica/replica.h"
#include "tests/sim/simulation.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

namespace {

/// A member checks the others' releases once in five heartbeats, so it may miss a shorter visit
/// of an earlier release. Its last check may also be this long before the last status.
constexpr Micros kNoticedAfterHeartbeats = 12;

}  // namespace

void UpgradeChecks::heard(const Process& listener, raft::MemberId sender,
                          raft::LogFormat newest_format) {
  observation_of(listener).newest_formats[sender] = newest_format;
  const std::pair key(listener.index(), sender);
  const raft::Configuration& members = listener.replica().node().configuration().configuration;
  if (newest_format == raft::kNewestLogFormat || members.find(sender) == nullptr) {
    old_since_.erase(key);
    return;
  }
  const Micros now = simulation_.events.now();
  const Micros since =
      std::max(old_since_.try_emplace(key, now).first->second, listener.resumed_at());
  const Micros noticed = kNoticedAfterHeartbeats * simulation_.knobs.raft.heartbeat_interval;
  if (now < since + noticed || listener.elapsed() < noticed) return;
  Micros& began = observation_of(listener).wait_began;
  began = std::max(began, listener.elapsed() - noticed);
}

void UpgradeChecks::saving(const Process& process, const raft::Entry& entry) const {
  const raft::LogFormat oldest_written = simulation_.knobs.raft.oldest_written_format;
  const bool is_old_data = entry.index == raft::Index(1);
  if (simulation_.knobs.first_log_format >= oldest_written || is_old_data ||
      entry.type == raft::EntryType::kNoop) {
    return;
  }
  const raft::LogFormat format = entry.type == raft::EntryType::kConfiguration
                                     ? entry.payload.configuration().log_format()
                                     : process.durable().newest_configuration().log_format();
  require(format >= oldest_written, "process ", process.index(), " saves entry ", entry.index,
          " in log format ", format);
}

UpgradeChecks::Observation& UpgradeChecks::observation_of(const Process& process) {
  Observation& last = observations_[process.index()];
  if (last.life != process.life()) last = {.life = process.life(), .wait_began = process.elapsed()};
  return last;
}

void UpgradeChecks::observed(const Process& process) {
  Observation& last = observation_of(process);
  const bool leads = process.replica().leads();
  const raft::Configuration& members = process.replica().node().configuration().configuration;
  const raft::LogFormat format = members.log_format();
  const bool needs_wait = format > simulation_.knobs.raft.oldest_written_format;
  if (last.leads && leads && format > last.format && needs_wait) {
    ++simulation_.statistics.upgrades;
    for (const raft::Member& member : members.members()) {
      require(member.id == process.durable().member() || last.newest_formats[member.id] >= format,
              "process ", process.index(), " activates log format ", format, ", but ", member.id,
              " has not reported that it can read it");
    }
    const Micros waited = process.elapsed() - last.wait_began;
    require(waited >= simulation_.knobs.upgrade_after.value_or(0), "process ", process.index(),
            " activates log format ", format, ", but all members have supported it for only ",
            waited, " us");
  }
  last.leads = leads;
  last.format = format;
}

}  // namespace ticketd::sim
