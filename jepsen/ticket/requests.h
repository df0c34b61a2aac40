// Turns the operations of a history into requests, grouped by sequence. The checkers work on these
// requests.
#pragma once

#include <cstdint>
#include <vector>

#include "jepsen/history/history.h"
#include "jepsen/history/verdict.h"

namespace ticketd::jepsen {

/// One request with all its attempts: the operations with the same idempotency key, or a single
/// operation without a key. The request took effect at most once, within its interval.
struct Request {
  /// Invocation of the earliest attempt that may have had an effect.
  std::int64_t invoked_ns = 0;
  /// Time of the earliest answer, or kNever.
  std::int64_t returned_ns = kNever;
  /// A take got the numbers from `begin` to `end` - 1. For a read that returned n, both fields are
  /// n + 1. Both fields are 0 if the outcome is unknown.
  std::uint64_t begin = 0, end = 0;
  /// Number of tickets requested. 0 for a read.
  std::uint32_t count = 1;
  /// Index in History::operations of the attempt that was answered, or of the first attempt if none
  /// was answered.
  std::uint32_t operation = 0;

  bool unknown() const { return returned_ns == kNever; }
  bool read() const { return count == 0; }
};

/// The requests of one sequence, in the order of their first attempts.
struct SequenceRequests {
  /// Id in History::sequences.
  std::uint32_t sequence = 0;
  /// First number of the sequence.
  std::uint64_t start = 0;
  std::vector<Request> requests;
};

/// Omits operations that had no effect: attempts that certainly failed, and reads without an
/// answer. Adds a finding if a key was used for two different requests, if a key got two different
/// answers, or if an answer has the wrong size.
std::vector<SequenceRequests> requests_by_sequence(const History& history,
                                                   std::vector<Finding>& findings);

}  // namespace ticketd::jepsen
