// Limits the memory of the large requests that are still arriving.
#pragma once

#include <cstddef>
#include <memory>
#include <string_view>
#include <utility>

namespace ticketd::io {

/// The bytes that the connections of one port share. Use only on the event loop's thread.
struct Budget {
  static constexpr std::string_view kUsedUp =
      "this node is receiving too many large requests. Try again, with fewer at a time.";

  std::size_t free_bytes = std::size_t{128} << 20;
};

/// One connection's part of a Budget. The destructor gives it back.
class BudgetShare {
 public:
  explicit BudgetShare(std::shared_ptr<Budget> budget) : budget_(std::move(budget)) {}
  BudgetShare(const BudgetShare&) = delete;
  BudgetShare& operator=(const BudgetShare&) = delete;
  ~BudgetShare() { release(); }

  /// Returns false, and changes nothing, if the budget has too little left.
  [[nodiscard]] bool resize(std::size_t bytes) {
    const std::size_t available = budget_->free_bytes + bytes_;
    if (bytes > available) return false;
    budget_->free_bytes = available - bytes;
    bytes_ = bytes;
    return true;
  }
  void release() { budget_->free_bytes += std::exchange(bytes_, 0); }
  bool empty() const { return bytes_ == 0; }

 private:
  const std::shared_ptr<Budget> budget_;
  std::size_t bytes_ = 0;
};

}  // namespace ticketd::io
