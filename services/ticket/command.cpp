#include "services/ticket/command.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/hash.h"
#include "base/text/format.h"
#include "base/utf8.h"

namespace ticketd::ticket {

namespace {

/// Versions of the entry layout. Both must remain readable forever.
constexpr std::uint8_t kVersion = 3;
constexpr std::uint8_t kVersionWithHighest = 4;
constexpr std::uint8_t kKeyed = 0x80;
constexpr std::uint8_t kWithHighest = 0x40;
constexpr std::uint8_t kWithUser = 0x20;

bool has_keys(const Batch& batch) {
  return std::any_of(batch.operations.begin(), batch.operations.end(),
                     [](const Operation& operation) { return !operation.key.empty(); });
}

/// Returns false if an operation has a user, although the batch's keys have none.
bool has_valid_users(const Batch& batch) {
  return batch.keys_have_users ||
         std::ranges::all_of(batch.operations, [](const auto& each) { return each.user == 0; });
}

/// Returns true if the operation is valid. Does not check whether it has too many values.
bool is_valid(const Operation& operation) {
  const auto& [kind, sequence, values, key, highest, user] = operation;
  if (user != 0 && key.empty()) return false;
  if (!highest.empty() && (kind != Kind::kTake || highest.size() != values.size())) {
    return false;
  }
  if (sequence.size() > kMaxNameBytes || values.empty()) {
    return false;
  }
  const bool may_have_key = kind == Kind::kTake || kind == Kind::kAdvance;
  if (!key.empty() && (!is_key(key) || values.size() != 1 || !may_have_key)) {
    return false;
  }
  if (is_for_counters(kind) && sequence.empty()) {
    return false;
  }
  switch (kind) {
    case Kind::kTake:
    case Kind::kIncrement:
      return std::all_of(values.begin(), values.end(),
                         [](std::uint64_t count) { return count >= 1 && count <= kMaxCount; });
    case Kind::kAdvance:
    case Kind::kCreate:
    case Kind::kExceed:
    case Kind::kInitialize:
      return values.size() == 1;
    case Kind::kRemove:
    case Kind::kRead:
      return values.size() == 1 && values.front() == 0 && !sequence.empty();
    case Kind::kRaiseBeginning:
      return values.size() == 1 && sequence.empty();
  }
  return false;
}

void write(ByteWriter& out, const Operation& operation) {
  ENSURE(is_valid(operation));
  const bool keyed = !operation.key.empty();
  const int flags = (keyed ? kKeyed : 0) | (operation.highest.empty() ? 0 : kWithHighest) |
                    (operation.user == 0 ? 0 : kWithUser);
  out.u8(static_cast<std::uint8_t>(static_cast<std::uint8_t>(operation.kind) | flags));
  out.string(operation.sequence);
  if (takes_numbers(operation.kind)) {
    out.varint(operation.values.size());
  }
  if (operation.kind != Kind::kRemove) {
    for (const std::uint64_t value : operation.values) {
      out.varint(value);
    }
  }
  for (const std::uint64_t highest : operation.highest) {
    out.varint(highest);
  }
  if (keyed) {
    out.string(operation.key);
    if (operation.user != 0) out.u64(operation.user);
  }
}

/// Reads into `operation`, which must be empty, and subtracts its number of requests from
/// `requests_left`. Fails if the operation has more than `requests_left` requests.
void read_operation(ByteReader& in, Operation& operation, std::size_t& requests_left) {
  const std::uint8_t kind = in.u8();
  operation.kind = static_cast<Kind>(kind & ~(kKeyed | kWithHighest | kWithUser));
  operation.sequence.append(in.string(kMaxNameBytes));
  const std::uint64_t count = takes_numbers(operation.kind) ? in.varint() : 1;
  // Each value takes at least one byte, so an invalid count is rejected before memory is allocated.
  const bool fits = operation.kind == Kind::kRemove || count <= in.remaining();
  if (count > requests_left || !fits) {
    in.fail();
    return;
  }
  requests_left -= static_cast<std::size_t>(count);
  for (std::uint64_t i = 0; i < count; ++i) {
    operation.values.push_back(operation.kind == Kind::kRemove ? 0 : in.varint());
  }
  if ((kind & kWithHighest) != 0) {
    operation.highest.resize(count);
    for (std::uint64_t& highest : operation.highest) highest = in.varint();
  }
  if ((kind & kKeyed) != 0) {
    operation.key.append(in.string(kMaxKeyBytes));
    if (operation.key.empty()) {
      in.fail();
    }
  }
  if ((kind & kWithUser) != 0) {
    operation.user = in.u64();
    if (operation.user == 0) in.fail();
  }
  if (in.ok() && !is_valid(operation)) {
    in.fail();
  }
}

[[gnu::flatten]] Result<Batch> read_batch(ByteReader& in, bool has_highest) {
  Batch batch;
  batch.stamp_us = in.varint();
  if (has_highest) batch.wall_clock_s = in.varint();
  const std::uint8_t has_limits = in.u8();
  batch.keys_have_users = has_limits == 2;
  if (has_limits != 0) {
    batch.limits.age_us = in.varint();
    batch.limits.keys = in.varint();
  }
  const std::uint64_t operations = in.varint();
  std::size_t requests_left = kMaxRequestsPerBatch;
  if (operations == 0 || operations > requests_left || has_limits > 2) {
    in.fail();
  }
  // The count is not verified yet, but each operation takes at least two bytes.
  batch.operations.reserve(std::min<std::uint64_t>(operations, in.remaining() / 2));
  for (std::uint64_t i = 0; i < operations && in.ok(); ++i) {
    read_operation(in, batch.operations.emplace_back(), requests_left);
  }
  if (in.ok() && (has_keys(batch) != (has_limits != 0) || batch.has_highest() != has_highest ||
                  (has_limits == 1 && !has_valid_users(batch)))) {
    in.fail();
  }
  if (!in.at_end()) {
    return Error{in.ok() ? formatted("a ticket command has {} trailing bytes", in.remaining())
                         : "a ticket command is truncated or has a value out of range"};
  }
  return batch;
}

}  // namespace

Status check_name(std::string_view name) {
  const auto most = [] { return std::to_string(kMaxNameBytes); };
  if (name.empty()) {
    return Error{formatted("the key is empty: it must be 1 to {} bytes", most())};
  }
  if (name.size() > kMaxNameBytes) {
    return Error{formatted("the key has {} bytes: the limit is {}", name.size(), most())};
  }
  if (!is_utf8(name)) {
    return Error{"the key is not UTF-8"};
  }
  return {};
}

bool is_key(std::string_view text) {
  if (text.empty() || text.size() > kMaxKeyBytes) return false;
  constexpr std::uint64_t kEach = 0x0101'0101'0101'0101;
  for (std::uint64_t word = 0; text.size() >= sizeof word; text.remove_prefix(sizeof word)) {
    std::memcpy(&word, text.data(), sizeof word);
    // The three terms set the highest bit of a byte above 0x7f, equal to 0x7f, and below 0x21.
    if (((word | (word + kEach) | ~(word + 0x5f * kEach)) & (0x80 * kEach)) != 0) return false;
  }
  return std::all_of(text.begin(), text.end(), [](char c) { return c > ' ' && c < 0x7f; });
}

std::uint64_t user_number(std::string_view name) {
  return name.empty() ? 0 : std::max<std::uint64_t>(hash64(name), 1);
}

std::size_t Batch::requests() const {
  std::size_t requests = 0;
  for (const Operation& operation : operations) {
    requests += operation.values.size();
  }
  return requests;
}

bool Batch::has_highest() const {
  return std::ranges::any_of(operations,
                             [](const Operation& each) { return !each.highest.empty(); });
}

std::string encode(const Batch& batch) {
  ENSURE(!batch.operations.empty());
  ByteWriter out;
  out.u8(kCommandType);
  const bool has_highest = batch.has_highest();
  out.u8(has_highest ? kVersionWithHighest : kVersion);
  out.varint(batch.stamp_us);
  if (has_highest) out.varint(batch.wall_clock_s);
  const bool keyed = has_keys(batch);
  out.u8(keyed ? (batch.keys_have_users ? 2 : 1) : 0);
  if (keyed) {
    ENSURE(has_valid_users(batch));
    out.varint(batch.limits.age_us);
    out.varint(batch.limits.keys);
  }
  out.varint(batch.operations.size());
  for (const Operation& operation : batch.operations) {
    write(out, operation);
  }
  ENSURE_LE(batch.requests(), kMaxRequestsPerBatch);
  return out.take();
}

Result<Batch> decode_batch(std::string_view bytes) {
  ByteReader in(bytes);
  const std::uint8_t type = in.u8();
  const std::uint8_t version = in.u8();
  if (!in.ok()) {
    return Error{
        formatted("a command of {} bytes is too short to hold a type and a version", bytes.size())};
  }
  if (type != kCommandType) {
    return Error{formatted("unknown command type {} (version {})", type, version)};
  }
  if (version != kVersion && version != kVersionWithHighest) {
    return Error{formatted(
        "unknown version {} of command type {}; this ticketd only knows versions {} and {}",
        version, type, kVersion, kVersionWithHighest)};
  }
  return read_batch(in, version == kVersionWithHighest);
}

}  // namespace ticketd::ticket
