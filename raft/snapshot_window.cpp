#include "raft/snapshot_window.h"

#include <algorithm>

#include "base/check.h"

namespace ticketd::raft {

void SnapshotWindow::sent(std::uint64_t held, std::uint64_t end, Time now) {
  ENSURE_LT(held, end);
  sent_.push_back({held, end, now});
}

void SnapshotWindow::sends_again(Time now) {
  sent_.clear();
  measures_from_ = now + shortest_.value_or(0);
}

void SnapshotWindow::answered(std::uint64_t held, Micros max_delay, Time now) {
  std::optional<Sent> newest;
  while (!sent_.empty() && sent_.front().end <= held) {
    newest = sent_.front();
    sent_.pop_front();
  }
  if (!newest || now < measures_from_) {
    return;
  }
  const Micros took = std::max<Micros>(now - newest->at, 1);
  shortest_ = std::min(shortest_.value_or(took), took);
  const Micros allowed = *shortest_ + max_delay;
  const std::uint64_t carried = newest->end - newest->held;
  if (took > allowed) {
    bytes_ = carried * allowed / took;
  } else if (newest->at >= grown_at_ && 2 * carried >= bytes_) {
    // Grow the window at most once per round trip, and only if at least half of it was used.
    bytes_ = std::max(bytes_, carried) * allowed / took;
    grown_at_ = now;
  }
}

}  // namespace ticketd::raft
