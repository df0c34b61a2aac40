// The values of an operation.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <utility>
#include <vector>

namespace ticketd::ticket {

/// A list of numbers that allocates no memory for a single one. Most operations have one value, and
/// those with an idempotency key always do.
class Values {
 public:
  Values() = default;
  Values(std::initializer_list<std::uint64_t> values) {
    for (const std::uint64_t value : values) push_back(value);
  }
  Values(std::vector<std::uint64_t> values) : many_(std::move(values)) {}

  std::size_t size() const { return has_one_ ? 1 : many_.size(); }
  bool empty() const { return begin() == end(); }
  const std::uint64_t* begin() const { return has_one_ ? &one_ : many_.data(); }
  const std::uint64_t* end() const { return begin() + size(); }
  std::uint64_t front() const { return *begin(); }
  std::uint64_t back() const { return *(end() - 1); }

  /// Appends `value` as often as `times` says.
  void push_back(std::uint64_t value, std::size_t times = 1) {
    if (times == 1 && !many_.empty()) return many_.push_back(value);
    if (times == 1 && !has_one_) {
      one_ = value;
      has_one_ = true;
      return;
    }
    if (std::exchange(has_one_, false)) many_.push_back(one_);
    for (; times > 0; --times) many_.push_back(value);
  }

  bool operator==(const Values& other) const { return std::ranges::equal(*this, other); }

 private:
  /// Empty if has_one_ is set.
  std::vector<std::uint64_t> many_;
  std::uint64_t one_ = 0;
  bool has_one_ = false;
};

}  // namespace ticketd::ticket
