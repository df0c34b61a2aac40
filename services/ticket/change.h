// The kinds of changes to a sequence, and their limits.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/result.h"

namespace ticketd::ticket {

/// Maximum number of tickets in one request.
inline constexpr std::uint64_t kMaxCount = 1'000'000;
/// Maximum length of a name. The empty name stands for the unnamed sequence of `POST /`.
inline constexpr std::size_t kMaxNameBytes = 255;
/// Maximum length of an idempotency key, which consists of visible ASCII characters.
inline constexpr std::size_t kMaxKeyBytes = 64;

enum class Kind : std::uint8_t {
  /// Takes the next numbers.
  kTake = 1,
  /// Moves a sequence forward to a given last number.
  kAdvance = 2,
  /// Deletes a named sequence. If it is used again, it starts over and repeats its numbers.
  kRemove = 3,
  /// Raises the number at which new named sequences start. Written only by a recovery.
  kRaiseBeginning = 4,
  /// Like kAdvance, but creates a missing sequence even below the number at which new sequences
  /// start. An administrator has declared that no lost sequence had this name.
  kCreate = 5,

  // The following kinds serve Redis counters. They need a named sequence.

  /// Like kTake, but a new sequence starts at 1 instead of 0.
  kIncrement = 6,
  /// Like kAdvance, but is refused if the sequence is at the given number already.
  kExceed = 7,
  /// Creates a sequence with a given last number, unless it exists. If a recovery may have lost a
  /// higher number, creates the sequence with that number, and answers as if it had existed.
  kInitialize = 8,
  /// Reads the last number between other changes of the same entry.
  kRead = 9,
};

constexpr bool takes_numbers(Kind kind) { return kind == Kind::kTake || kind == Kind::kIncrement; }
constexpr bool is_for_counters(Kind kind) { return kind >= Kind::kIncrement; }

/// Fails unless the name consists of 1 to kMaxNameBytes bytes of valid UTF-8. The error is a
/// message for the client.
Status check_name(std::string_view name);
/// Returns true if the text consists of 1 to kMaxKeyBytes visible ASCII characters.
bool is_key(std::string_view text);
/// Returns the number that stands for a user of the access file in idempotency keys: a hash of the
/// name, or 0 for the empty name. It is stored, so it must never change.
std::uint64_t user_number(std::string_view name);

}  // namespace ticketd::ticket
