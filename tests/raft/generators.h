// Random values for the property tests.
#pragma once

#include <rapidcheck.h>

#include <cstdint>

namespace ticketd::raft {

inline std::uint64_t between(std::uint64_t low, std::uint64_t high) {
  return *rc::gen::inRange<std::uint64_t>(low, high + 1);
}

}  // namespace ticketd::raft
