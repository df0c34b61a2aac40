// Timeouts.
#include <algorithm>

#include "raft/state.h"

namespace ticketd::raft {

Time Node::State::next_deadline() const {
  if (!leading) {
    return election_due;
  }
  Time next = std::min(leading->heartbeat_due, majority_heard_at() + timeout_max());
  next = std::min(next, leading->disk_lag.deadline(options).value_or(next));
  next = std::min(next, leading->reads.due().value_or(next));
  if (leading->transfer) {
    next = std::min(next, leading->transfer->gives_up_at);
  }
  for (const Progress& follower : leading->followers) {
    if (follower.snapshot.due) {
      next = std::min(next, *follower.snapshot.due);
    }
  }
  return next;
}

void Node::State::tick() {
  if (leading) {
    tick_leader();
  } else if (now >= election_due) {
    election_timed_out();
  }
}

void Node::State::tick_leader() {
  using Why = decision::SteppedDown::Why;
  // If a leader cannot commit entries, it steps down, so that another node can take over.
  if (elapsed(majority_heard_at()) >= timeout_max()) {  // CheckQuorum
    record_stepping_down(Why::kNoMajority);
    become_follower(current_term(), std::nullopt);
    return;
  }
  if (disk_hangs || disk_lags()) {
    record_stepping_down(disk_hangs ? Why::kDiskHangs : Why::kDiskLags);
    left_for_disk_in = current_term();
    leave_leadership();
    return;
  }
  if (leading->transfer && now >= leading->transfer->gives_up_at) {
    record_transfer(decision::Transferred::Step::kTimedOut, leading->transfer->target);
    leading->transfer.reset();
  }
  begin_read_round();
  if (now >= leading->heartbeat_due) {
    leading->heartbeat_due = now + options.heartbeat_interval;
    broadcast_heartbeat();
    confirm_read_round();  // after a configuration change, fewer responses may be enough
    push_transfer();       // an earlier TimeoutNow may have been lost
  }
  for (Progress& follower : leading->followers) {
    if (follower.snapshot.due && now >= *follower.snapshot.due) {
      if (records) record(decision::Resent{decision::Resent::What::kSnapshot, follower.id});
      resend_chunk(follower);
    }
  }
}

}  // namespace ticketd::raft
