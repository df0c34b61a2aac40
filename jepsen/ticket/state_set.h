// The set of states that a search has visited.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

namespace ticketd::jepsen {

/// A set of short lists of integers. Compares whole lists instead of only their hashes, so that no
/// state is mistaken for another.
class StateSet {
 public:
  StateSet() : slots_(64) {}

  /// Returns false if the state is already in the set.
  bool insert(std::span<const std::uint64_t> state);

  std::size_t bytes() const { return words_.size() * 8 + slots_.size() * sizeof(std::uint64_t); }

 private:
  void grow();
  std::size_t place(std::span<const std::uint64_t> state) const;
  std::span<const std::uint64_t> at(std::uint64_t offset) const;

  /// The lists, each preceded by its length.
  std::vector<std::uint64_t> words_;
  /// Offsets in words_, plus one. The number of slots is a power of two, and at most half are used.
  std::vector<std::uint64_t> slots_;
  std::size_t size_ = 0;
};

}  // namespace ticketd::jepsen
