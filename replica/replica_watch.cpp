// The functions of Replica that watch the cluster. In a steady cluster, no request enters them.

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/log/log_event.h"
#include "base/log/logger.h"
#include "replica/replica.h"

namespace ticketd::replica {

void Replica::wake_watchers() {
  is_steady_ = false;
  schedule_turn();
}

// --- Before the services run ---------------------------------------------------------------------

Replica::Allowed Replica::look_for_obstacles() {
  node_.record_decisions(logger::is_debugging());
  if (peers_.fence().advance()) {
    peers_.introduce();
    report_.send();
  }
  if (!node_.ready_to_serve() || upgrades_.leave_unwritten_format() || !clocks().is_settled()) {
    return Allowed::kNothing;
  }
  return peers_.fence().delays_requests() ? Allowed::kReads : Allowed::kEntries;
}

// --- After a turn --------------------------------------------------------------------------------

void Replica::watch() {
  is_steady_ = true;  // unless a call below wakes the watchers again
  if (!context_.has_ended()) follow_changes();
  is_steady_ = is_steady_ && can_watchers_rest();
  watch_at_ = watchers_deadline();
}

void Replica::follow_changes() {
  if (peers_.fence().stop() != stop_) follow_fence();
  const raft::Standing before = std::exchange(standing_, node_.standing());
  if (standing_.configuration != before.configuration ||
      standing_.committed_configuration != before.committed_configuration) {
    peers_.configured();
    callbacks_.configured();
    report_.send();      // a new member needs our clock
    agenda_.wake_all();  // the cluster may have opened
    schedule_turn();
  }
  if (standing_.role != before.role || standing_.term != before.term ||
      standing_.leader != before.leader) {
    follow_leader(before.term);
  }
  leader_calls_.answer_searches();
  if (!context_.has_ended()) waits_.attempt_all();
  membership_.follow();
}

/// Returns false while something waits for a change that no event announces.
bool Replica::can_watchers_rest() const {
  return peers_.fence().is_at_rest() && clocks().stays_settled() && membership_.has_joined() &&
         !upgrades_.has_unwritten_format() && waits_.holds_nothing() &&
         !leader_calls_.is_searching();
}

void Replica::follow_fence() {
  stop_ = peers_.fence().stop();
  tell_services([this](services::Service& service) {
    const std::string why = why_closed_for(service.machine().number());
    if (!why.empty()) service.fenced(why);
  });
}

void Replica::follow_leader(raft::Term term_before) {
  using enum services::Leadership;
  const bool stands = leads() || standing_.role == raft::Role::kCandidate;
  if (stands && standing_.term != term_before) ++counters_.candidacies;
  if (standing_.leader && std::exchange(led_term_, standing_.term) != standing_.term) {
    ++counters_.leaders;
  }
  if (leads()) time_us();  // start the clock now, because the first command may come much later
  health_.leader_changed();
  leader_calls_.leader_changed();
  log_role();
  const auto leadership = leads() ? kHere : standing_.leader ? kElsewhere : kNowhere;
  tell_services([leadership](services::Service& service) { service.leader_changed(leadership); });
  if (leads()) return;
  round_trips_.forget_sent();
  reads_.not_leading();
}

void Replica::log_role() const {
  const std::optional<raft::MemberId>& leader = standing_.leader;
  std::vector<LogEvent::Field> fields{{"term", standing_.term.value}};
  if (leader) fields.push_back({"leader", leader->node.value});
  const std::string_view name = leads()  ? "election_won"
                                : leader ? "leader_elected"
                                         : "leader_missing";
  const LogEvent event(name, std::move(fields));
  logger::info("{} in term {}, leader {}", to_string(standing_.role), standing_.term.value,
               leader ? std::to_string(leader->node.value) : "unknown");
}

// --- On their timer ------------------------------------------------------------------------------

raft::Time Replica::watchers_deadline() const {
  return services::earliest({next_report_, report_.next_deadline(), health_.next_deadline(),
                             leader_calls_.next_deadline(), waits_.next_deadline(),
                             verifier_.next_deadline()})
      .value();
}

void Replica::tick(raft::Time now) {
  health_.expire(now);  // first, so that a node with a hung disk does not campaign
  // A save that may never end must not keep a committed entry from being applied.
  if (health_.disk().hangs() || context_.disk.space().low) applier_.end_save();
  const bool led = leads();
  if (node_.next_deadline() <= now) node_.tick(now);
  if (led && !leads() && node_.left_for_disk() && !health_.disk().hangs()) {
    const LogEvent event("disk_silent");
    logger::warn(
        "a disk write has taken longer than --election-timeout, alone or with the slow ones before "
        "it, and another voter is much faster; giving up leadership");
  }
  leader_calls_.expire(now);
  waits_.expire(now);
  if (next_report_ <= now) report_to_members();
  report_.expire(now);
  verifier_.expire(now);
  wake_watchers();
}

void Replica::report_to_members() {
  health_.measure(next_report_);
  // Keep the beat. A timer that is set after each pause would miss pauses with the same period.
  const raft::Micros interval = peers_.report_interval();
  next_report_ = next_report_ + ((now() - next_report_) / interval + 1) * interval;
  peers_.fence().tick();
  peers_.introduce();
  report_.send();
  verifier_.compare_digests();
  leader_calls_.watch_majority();
  upgrades_.follow();
  peers_.probe_all();
}

// --- For tests -----------------------------------------------------------------------------------

void Replica::check_skipped_work() {
  if (is_turn_scheduled_ || context_.has_ended() || now() >= watch_at_) return;
  ENSURE_MSG(node_.standing() == standing_ && peers_.fence().stop() == stop_,
             "the watchers have missed a change");
  ENSURE_MSG(watchers_deadline() >= watch_at_, "a watcher has an earlier deadline");
  if (is_steady_) {
    ENSURE_MSG(can_watchers_rest() && waits_.holds_nothing() && !leader_calls_.is_searching(),
               "the watchers rest, although something waits for them");
    ENSURE_MSG(!leads() || look_for_obstacles() == allowed_while_steady(),
               "the watchers have missed an obstacle");
  }
  const raft::Index last_index = node_.last_index();
  const bool may_propose = is_steady_ && node_.ready_to_serve() && !health_.disk().is_saving();
  agenda_.check_skipped(may_propose, position().index);
  ENSURE_MSG(node_.last_index() == last_index && !is_turn_scheduled_,
             "a service that was skipped has had work for the log or for the leader");
}

}  // namespace ticketd::replica
