// Compares keys in the loops that sort and merge them.
#pragma once

#include <endian.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string_view>

namespace ticketd::store {

/// Returns eight bytes as a number that sorts like them.
inline std::uint64_t ordered_word(const char* bytes) {
  std::uint64_t word = 0;
  std::memcpy(&word, bytes, sizeof word);
  return be64toh(word);
}

/// Like std::string_view::compare(), whose call takes longer than comparing short keys.
[[gnu::always_inline]] inline int compare_keys(std::string_view left, std::string_view right) {
  const std::size_t common = std::min(left.size(), right.size());
  std::size_t at = 0;
  for (; at + sizeof(std::uint64_t) <= common; at += sizeof(std::uint64_t)) {
    const std::uint64_t one = ordered_word(&left[at]), other = ordered_word(&right[at]);
    if (one != other) return one < other ? -1 : 1;
  }
  for (; at < common; ++at) {
    const int order = static_cast<unsigned char>(left[at]) - static_cast<unsigned char>(right[at]);
    if (order != 0) return order;
  }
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

}  // namespace ticketd::store
