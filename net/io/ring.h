// A queue for the pending requests of a connection.
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "base/check.h"

namespace ticketd::io {

/// Maximum capacity that a string may keep when its ring element is reused.
inline constexpr std::size_t kTextKept = 128;

/// A queue whose elements have consecutive numbers, called places. It is a ring buffer, so that a
/// busy connection does not allocate memory. Removed elements are not destroyed, and a new element
/// reuses the memory of an old one. The buffer keeps its size until give_back().
template <class Slot>
class Ring {
 public:
  /// Adds an element and returns its place. The new element may still have the contents of a
  /// removed one.
  std::uint64_t push() {
    if (count_ == slots_.size()) {
      grow();
    }
    ++count_;
    return first_ + count_ - 1;
  }
  [[gnu::always_inline]] Slot& at(std::uint64_t place) {
    ENSURE_LT(place - first_, count_);
    return slots_[place & (slots_.size() - 1)];
  }
  Slot& front() { return at(first_); }
  Slot& back() { return at(first_ + count_ - 1); }
  void pop() {
    ENSURE_GT(count_, 0);
    ++first_;
    --count_;
  }
  /// If the queue is empty, frees its memory except for a few elements.
  void give_back() {
    if (count_ == 0 && slots_.size() > kSizeKept) {
      slots_ = std::vector<Slot>();  // assigning `{}` would clear the vector but keep its memory
    }
  }
  /// The place (number) that the next element will get.
  std::uint64_t end() const { return first_ + count_; }
  bool empty() const { return count_ == 0; }
  std::size_t size() const { return count_; }

 private:
  static constexpr std::size_t kFirstSize = 4;
  static constexpr std::size_t kSizeKept = 16;

  void grow() {
    std::vector<Slot> larger(slots_.empty() ? kFirstSize : 2 * slots_.size());
    for (std::uint64_t place = first_; place < first_ + count_; ++place) {
      larger[place & (larger.size() - 1)] = std::move(at(place));
    }
    slots_ = std::move(larger);
  }

  /// The size is a power of two. Element number n is stored in slots_[n % size].
  std::vector<Slot> slots_;
  std::uint64_t first_ = 0;
  std::size_t count_ = 0;
};

}  // namespace ticketd::io
