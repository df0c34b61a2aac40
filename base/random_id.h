// Ids and seeds that differ between runs. base/random.h has repeatable numbers.
#pragma once

#include <cstdint>
#include <random>

namespace ticketd {

/// Returns a random id, which is never 0.
inline std::uint64_t random_id() {
  std::random_device device;
  std::uniform_int_distribution<std::uint64_t> any(1);
  return any(device);
}

}  // namespace ticketd
