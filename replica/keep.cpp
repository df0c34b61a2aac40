#include "replica/keep.h"

#include <algorithm>
#include <map>

#include "base/text/escaped.h"
#include "services/fence/state_machine.h"

namespace ticketd::replica {
namespace {

using fence::OtherCluster;
using fence::Stop;

/// How often to check whether another cluster has stopped. That takes a few probes, and perhaps an
/// election.
constexpr int kChecksForStop = 60;

/// Returns the reports of all members that have sent one.
std::vector<net::FenceReport> fence_reports(const net::StatusReply& status, bool only_voters) {
  std::vector<net::FenceReport> reports;
  for (const net::MemberView& view : status.members) {
    if (!view.status || !view.status->fence || (only_voters && !view.member.voter)) continue;
    reports.push_back(*view.status->fence);
  }
  return reports;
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
           (!report.mark || std::ranges::any_of(report.others, has_seen_keep));
  };
  const auto voters =
      std::ranges::count_if(leader.members, [](const auto& view) { return view.member.voter; });
  return has_stopped(own_fence(leader)) && leader.applied_index == leader.last_index &&
         std::ranges::count_if(fence_reports(leader, true), has_stopped) > voters / 2;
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
  if (!plan.report.mark) return Error{"the leader runs ticketd 1.3.0: upgrade that node"};
  for (const OtherCluster& other : plan.report.others) {
    if (other.stop() != Stop::kNothing) plan.others.push_back({other});
  }
  return plan;
}

/// If `is_final`, first waits until that cluster has stopped.
void Keep::read_other(const KeepPlan& plan, OtherSide& other, bool is_final) {
  const ClusterAt cluster = where_met(plan.status, other.known);
  for (int check = 0; check < kChecksForStop; ++check) {
    Result<net::StatusReply> status = access_.leader_status(cluster);
    if (!status) {
      other.silence = status.error().message;
      other.status.reset();
      return;
    }
    other.status = *std::move(status);
    if (!is_final || has_stopped_for(plan, *other.status)) {
      Result<RecoveryPlan> numbers = access_.read(cluster);
      if (!numbers) {
        other.silence = numbers.error().message;
        other.status.reset();
        return;
      }
      // In a later term, a leader that was elected before the fence may have made changes.
      if (!is_final || numbers->last_term == other.status->term) {
        other.numbers = *std::move(numbers);
        return;
      }
    }
    access_.pause();
  }
  other.silence = "it does not notice this cluster, or runs ticketd 1.3.0";
}

Status Keep::check_reached(const KeepPlan& plan) const {
  for (const OtherSide& other : plan.others) {
    if (other.numbers) continue;
    const std::string cluster = "the cluster at " + escaped(other.known.address);
    const auto still_meets = [&](const auto& report) { return report.is_running(other.known.id); };
    if (other.status && std::ranges::any_of(fence_reports(plan.status, false), still_meets)) {
      return Error{cluster + " does not stop, because " + other.silence +
                   ". Stop its nodes, or restart these nodes without its address. Then give "
                   "--forward"};
    }
    // After a jump to the clock, the ids are past whatever that cluster has issued.
    if (options_.has_forward || other.known.stop() == Stop::kSeries) continue;
    return Error{"cannot read the numbers of " + cluster + " (" + other.silence +
                 "). Start a majority of its nodes, or give --forward: clock skips whatever it has "
                 "issued, and 0 is right only if nobody has used its numbers"};
  }
  return {};
}

Status Keep::plan_moves(KeepPlan& plan) {
  if (Status reached = check_reached(plan); !reached) return reached;
  Result<RecoveryPlan> own = access_.read(cluster_);
  if (!own) return own.error();
  plan.own = *std::move(own);
  RecoveryPlan& moves = plan.moves = plan.own;
  if (Status adjusted = options_.adjust(moves); !adjusted) return adjusted;
  RecoveryPlan merged = moves;
  for (const OtherSide& other : plan.others) {
    if (other.numbers) merged.include(*other.numbers);
  }
  if (!options_.has_forward) move_past(moves, merged);
  moves.records = std::move(merged.records);
  std::erase_if(moves.sequences, [&](const auto& each) { return moves.moved(each) == each.last; });
  return {};
}

Result<KeepPlan> Keep::preview() {
  Result<KeepPlan> plan = look();
  if (!plan) return plan;
  if (plan->others.empty()) return Error{"this cluster is not fenced, so it needs no `keep`"};
  for (OtherSide& other : plan->others) read_other(*plan, other, false);
  if (Status planned = plan_moves(*plan); !planned) return planned.error();
  return plan;
}

Result<KeepPlan> Keep::carry_out(const KeepPlan& agreed) {
  if (Status begun = access_.commit(cluster_, fence::encode_command({.keeps = 1})); !begun) {
    return begun.error();
  }
  Result<KeepPlan> plan = look();
  if (!plan) return plan;
  const auto is_agreed = [&agreed](const OtherSide& other) {
    return std::ranges::any_of(agreed.others, [&other](const OtherSide& each) {
      return each.known.id == other.known.id && each.known.seen->keeps == other.known.seen->keeps;
    });
  };
  if (!std::ranges::all_of(plan->others, is_agreed)) {
    return Error{"since the preview, this cluster has met a further one, or `keep` has run there"};
  }
  std::vector<fence::Acceptance> accepted;
  for (OtherSide& other : plan->others) {
    read_other(*plan, other, true);
    // A member with data of an older release may have shown a mark above its last change.
    const fence::Mark seen = *other.known.seen;
    accepted.push_back({other.known.id, other.numbers ? latest(other.numbers->mark, seen) : seen});
  }
  if (Status planned = plan_moves(*plan); !planned) return planned.error();
  Status committed;
  for (const std::string& command : recovery_commands(plan->moves, plan->report.stop(), accepted)) {
    if (committed = access_.commit(cluster_, command); !committed) break;
  }
  // The last entry ends the fence, so its repetition is refused.
  const Result<KeepPlan> after = look();
  if (after && after->others.empty()) return plan;
  if (!committed) return committed.error();
  if (!after) return after.error();
  return Error{"the cluster at " + escaped(after->others.front().known.address) +
               " has changed again, so this one is still fenced"};
}

}  // namespace ticketd::replica
