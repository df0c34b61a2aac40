// The records of the ticket service.
//
//   's' name             -> u64 little-endian: the last number issued
//   'k' idempotency key  -> u64 big-endian: the key's ordinal
//   'k' key ' ' user     -> the same for a key of a user, who is a u64
//   'o' ordinal          -> the KeyRecord with that ordinal
//
// Idempotency keys get increasing ordinals, so the first 'o' record belongs to the oldest key.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "services/ticket/change.h"

namespace ticketd::ticket {

/// The first byte of a key, which identifies the type of the record.
inline constexpr char kSequence = 's';
inline constexpr char kIdempotencyKey = 'k';
inline constexpr char kOrdinal = 'o';

inline constexpr std::size_t kMaxRecordKeyBytes = 1 + kMaxNameBytes;
inline constexpr std::size_t kMaxRecordValueBytes = 512;

/// Result of applying one request. The numeric values are stored in KeyRecords and must never
/// change.
struct Outcome {
  enum class Result : std::uint8_t {
    /// The request was carried out. The meaning of `first` and `count` depends on its kind:
    ///   kTake            the client gets the numbers from first to first + count - 1
    ///   kAdvance         `first` is the new last number, `count` is 0
    ///   kCreate          the same
    ///   kRemove          `first` was the last number, `count` is 1; both are 0 if there was no
    ///                    such sequence
    ///   kRaiseBeginning  `first` is the new first number, `count` is 0
    kDone = 1,
    /// The sequence would pass 2^64 - 1; nothing changed. `first` and `count` are 0.
    kOverflow = 2,
    /// The kAdvance was refused, because it would move the sequence backward. `first` is the
    /// sequence's last number. For a sequence without a record, `first` is the highest number that
    /// the sequence may have issued before a recovery.
    kBehind = 3,
    /// The idempotency key was first used with a different kind, sequence or value; nothing
    /// changed.
    kKeyReused = 4,
    /// The limit of idempotency keys is reached, and none is old enough to be forgotten; nothing
    /// changed.
    kKeysFull = 5,
    /// The next number, which is in `first`, is not above the take's highest; nothing changed.
    kSequenceBehind = 6,
  };
  Result result = Result::kDone;
  std::uint64_t first = 0;
  std::uint64_t count = 0;
  /// True if this is the outcome of an earlier request with the same key.
  bool replayed = false;

  bool operator==(const Outcome&) const = default;
};

/// A remembered request with an idempotency key.
struct KeyRecord {
  /// Replicated time at which the key expires.
  std::uint64_t expires_us = 0;
  Kind kind = Kind::kTake;
  std::string sequence;
  std::uint64_t value = 0;
  std::string key;
  /// The outcome of the original request. Its result is kDone, kOverflow or kBehind.
  Outcome outcome;
  /// The owner of the key, or 0 for all clients that are no user. Unset before
  /// log format 11: such a key may be anybody's.
  std::optional<std::uint64_t> user{};

  bool operator==(const KeyRecord&) const = default;
};

std::string sequence_key(std::string_view name);
/// Returns the name of the sequence, or nullopt if the key is not the key of a sequence.
std::optional<std::string_view> sequence_name(std::string_view record_key);
std::string idempotency_key(std::string_view key, std::uint64_t user = 0);
std::string ordinal_key(std::uint64_t ordinal);

std::string encode_last(std::uint64_t last);
std::string encode_ordinal(std::uint64_t ordinal);
std::string encode_key_record(const KeyRecord& record);
/// The decoders return nullopt if the bytes are not a valid encoding.
std::optional<std::uint64_t> decode_last(std::string_view value);
std::optional<std::uint64_t> decode_ordinal(std::string_view value);
std::optional<KeyRecord> decode_key_record(std::string_view value);

/// Returns true if the key and the value form a valid record of the ticket service.
bool is_record(std::string_view record_key, std::string_view value);

/// Returns the hash that Counters::beginning adds to the digest. The hash is 0 if `beginning` is 0.
/// Otherwise `beginning` is hashed like a record with a reserved key.
std::uint64_t beginning_hash(std::uint64_t beginning);

}  // namespace ticketd::ticket
