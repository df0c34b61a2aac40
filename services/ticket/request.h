// Requests that change sequences, and their answers.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "services/answer.h"
#include "services/ticket/change.h"
#include "services/ticket/query.h"

namespace ticketd::ticket {

using services::Reason;
using services::Refusal;
using services::Unknown;

/// Upper limit for Request::times.
inline constexpr std::uint32_t kMaxTimes = 1'024;
/// Maximum number of requests in an atomic batch. The limit applies to the sum of Request::times.
inline constexpr std::uint32_t kMaxGroup = 4'096;

struct Request {
  /// Must not be kRaiseBeginning, which only a recovery uses. Only an import uses kCreate.
  Kind kind = Kind::kTake;
  /// Name of the sequence. Empty means the unnamed sequence, which starts at 1 and cannot be
  /// removed.
  std::string sequence{};
  /// Has the same meaning as in Operation::values.
  std::uint64_t value = 1;
  /// Idempotency key (see is_key()), or empty. Allowed only with kTake and kAdvance.
  std::string key{};
  /// Number of identical pipelined requests that this object represents. They are queued and
  /// answered together. 1 to kMaxTimes. More than 1 only if it takes numbers without a key.
  std::uint32_t times = 1;
  /// A number that the caller holds. The take is refused unless its first number is larger.
  /// Allowed only with kTake.
  std::optional<std::uint64_t> highest{};
  /// The owner of `key`, as a user_number(). 0 without a key or a user.
  std::uint64_t user = 0;

  bool operator==(const Request&) const = default;
};

/// Returns true if `run` can also stand for `next`, by adding their `times`.
inline bool continues_run(const Request& run, const Request& next) {
  return takes_numbers(run.kind) && run.kind == next.kind && run.key.empty() && next.key.empty() &&
         run.value == next.value && run.times + next.times <= kMaxTimes &&
         run.highest == next.highest && run.sequence == next.sequence;
}

struct Done {
  /// The meaning of `first` and `count` depends on the kind of request:
  ///   kTake, kIncrement  the client gets the numbers from first to first + count - 1
  ///   kAdvance, kExceed  `first` is the new last number, `count` is 0
  ///   kInitialize        `first` is the last number, `count` is 1 (0 if the sequence existed)
  ///   kRemove, kRead     `first` was the last number, `count` is 1 (0 if there was no sequence)
  std::uint64_t first = 0;
  std::uint64_t count = 0;
  /// True if this is the result of an earlier request with the same idempotency key.
  bool replayed = false;
  /// Number of identical requests (Request::times) that succeeded. At least 1. Each one got the
  /// next `count` numbers, starting at `first`. The remaining requests failed because the sequence
  /// would pass 2^64 - 1.
  std::uint32_t times = 1;
};

/// The error message for Reason::kOverflow.
inline constexpr std::string_view kUsedUp =
    "the sequence would exceed 18446744073709551615; no numbers were taken";

using Answer = services::Answer<Done>;
/// The answer to an atomic batch:
///   vector   the batch was applied; holds Done or Refusal for each request, in order
///   Refusal  no request was carried out
///   Unknown  either the whole batch is applied or none of it
using GroupAnswer = services::Answer<std::vector<Answer>>;
/// The answer to a read. If it is Refusal, the client may retry.
using QueryAnswer = std::variant<QueryResult, Refusal>;

}  // namespace ticketd::ticket
