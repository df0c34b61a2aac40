#include "cli/load/uuid_writer.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <string_view>

#include "cli/load/time.h"

namespace ticketd::load {
namespace {

constexpr std::uint64_t kTicksPerMillisecond = 4096, kUuidsPerTick = 1 << 30;

/// The two hexadecimal digits of each byte.
constexpr auto kHexPairs = [] {
  constexpr std::string_view kHexDigits = "0123456789abcdef";
  std::array<std::array<char, 2>, 256> pairs{};
  for (std::size_t i = 0; i < pairs.size(); ++i)
    pairs[i] = {kHexDigits[i / 16], kHexDigits[i % 16]};
  return pairs;
}();

/// Uses the low 60 bits of `front` and the low 62 bits of `back`.
void write_uuid(std::uint64_t version, std::uint64_t front, std::uint64_t back, char* out) {
  static constexpr std::array<std::uint8_t, 16> kPlaces{0,  2,  4,  6,  9,  11, 14, 16,
                                                        19, 21, 24, 26, 28, 30, 32, 34};
  const std::array<std::uint64_t, 2> halves{front >> 12 << 16 | version << 12 | (front & 0xfff),
                                            std::uint64_t{1} << 63 | back << 2 >> 2};
#pragma GCC unroll 16
  for (std::size_t i = 0; i < 16; ++i) {
    const std::uint64_t byte = halves[i / 8] >> (56 - i % 8 * 8);
    std::memcpy(out + kPlaces[i], kHexPairs[byte % 256].data(), 2);
  }
  out[8] = out[13] = out[18] = out[23] = '-';
}

}  // namespace

void UuidWriter::write_random(char* out) {
  const std::uint64_t front = random_.next();
  write_uuid(4, front, random_.next(), out);
}

void UuidWriter::write_ascending(std::chrono::system_clock::time_point time, char* out) {
  const auto nanos = static_cast<Nanos>(time.time_since_epoch() / std::chrono::nanoseconds(1));
  const std::uint64_t ticks = nanos / kMillisecond * kTicksPerMillisecond +
                              nanos % kMillisecond * kTicksPerMillisecond / kMillisecond;
  ++counter_;
  if (ticks > ticks_ || counter_ == kUuidsPerTick) {
    ticks_ = std::max(ticks, ticks_ + 1);
    counter_ = 0;
  }
  write_uuid(7, ticks_, counter_ << 32 | random_.next() >> 32, out);
}

}  // namespace ticketd::load
