// A Bloom filter for keys.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace ticketd::store {

/// A set of key hashes that never misses a member. It also reports other hashes, but fewer than 1 %
/// even when it is full. Takes 12 bits for each key of its capacity. All bits of a key are in one
/// cache line.
class KeyFilter {
 public:
  /// A large filter is not in the processor's cache, so loops prefetch this many hashes ahead.
  /// Otherwise each random reference of a batch would wait for memory.
  static constexpr std::size_t kLookahead = 16;

  explicit KeyFilter(std::size_t capacity) : blocks_(capacity * kBitsPerKey / kBlockBits + 1) {}

  std::size_t capacity() const { return blocks_.size() * kBlockBits / kBitsPerKey; }
  void add(std::uint64_t hash) {
    Block& block = blocks_[block_of(hash)];
#pragma GCC unroll 8
    for (std::size_t i = 0; i < kWords; ++i) block.words[i] |= bit_of(hash, i);
  }
  void add_all(const std::vector<std::uint64_t>& hashes) {
    for (std::size_t i = 0; i < hashes.size(); ++i) {
      if (i + kLookahead < hashes.size()) __builtin_prefetch(address_of(hashes[i + kLookahead]));
      add(hashes[i]);
    }
  }
  const void* address_of(std::uint64_t hash) const { return &blocks_[block_of(hash)]; }
  bool may_contain(std::uint64_t hash) const {
    const Block& block = blocks_[block_of(hash)];
    std::uint64_t missing = 0;
#pragma GCC unroll 8
    for (std::size_t i = 0; i < kWords; ++i) {
      if (i == kWords / 2 && missing != 0) break;  // nearly all absent keys end here
      missing |= ~block.words[i] & bit_of(hash, i);
    }
    return missing == 0;
  }

 private:
  static constexpr std::size_t kBitsPerKey = 12;
  static constexpr std::size_t kWords = 8;
  static constexpr std::size_t kBlockBits = 64 * kWords;

  struct alignas(kBlockBits / 8) Block {
    std::array<std::uint64_t, kWords> words{};
  };

  std::size_t block_of(std::uint64_t hash) const { return (hash >> 32) * blocks_.size() >> 32; }
  /// The multiplication makes the bits independent of the block.
  static std::uint64_t bit_of(std::uint64_t hash, std::size_t word) {
    return std::uint64_t{1} << (hash * 0x9e3779b97f4a7c15 >> (16 + 6 * word) & 63);
  }

  std::vector<Block> blocks_;
};

}  // namespace ticketd::store
