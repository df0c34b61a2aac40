// Defines Scenario::print() for the source files that write to the transcript.
#pragma once

#include <sstream>

#include "tests/sim/script/scenario.h"

namespace ticketd::sim {

template <class... Parts>
void Scenario::print(const Parts&... parts) {
  if (silent_) return;
  std::ostringstream out;
  (out << ... << parts);
  transcript_ += std::move(out).str() + '\n';
}

}  // namespace ticketd::sim
