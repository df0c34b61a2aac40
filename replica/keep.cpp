#include "replica/keep.h"

#include <algorithm>
#include <map>

#include "base/text/escaped.h"
#include "base/text/format.h"
#include "services/fence/state_machine.h"

namespace ticketd::replica {
namespace {

using fence::OtherCluster;
using fence::Stop;

/// How often to check whether another cluster has stopped. That takes a few probes, and perhaps an
/// election.
constexpr int kChecksForStop = 60;
/// How often to check whether the members have reported. A slow one only makes `keep` fail.
constexpr int kChecksForReports = 5;
/// A member that has been silent for this long is not awaited.
constexpr std::uint64_t kAwaitedSilenceUs = 1'000'000;

/// Returns the reports of all members that have sent one.
std::vector<net::FenceReport> fence_reports(const net::StatusReply& status, bool only_voters) {
  std::vector<net::FenceReport> reports;
  for (const net::MemberView& view : status.members) {
    if (!view.status || !view.status->fence || (only_voters && !view.member.voter)) continue;
    reports.push_back(*view.status->fence);
  }
  return reports;
}

/// Returns true if a running member has not reported since it applied the leader's last change.
bool awaits_report(const KeepPlan& plan) {
  return std::ranges::any_of(plan.status.members, [&own = plan.report.mark](const auto& view) {
    const bool runs = view.last_heard_us.value_or(kAwaitedSilenceUs) < kAwaitedSilenceUs;
    const bool has_mark = view.status && view.status->fence && view.status->fence->mark;
    return runs && own && has_mark && own->is_after(*view.status->fence->mark);
  });
}

/// Each member may have met a different node of the other cluster.
ClusterAt where_met(const net::StatusReply& status, const OtherCluster& other) {
  ClusterAt cluster{other.id, {other.address}};
  for (const net::FenceReport& report : fence_reports(status, false)) {
    for (const OtherCluster& each : report.others) {
      if (each.id != other.id || each.address.empty()) continue;
      if (std::ranges::count(cluster.addresses, each.address) == 0) {
        cluster.addresses.push_back(each.address);
      }
    }
  }
  return cluster;
}

/// Returns true if the cluster of this leader can make no more changes, even after a restart or an
/// election (Fence::may_vote_for()).
bool has_stopped_for(const KeepPlan& kept, const net::StatusReply& leader) {
  const auto has_seen_keep = [&kept](const OtherCluster& each) {
    return each.id == kept.status.cluster_id && each.seen &&
           !kept.report.mark->is_after(*each.seen);
  };
  const auto has_stopped = [&](const net::FenceReport& report) {
    return report.stored_stop == Stop::kEverything &&
           std::ranges::any_of(report.others, has_seen_keep);
  };
  const auto voters =
      std::ranges::count_if(leader.members, [](const auto& view) { return view.member.voter; });
  return has_stopped(own_fence(leader)) && leader.applied_index == leader.last_index &&
         std::ranges::count_if(fence_reports(leader, true), has_stopped) > voters / 2;
}

std::string name_of(const OtherSide& other) {
  return "the cluster at " + escaped(other.known.address);
}

Error kept_there_too(const OtherSide& other) {
  return Error{formatted("since the preview, `ticketd keep` has begun on {}. Agree on one side",
                         name_of(other))};
}

/// Returns true if `other` runs, and would fence the kept cluster again at once.
bool is_still_met(const KeepPlan& plan, const OtherSide& other) {
  const auto hears_it = [&](const auto& report) { return report.is_running(other.known.id); };
  return other.status && std::ranges::any_of(fence_reports(plan.status, false), hears_it);
}

/// Returns why the cluster of this leader will not stop for the kept one, or an empty string.
std::string why_unstoppable(const KeepPlan& kept, const net::StatusReply& leader) {
  const net::FenceReport report = own_fence(leader);
  if (!report.mark) return "its leader has not reported its fence";
  const bool has_noticed =
      std::ranges::count(report.others, kept.status.cluster_id, &OtherCluster::id) > 0;
  return has_noticed ? "" : "it does not notice this cluster";
}

/// Returns why has_stopped_for() has stayed false.
std::string why_not_stopped(const net::StatusReply& leader) {
  const auto is_unstored = [](const auto& report) { return report.stored_stop < report.stop(); };
  if (is_unstored(own_fence(leader))) return "it cannot write its file `fence`";
  return std::ranges::any_of(fence_reports(leader, true), is_unstored)
             ? "its followers cannot write their file `fence`"
             : "it does not hear from this cluster";
}

Error does_not_stop(const OtherSide& other, const std::string& why) {
  return Error{
      formatted("cannot stop {}, because {}. Stop its nodes, or restart this cluster's nodes "
                "without its address. Then run `ticketd keep` with --forward",
                name_of(other), why)};
}

/// Gives each sequence that is higher in `merged` that number as its floor.
void move_past(RecoveryPlan& plan, const RecoveryPlan& merged) {
  std::map<std::string, std::optional<std::uint64_t>> own;
  for (const auto& [name, last] : plan.sequences) own.emplace_hint(own.end(), name, last);
  for (const auto& [name, last] : merged.sequences) {
    const auto known = own.find(name);
    if (plan.floors.contains(name) || (known != own.end() && last <= known->second)) continue;
    if (known == own.end()) plan.sequences.push_back({name, std::nullopt});
    plan.floors[name] = *last;
  }
  plan.beginning_floor = merged.old_beginning;
}

}  // namespace

net::FenceReport own_fence(const net::StatusReply& status) {
  for (const net::MemberView& view : status.members) {
    if (view.member.id == status.self && view.status) {
      return view.status->fence.value_or(net::FenceReport{});
    }
  }
  return {};
}

Result<KeepPlan> Keep::look() {
  const Result<net::StatusReply> status = access_.leader_status(cluster_);
  if (!status) return status.error();
  KeepPlan plan{*status, own_fence(*status)};
  for (const OtherCluster& other : plan.report.others) {
    if (other.stop() != Stop::kNothing) plan.others.push_back({other});
  }
  return plan;
}

Result<KeepPlan> Keep::look_again(const KeepPlan& agreed) {
  Result<KeepPlan> plan = look();
  if (!plan) return plan;
  if (plan->others.empty()) return Error{"this cluster is no longer fenced"};
  if (!plan->report.mark) return Error{"the leader has not reported its fence: try again"};
  for (OtherSide& other : plan->others) {
    const auto before = std::ranges::find(agreed.others, other.known.id,
                                          [](const OtherSide& each) { return each.known.id; });
    if (before == agreed.others.end()) {
      return Error{"since the preview, this cluster has met " + name_of(other)};
    }
    // The preview may have read more than the members have seen.
    const std::uint64_t keeps =
        (before->numbers ? before->numbers->mark : *before->known.seen).keeps;
    if (std::exchange(other.known.seen->keeps, keeps) > keeps) return kept_there_too(other);
  }
  return plan;
}

void Keep::read_other(const KeepPlan& plan, OtherSide& other) {
  const ClusterAt cluster = where_met(plan.status, other.known);
  Result<net::StatusReply> status = access_.leader_status(cluster);
  Result<RecoveryPlan> numbers = status ? access_.read(cluster) : status.error();
  if (!numbers) {
    other.silence = numbers.error().message;
    return;
  }
  other.status = *std::move(status);
  other.numbers = *std::move(numbers);
}

/// Leaves `other.numbers` unset if that cluster is out of reach, for this command or for the nodes.
Status Keep::read_when_stopped(const KeepPlan& plan, OtherSide& other) {
  const ClusterAt cluster = where_met(plan.status, other.known);
  Result<net::StatusReply> status = access_.leader_status(cluster);
  for (int check = 0; status && check < kChecksForStop; ++check) {
    const std::optional<fence::Mark> mark = own_fence(*status).mark;
    if (mark && mark->keeps > other.known.seen->keeps) return kept_there_too(other);
    if (has_stopped_for(plan, *status)) {
      read_other(plan, other);
      // In a later term, a leader that was elected before the fence may have made changes.
      if (!other.numbers || other.numbers->last_term == status->term) return {};
      other.numbers.reset();
    }
    access_.pause();
    status = access_.leader_status(cluster);
  }
  if (!status) {
    other.silence = status.error().message;
    return {};
  }
  other.silence = why_not_stopped(*status);
  other.status = *std::move(status);
  return is_still_met(plan, other) ? does_not_stop(other, other.silence) : Status();
}

Status Keep::check_reached(const KeepPlan& plan) const {
  for (const OtherSide& other : plan.others) {
    // After a jump to the clock, the ids are past whatever that cluster has issued.
    if (other.numbers || options_.has_forward || other.known.stop() == Stop::kSeries) continue;
    return Error{formatted(
        "cannot read the numbers of {} ({}). Start a majority of its nodes, with ticketd 2.0.0 or "
        "later. Or give --forward: clock skips whatever it has issued, and 0 is right only if "
        "nobody has used its numbers",
        name_of(other), other.silence)};
  }
  return {};
}

Status Keep::plan_moves(KeepPlan& plan) {
  Result<RecoveryPlan> own = access_.read(cluster_);
  if (!own) return own.error();
  if (Status reached = check_reached(plan); !reached) return reached;
  plan.own = *std::move(own);
  RecoveryPlan& moves = plan.moves = plan.own;
  if (Status adjusted = options_.adjust(moves); !adjusted) return adjusted;
  RecoveryPlan merged = moves;
  for (const OtherSide& other : plan.others) {
    if (other.numbers) merged.include(*other.numbers);
  }
  if (merged.uses_timestamps() && plan.own.members.log_format() < raft::kTimestampsSince) {
    return Error{
        "the other cluster has issued timestamps, and this one needs a newer log format to move "
        "past them. Upgrade all its members, and run `ticketd upgrade` first"};
  }
  if (!options_.has_forward) move_past(moves, merged);
  moves.records = std::move(merged.records);
  moves.awaited = std::move(merged.awaited);
  std::erase_if(moves.sequences, [&](const auto& each) { return moves.moved(each) == each.last; });
  return {};
}

Result<KeepPlan> Keep::preview() {
  Result<KeepPlan> plan = look();
  if (!plan) return plan;
  if (plan->others.empty()) return Error{"this cluster is not fenced, so it needs no `keep`"};
  for (OtherSide& other : plan->others) {
    read_other(*plan, other);
    if (!is_still_met(*plan, other)) continue;
    if (const std::string why = why_unstoppable(*plan, *other.status); !why.empty()) {
      return does_not_stop(other, why);
    }
  }
  if (Status planned = plan_moves(*plan); !planned) return planned.error();
  return plan;
}

Status Keep::check_unchanged(const KeepPlan& plan) {
  for (const OtherSide& other : plan.others) {
    if (!other.numbers) continue;
    const auto status = access_.leader_status(where_met(plan.status, other.known));
    if (!status)
      return Error{formatted("{} no longer answers: {}", name_of(other), status.error().message)};
    const std::optional<fence::Mark> mark = own_fence(*status).mark;
    if (mark && mark->is_after(other.numbers->mark)) return kept_there_too(other);
  }
  return {};
}

Result<KeepPlan> Keep::take_steps(const KeepPlan& agreed) {
  if (Status begun = access_.commit(cluster_, fence::encode_command({.keeps = 1})); !begun) {
    return begun.error();
  }
  // A member may have seen a later mark than the leader, and would fence this cluster again.
  Result<KeepPlan> plan = look_again(agreed);
  for (int check = 0; plan && awaits_report(*plan) && check < kChecksForReports; ++check) {
    access_.pause();
    plan = look_again(agreed);
  }
  if (!plan) return plan;
  std::vector<fence::Acceptance> accepted;
  for (OtherSide& other : plan->others) {
    if (Status read = read_when_stopped(*plan, other); !read) return read.error();
    // A member with data of an older release may have shown a mark above its last change.
    const fence::Mark seen = *other.known.seen;
    accepted.push_back({other.known.id, other.numbers ? latest(other.numbers->mark, seen) : seen});
  }
  if (Status planned = plan_moves(*plan); !planned) return planned.error();
  std::vector<std::string> moves = recovery_commands(plan->moves, plan->report.stop(), accepted);
  // The other side may have jumped to the clock since step 1. That does not cover these moves.
  fence::Decisions last = fence::decode_command(moves.back()).value();
  last.keeps = 1;
  const std::string acceptance = fence::encode_command(last);
  moves.pop_back();
  for (const std::string& move : moves) {
    if (Status moved = access_.commit(cluster_, move); !moved) return moved.error();
  }
  if (Status unchanged = check_unchanged(*plan); !unchanged) return unchanged.error();
  const Status committed = access_.commit(cluster_, acceptance);
  // The acceptance ends the fence, so a repetition of it is refused.
  const Result<KeepPlan> after = look();
  if (after && after->others.empty()) return plan;
  if (!committed) return committed.error();
  if (!after) return after.error();
  return Error{name_of(after->others.front()) + " has changed again"};
}

Result<KeepPlan> Keep::carry_out(const KeepPlan& agreed) {
  // The operator may have answered late, and step 1 stops the other side.
  if (const Result<KeepPlan> current = look_again(agreed); !current) {
    return Error{"nothing was changed: " + current.error().message};
  }
  Result<KeepPlan> done = take_steps(agreed);
  if (done) return done;
  const Result<KeepPlan> after = look();
  if (after && after->others.empty()) return Error{"another `ticketd keep` has ended the fence"};
  return Error{done.error().message +
               ". This cluster may still be fenced, and the other one too: `ticketd status` shows "
               "that. It is safe to repeat `ticketd keep`"};
}

}  // namespace ticketd::replica
