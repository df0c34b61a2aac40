// Compares keys in the loops that sort and merge them. Batches spend much of their time there,
// so these functions compare whole words instead of calling memcmp().
#pragma once

#include <endian.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string_view>

namespace ticketd {

/// Returns eight bytes as a number that sorts like them.
inline std::uint64_t ordered_word(const char* bytes) {
  std::uint64_t word = 0;
  std::memcpy(&word, bytes, sizeof word);
  return be64toh(word);
}

/// Like ordered_word(), for texts of equal size with four to eight bytes. The halves may overlap.
inline std::uint64_t ordered_ends(const char* bytes, std::size_t size) {
  std::uint32_t first = 0, last = 0;
  std::memcpy(&first, bytes, sizeof first);
  std::memcpy(&last, bytes + size - sizeof last, sizeof last);
  return std::uint64_t{be32toh(first)} << 32 | be32toh(last);
}

/// Like std::string_view::compare(), whose call takes longer than comparing short keys.
[[gnu::always_inline]] inline int compare_keys(std::string_view left, std::string_view right) {
  const std::size_t common = std::min(left.size(), right.size());
  std::uint64_t one = 0, other = 0;
  if (common > 8) {
    for (std::size_t at = 0; at < common - 8; at += 8) {
      one = ordered_word(&left[at]), other = ordered_word(&right[at]);
      if (one != other) return one < other ? -1 : 1;
    }
    one = ordered_word(&left[common - 8]), other = ordered_word(&right[common - 8]);
  } else if (common >= 4) {
    one = ordered_ends(left.data(), common), other = ordered_ends(right.data(), common);
  } else {
    for (std::size_t at = 0; at < common && one == other; ++at) {
      one = static_cast<unsigned char>(left[at]), other = static_cast<unsigned char>(right[at]);
    }
  }
  if (one != other) return one < other ? -1 : 1;
  return left.size() < right.size() ? -1 : static_cast<int>(left.size() > right.size());
}

/// Returns a number that never sorts two keys the wrong way round. It comes from their first bytes.
inline std::uint64_t rank_of(std::string_view key) {
  if (key.size() >= sizeof(std::uint64_t)) return ordered_word(key.data());
  std::array<char, sizeof(std::uint64_t)> padded{};
  key.copy(padded.data(), key.size());
  return ordered_word(padded.data());
}

/// Like std::string_view::starts_with(), without a call for the prefix of a whole kind.
inline bool has_prefix(std::string_view key, std::string_view prefix) {
  return prefix.size() == 1 ? key.starts_with(prefix.front()) : key.starts_with(prefix);
}

inline constexpr auto kKeyLess = [](std::string_view left, std::string_view right) {
  return compare_keys(left, right) < 0;
};

}  // namespace ticketd
