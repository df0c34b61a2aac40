#pragma once

#include <cstdint>
#include <string_view>

namespace ticketd {

/// Returns the XXH64 of `bytes`. Detects damage, but not forgery. Part of the disk and wire
/// formats, so it must never change.
std::uint64_t hash64(std::string_view bytes, std::uint64_t seed = 0);

/// Faster for short input. Use it only for tables in memory, because it may change.
std::uint64_t quick_hash(std::string_view bytes);

}  // namespace ticketd
