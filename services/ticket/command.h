// Log entry format of the ticket service: a type byte, a version byte, then fields.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "services/ticket/change.h"
#include "services/ticket/values.h"

namespace ticketd::ticket {

/// The first byte of the ticket service's entries.
inline constexpr std::uint8_t kCommandType = 1;
/// Maximum number of requests in one entry. A leader splits longer queues.
inline constexpr std::size_t kMaxRequestsPerBatch = 65'536;

/// One or more requests of the same kind for one sequence. The effect is the same as if each
/// request were applied separately.
struct Operation {
  Kind kind = Kind::kTake;
  std::string sequence;
  /// One value for each request. Its meaning depends on `kind`:
  ///   kTake            number of tickets, 1 to kMaxCount
  ///   kIncrement       the same
  ///   kAdvance         the new last number; exactly one value
  ///   kCreate, kExceed, kInitialize: the same
  ///   kRemove, kRead   0; exactly one value
  ///   kRaiseBeginning  the new first number; exactly one value, and `sequence` is empty
  Values values;
  /// The idempotency key, or empty. Allowed only for kTake and kAdvance, and only if there is
  /// exactly one value.
  std::string key;
  /// Empty, or the Request::highest for each value. Allowed only for kTake.
  std::vector<std::uint64_t> highest{};
  /// See Request::user. Must be 0 without a key, and unless Batch::keys_have_users.
  std::uint64_t user = 0;

  bool operator==(const Operation&) const = default;
};

/// Limits for remembered idempotency keys, from the leader's options. They are in the log because
/// every member must forget the same keys at the same entry.
struct KeyLimits {
  /// Minimum time for which a key is remembered, in microseconds of replicated time.
  std::uint64_t age_us = 0;
  /// Maximum number of keys to remember.
  std::uint64_t keys = 0;

  bool operator==(const KeyLimits&) const = default;
};

/// The content of one log entry. `stamp_us` is the replicated time that the leader wrote. There is
/// at least one operation, and there may be several for the same sequence.
struct Batch {
  std::uint64_t stamp_us = 0;
  /// Ignored, and not encoded, unless an operation has an idempotency key.
  KeyLimits limits;
  std::vector<Operation> operations;
  /// The leader's clock in seconds since 1970, so that a member that catches up does not report old
  /// refusals. Not encoded unless has_highest().
  std::uint64_t wall_clock_s = 0;
  /// False before log format 11, and if no operation has a key.
  bool keys_have_users = false;

  /// Returns the number of requests in all operations. Applying the batch yields one outcome per
  /// request.
  std::size_t requests() const;
  bool has_highest() const;
  bool operator==(const Batch&) const = default;
};

/// Encodes a batch, which must be within all limits above. Otherwise other members could not decode
/// it. Layout, with varints and strings as in base/bytes.h:
///
///   u8 type (1), u8 version (4 if has_highest(), otherwise 3), varint stamp_us
///   in version 4: varint wall_clock_s
///   u8 has_limits: 0 if no operation has a key, otherwise 1, or 2 if keys_have_users
///   if has_limits: varint age_us, varint keys
///   varint number of operations, then for each operation:
///     u8 kind, plus 128 if it has a key, plus 64 if it has `highest`, plus 32 if it has a user
///     string sequence
///     kTake, kIncrement: varint number of values, then each value as a varint
///     other kinds, except kRemove: varint value
///     a varint for each element of `highest`
///     string key, if it has one
///     u64 user, if it has one
std::string encode(const Batch& batch);
/// Decodes a batch. Fails for bytes that encode() cannot have written, and for an unknown type or
/// version, because the node must not skip an entry that it does not understand.
Result<Batch> decode_batch(std::string_view bytes);

}  // namespace ticketd::ticket
