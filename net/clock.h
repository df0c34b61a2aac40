#pragma once

#include <algorithm>
#include <chrono>

#include "raft/types.h"

namespace ticketd::net {

using Clock = std::chrono::steady_clock;

/// Time that a node gives a caller to complete its handshake on the peer port.
inline constexpr std::chrono::seconds kHandshakeTime{10};

/// The time limits of a handshake: for each of its steps, and for all of them.
struct Patience {
  Clock::duration step;
  Clock::time_point end;

  Clock::time_point next() const { return std::min(Clock::now() + step, end); }
};

inline Clock::duration to_duration(raft::Micros micros) {
  return std::chrono::duration_cast<Clock::duration>(
      std::chrono::microseconds(static_cast<std::chrono::microseconds::rep>(micros)));
}

}  // namespace ticketd::net
