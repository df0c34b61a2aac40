// Checks the requests and answers of the counter's clients against the log.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "services/answer.h"

namespace ticketd::sim {

/// Holds a model of the counter, which is the sum of all committed amounts. Each addition has a
/// different amount, which identifies it in the log. Every function throws a Violation if a check
/// fails.
class CounterAudit {
 public:
  /// Call this before a member receives the addition.
  void sent(std::uint64_t amount) { additions_.emplace(amount, Addition()); }
  /// Call this for each addition in a committed entry.
  void committed(std::uint64_t amount);
  void addition_answered(std::uint64_t amount, const services::Answer<std::uint64_t>& answer);
  /// `earliest` is the value of count() when the read was sent.
  void read_answered(std::uint64_t earliest, std::uint64_t seen) const;

  /// Returns the count after all committed additions.
  std::uint64_t count() const { return *counts_.rbegin(); }

 private:
  struct Addition {
    bool is_refused = false;
    /// The count after this addition. Unset until it is committed.
    std::optional<std::uint64_t> count{};
  };

  /// The key is the amount.
  std::map<std::uint64_t, Addition> additions_;
  /// Every value that the counter has had.
  std::set<std::uint64_t> counts_{0};
};

}  // namespace ticketd::sim
