// The keys that are counters instead of locks (--redis-counters).
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/hash.h"
#include "net/access/patterns.h"

namespace ticketd::redis {

class CounterKeys {
 public:
  CounterKeys() = default;
  /// Each entry is a name, or a prefix followed by '*'. `allow_delete` is --allow-delete.
  CounterKeys(const std::vector<std::string>& entries, bool allow_delete)
      : allow_delete_(allow_delete) {
    for (const std::string& entry : std::set(entries.begin(), entries.end())) {
      entry.ends_with('*') ? patterns_.add_prefix(entry.substr(0, entry.size() - 1))
                           : patterns_.add_name(entry);
      hash_ = hash64(entry, hash_);
    }
  }

  bool empty() const { return patterns_.empty(); }
  bool allow_delete() const { return allow_delete_; }
  bool contain(std::string_view key) const { return patterns_.cover({key}); }
  /// Returns a fingerprint that does not depend on the order of the entries, or 0 if there are
  /// none.
  std::uint64_t hash() const { return hash_; }

 private:
  access::Patterns patterns_;
  bool allow_delete_ = false;
  std::uint64_t hash_ = 0;
};

}  // namespace ticketd::redis
