#include "services/ticket/records.h"

#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/key_order.h"
#include "services/position.h"

namespace ticketd::ticket {

namespace {

/// A reserved key, used to hash Counters::beginning. No record's key starts with this byte.
constexpr char kBeginning = 'b';
/// The numbers and lengths in a KeyRecord rarely take more bytes than this.
constexpr std::size_t kUsualNumberBytes = 20;
/// Added to the kind of a KeyRecord whose user is known. That user follows at the end, unless it
/// is 0.
constexpr std::uint8_t kUserIsKnown = 0x80;
/// Precedes the user in the key of a record. No idempotency key contains it.
constexpr char kBeforeUser = ' ';

std::string prefixed(char kind, std::string_view rest) {
  std::string key(1 + rest.size(), kind);
  rest.copy(key.data() + 1, rest.size());
  return key;
}

bool may_be_remembered(Outcome::Result result) {
  return result == Outcome::Result::kDone || result == Outcome::Result::kOverflow ||
         result == Outcome::Result::kBehind;
}

/// Returns true for an idempotency key, which a user may follow.
bool is_key_with_user(std::string_view text) {
  const std::size_t end = text.find(kBeforeUser);
  return is_key(text.substr(0, end)) &&
         (end == std::string_view::npos || decode_last(text.substr(end + 1)).value_or(0) != 0);
}

}  // namespace

std::string sequence_key(std::string_view name) { return prefixed(kSequence, name); }

std::optional<std::string_view> sequence_name(std::string_view record_key) {
  if (!record_key.starts_with(kSequence)) {
    return std::nullopt;
  }
  return record_key.substr(1);
}

std::string idempotency_key(std::string_view key, std::uint64_t user) {
  std::string record_key = prefixed(kIdempotencyKey, key);
  if (user != 0) record_key += kBeforeUser + encode_last(user);
  return record_key;
}

std::string ordinal_key(std::uint64_t ordinal) {
  return prefixed(kOrdinal, encode_ordinal(ordinal));
}

std::string encode_last(std::uint64_t last) {
  ByteWriter out;
  out.u64(last);
  return out.take();
}

std::string encode_ordinal(std::uint64_t ordinal) {
  std::string bytes(sizeof ordinal, '\0');
  for (std::size_t i = bytes.size(); i-- > 0; ordinal >>= 8) {
    bytes[i] = static_cast<char>(ordinal & 0xff);
  }
  return bytes;
}

std::string encode_key_record(const KeyRecord& record) {
  ENSURE(may_be_remembered(record.outcome.result));
  ByteWriter out;
  out.reserve(record.sequence.size() + record.key.size() + kUsualNumberBytes);
  out.varint(record.expires_us);
  const int flags = record.user ? kUserIsKnown : 0;
  out.u8(static_cast<std::uint8_t>(static_cast<std::uint8_t>(record.kind) | flags));
  out.string(record.sequence);
  out.varint(record.value);
  out.string(record.key);
  out.u8(static_cast<std::uint8_t>(record.outcome.result));
  out.varint(record.outcome.first);
  out.varint(record.outcome.count);
  if (record.user.value_or(0) != 0) out.u64(*record.user);
  ENSURE_LE(out.size(), kMaxRecordValueBytes);
  return out.take();
}

std::optional<std::uint64_t> decode_last(std::string_view value) {
  ByteReader in(value);
  const std::uint64_t last = in.u64();
  return in.at_end() ? std::optional(last) : std::nullopt;
}

std::optional<std::uint64_t> decode_ordinal(std::string_view value) {
  if (value.size() != sizeof(std::uint64_t)) {
    return std::nullopt;
  }
  return ordered_word(value.data());
}

std::optional<KeyRecord> decode_key_record(std::string_view value) {
  ByteReader in(value);
  KeyRecord record;
  record.expires_us = in.varint();
  const std::uint8_t kind = in.u8();
  record.kind = static_cast<Kind>(kind & ~kUserIsKnown);
  record.sequence = in.string(kMaxNameBytes);
  record.value = in.varint();
  record.key = in.string(kMaxKeyBytes);
  record.outcome.result = static_cast<Outcome::Result>(in.u8());
  record.outcome.first = in.varint();
  record.outcome.count = in.varint();
  if ((kind & kUserIsKnown) != 0) {
    const bool has_user = in.remaining() > 0;
    record.user = has_user ? in.u64() : 0;
    if (has_user && record.user == 0U) in.fail();
  }
  const bool valid = in.at_end() && is_key(record.key) &&
                     may_be_remembered(record.outcome.result) &&
                     (record.kind == Kind::kTake || record.kind == Kind::kAdvance);
  return valid ? std::optional(std::move(record)) : std::nullopt;
}

bool is_record(std::string_view record_key, std::string_view value) {
  if (record_key.empty() || record_key.size() > kMaxRecordKeyBytes ||
      value.size() > kMaxRecordValueBytes) {
    return false;
  }
  const std::string_view rest = record_key.substr(1);
  switch (record_key.front()) {
    case kSequence:
      return decode_last(value).has_value();
    case kIdempotencyKey:
      return is_key_with_user(rest) && decode_ordinal(value).has_value();
    case kOrdinal:
      return decode_ordinal(rest).has_value() && decode_key_record(value).has_value();
    default:
      return false;
  }
}

std::uint64_t beginning_hash(std::uint64_t beginning) {
  return beginning == 0 ? 0
                        : services::record_hash(prefixed(kBeginning, ""), encode_last(beginning));
}

}  // namespace ticketd::ticket
