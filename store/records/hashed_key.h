// A key with its hash, so that one lookup in several tables and filters hashes it only once.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/hash.h"

namespace ticketd::store {

struct HashedKey {
  explicit HashedKey(std::string_view key) : text(key), hash(quick_hash(key)) {}
  bool operator==(std::string_view other) const { return text == other; }

  std::string_view text;
  /// Not stored on the disk.
  std::uint64_t hash;
};

/// Lets the processor load the memory to which a hash has led, without waiting for it.
inline void load_early(const void* address) {
  __builtin_prefetch(address);
  asm volatile("");  // otherwise GCC finds that the caller has no effect, and drops its calls
}

}  // namespace ticketd::store
