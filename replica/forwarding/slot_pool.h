// Numbered storage for the state of pending requests.
#pragma once

#include <cstddef>
#include <vector>

#include "base/check.h"

namespace ticketd::replica {

/// Holds values that are released in any order. A callback can capture the number of a slot instead
/// of the value, which keeps it small enough for std::function to store without an allocation.
template <class Value>
class SlotPool {
 public:
  /// Returns the number of a free slot, which may still hold an earlier value. Invalidates
  /// references to the other values.
  std::size_t acquire() {
    if (free_.empty()) {
      values_.emplace_back();
      return values_.size() - 1;
    }
    const std::size_t slot = free_.back();
    free_.pop_back();
    return slot;
  }
  Value& operator[](std::size_t slot) { return values_[slot]; }
  /// Frees the slot. Releasing the last slot of a large burst also frees the memory.
  void release(std::size_t slot) {
    ENSURE_LT(slot, values_.size());
    ENSURE_LT(free_.size(), values_.size());
    free_.push_back(slot);
    if (free_.size() > kKept && free_.size() == values_.size()) *this = SlotPool();
  }
  bool holds_nothing() const { return free_.size() == values_.size(); }

 private:
  static constexpr std::size_t kKept = 4'096;

  std::vector<Value> values_;
  std::vector<std::size_t> free_;
};

}  // namespace ticketd::replica
