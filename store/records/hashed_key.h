// A key with its hash, so that one lookup in several tables and filters hashes it only once.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/hash.h"

namespace ticketd::store {

class HashedKey {
 public:
  explicit HashedKey(std::string_view key) : text(key) {}
  bool operator==(std::string_view other) const { return text == other; }
  /// Not stored on the disk. Ascending keys never need it.
  std::uint64_t hash() const {
    if (hash_ == 0) hash_ = quick_hash(text);
    return hash_;
  }

  const std::string_view text;

 private:
  mutable std::uint64_t hash_ = 0;
};

}  // namespace ticketd::store
