#include "services/batch_delay.h"

#include <algorithm>

namespace ticketd::services {

void BatchDelay::arrived(raft::Time now, std::size_t requests) {
  missing_ -= std::min(missing_, requests);
  last_arrival_ = now;
}

bool BatchDelay::wait(raft::Time now) {
  if (missing_ == 0) {
    if (waiting_) to_skip_ = 0;
    return false;
  }
  if (!waiting_) {
    if (skipped_ < to_skip_) return false;
    waiting_ = true;
    began_ = now;
    last_arrival_ = std::max(last_arrival_, now);
  }
  if (now < *until()) return true;
  // If requests were still arriving when the wait reached kLimit, the wait was useful. Otherwise
  // back off: more entries will skip the wait.
  to_skip_ = now < last_arrival_ + kTimeout ? 0 : std::min(kSkippedMax, 2 * to_skip_ + 1);
  return false;
}

std::optional<raft::Time> BatchDelay::until() const {
  if (!waiting_) return std::nullopt;
  return std::min(last_arrival_ + kTimeout, began_ + kLimit);
}

void BatchDelay::proposed() {
  skipped_ = waiting_ ? 0 : std::min(skipped_ + 1, kSkippedMax);
  waiting_ = false;
  missing_ = 0;
}

}  // namespace ticketd::services
