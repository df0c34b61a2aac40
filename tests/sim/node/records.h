// Tables of byte strings.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <unordered_map>

#include "base/hash.h"

namespace ticketd::sim {

struct KeyHash {
  using is_transparent = void;
  std::size_t operator()(std::string_view key) const { return hash64(key); }
};
template <class Value>
using KeyMap = std::unordered_map<std::string, Value, KeyHash, std::equal_to<>>;

/// The records on a simulated disk, in key order.
using RecordStore = std::map<std::string, std::string, std::less<>>;

}  // namespace ticketd::sim
