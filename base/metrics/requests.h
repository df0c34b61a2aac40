// Counts the requests of one protocol, by operation, outcome and duration.
#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

#include "base/metrics/histogram.h"

namespace ticketd::metrics {

using Clock = std::chrono::steady_clock;

/// A kind of request, and a value of the label `operation`. A service may define its own constants.
/// Operations are compared by address, and null stands for a request that is not counted.
struct Operation {
  enum class Type : std::uint8_t {
    kRead,
    kChange,
    /// May wait for an event, so its duration says nothing about the node's speed.
    kWait,
  };
  std::string_view name;
  Type type = Type::kRead;
  /// True if it counts for the response times and failures in the status.
  bool is_in_status = false;
};
inline constexpr Operation kTake{"take", Operation::Type::kChange, true};
inline constexpr Operation kTimestamp{"timestamp", Operation::Type::kRead, true};
inline constexpr Operation kRead{"read"};
inline constexpr Operation kList{"list"};
inline constexpr Operation kAdvance{"advance", Operation::Type::kChange};
inline constexpr Operation kDelete{"delete", Operation::Type::kChange};
/// A write to the ZooKeeper tree.
inline constexpr Operation kWrite{"write", Operation::Type::kChange, true};

inline bool is_timed(const Operation* operation) {
  return operation != nullptr && operation->type != Operation::Type::kWait;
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
std::string_view name_of(Outcome outcome);

/// A pending request.
struct Request {
  const Operation* operation = nullptr;
  Outcome outcome = Outcome::kDone;
  Clock::time_point came{};
};

class Requests {
 public:
  /// The statistics of one operation.
  struct Row {
    std::uint64_t count(Outcome outcome) const { return counts[static_cast<std::size_t>(outcome)]; }

    const Operation* operation = nullptr;
    std::array<std::uint64_t, kOutcomes> counts{};
    /// Response times. Redirected requests are not included.
    Histogram durations{kRequestBuckets};
  };

  void answered(const Request& request, Clock::time_point now, std::uint64_t times = 1) {
    if (request.operation == nullptr) return;
    Row& row = of(request.operation);
    row.counts[static_cast<std::size_t>(request.outcome)] += times;
    if (request.outcome != Outcome::kRedirected) row.durations.add(now - request.came, times);
  }
  /// Returns the operation's row, after adding it if necessary. Call this at the start for each
  /// operation, so that the metrics include it even while its count is 0.
  Row& of(const Operation* operation) {
    const auto row = std::ranges::find(rows_, operation, &Row::operation);
    return row != rows_.end() ? *row : rows_.emplace_back(Row{operation});
  }

  /// `name` must be a constant.
  void refused(std::string_view name, std::uint64_t times = 1) { refusals_[name] += times; }
  std::uint64_t refusals(std::string_view name) const {
    return refusals_.contains(name) ? refusals_.at(name) : 0;
  }

  const std::vector<Row>& rows() const { return rows_; }
  std::uint64_t redirects() const;

 private:
  std::vector<Row> rows_;
  std::map<std::string_view, std::uint64_t> refusals_;
};

}  // namespace ticketd::metrics
