// Counts the requests of one protocol, by operation, outcome and duration.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "base/metrics/histogram.h"

namespace ticketd::metrics {

using Clock = std::chrono::steady_clock;

enum class Operation : std::uint8_t {
  /// Not counted, because the request concerns no sequence, lock or ZooKeeper node.
  kNone,
  kTake,
  kRead,
  kList,
  kAdvance,
  kDelete,
  /// A write to the ZooKeeper tree.
  kWrite,
  /// Takes, renews or releases a lock, or runs a script.
  kLock,
  kLockRead,
  /// A request that may wait for a lock or for a new holder.
  kLockWait,
};
inline constexpr std::size_t kOperations = 10;

/// Returns false if the duration of an operation says nothing about the node's speed.
inline bool is_timed(Operation operation) {
  return operation != Operation::kNone && operation != Operation::kLockWait;
}

enum class Outcome : std::uint8_t {
  kDone,
  /// Answered with the result of an earlier request that had the same idempotency key.
  kReplayed,
  /// Refused. Repeating the request does not help.
  kRefused,
  /// Not carried out. Repeating the request may help.
  kNotDone,
  /// The request may have been carried out.
  kUnknown,
  /// The client was redirected to the leader.
  kRedirected,
};
inline constexpr std::size_t kOutcomes = 6;

/// Returns the name to use as a label value in metrics.
std::string_view name_of(Operation operation);
std::string_view name_of(Outcome outcome);

/// A pending request.
struct Request {
  Operation operation = Operation::kNone;
  Outcome outcome = Outcome::kDone;
  Clock::time_point came{};
};

class Requests {
 public:
  /// The metrics include each of `operations`, even if its count is 0.
  explicit Requests(std::vector<Operation> operations) : operations_(std::move(operations)) {}

  void answered(const Request& request, Clock::time_point now, std::uint64_t times = 1) {
    if (request.operation == Operation::kNone) return;
    const auto operation = static_cast<std::size_t>(request.operation);
    counts_[operation][static_cast<std::size_t>(request.outcome)] += times;
    if (request.outcome != Outcome::kRedirected) {
      durations_[operation].add(now - request.came, times);
    }
  }

  const std::vector<Operation>& operations() const { return operations_; }
  std::uint64_t count(Operation operation, Outcome outcome) const {
    return counts_[static_cast<std::size_t>(operation)][static_cast<std::size_t>(outcome)];
  }
  /// Returns the response times of an operation. Redirected requests are not included.
  const Histogram& durations(Operation operation) const {
    return durations_[static_cast<std::size_t>(operation)];
  }
  std::uint64_t redirects() const;

 private:
  std::vector<Operation> operations_;
  std::array<std::array<std::uint64_t, kOutcomes>, kOperations> counts_{};
  std::vector<Histogram> durations_ = std::vector(kOperations, Histogram(kRequestBuckets));
};

}  // namespace ticketd::metrics
