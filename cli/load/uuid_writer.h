// The UUIDs that a benchmark uses as references and idempotency keys.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

#include "base/random.h"

namespace ticketd::load {

/// Writes UUIDs as text (RFC 9562). Each write overwrites kBytes bytes at `out`.
class UuidWriter {
 public:
  static constexpr std::size_t kBytes = 36;

  explicit UuidWriter(std::uint64_t seed) : random_(seed) {}

  /// Writes version 4.
  void write_random(char* out);
  /// Writes version 7. Each UUID is greater than the one before, even if the clock goes back.
  void write_ascending(std::chrono::system_clock::time_point time, char* out);

 private:
  Random random_;
  /// The time in the last UUID of version 7, in units of 1/4096 ms.
  std::uint64_t ticks_ = 0;
  /// Orders the UUIDs with the same time.
  std::uint64_t counter_ = 0;
};

}  // namespace ticketd::load
