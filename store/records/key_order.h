// Compares keys in the loops that sort and merge them.
#pragma once

#include <endian.h>

#include <cstdint>
#include <cstring>
#include <string_view>

namespace ticketd::store {

/// Like std::string_view::compare(). Most keys differ in their first eight bytes, and need no call.
inline int compare_keys(std::string_view left, std::string_view right) {
  std::uint64_t left_start = 0;
  std::uint64_t right_start = 0;
  if (left.size() >= sizeof left_start && right.size() >= sizeof right_start) {
    std::memcpy(&left_start, left.data(), sizeof left_start);
    std::memcpy(&right_start, right.data(), sizeof right_start);
  }
  if (left_start == right_start) return left.compare(right);
  return be64toh(left_start) < be64toh(right_start) ? -1 : 1;
}

inline constexpr auto kKeyLess = [](std::string_view left, std::string_view right) {
  return compare_keys(left, right) < 0;
};

}  // namespace ticketd::store
