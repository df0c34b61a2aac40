// Interned strings.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace ticketd::jepsen {

/// Assigns the ids 0, 1, 2, ... to distinct strings. This saves memory in a history of millions of
/// operations, because most of their strings occur many times.
class Names {
 public:
  Names();

  /// Returns the id of the string, and assigns one if it is new. Requires fewer than 2^32 - 1
  /// strings.
  std::uint32_t intern(std::string_view text);

  /// Valid until the next intern(). Requires id < size().
  std::string_view text(std::uint32_t id) const;

  std::uint32_t size() const { return static_cast<std::uint32_t>(ends_.size() - 1); }

 private:
  /// A hash table slot, which is empty if `id_plus_one` is 0. Storing the hash avoids most string
  /// comparisons, each of which would be a cache miss.
  struct Slot {
    std::uint32_t hash = 0;
    std::uint32_t id_plus_one = 0;
  };

  void grow();

  std::string texts_;  // all strings, one after the other
  std::vector<std::uint64_t> ends_;
  std::vector<Slot> slots_;  // the size is a power of two; at most half of the slots are used
};

}  // namespace ticketd::jepsen
