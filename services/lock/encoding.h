// The byte formats of the lock service: log entries, records, and calls between members.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "services/call_encoding.h"
#include "services/lock/records.h"
#include "services/lock/request.h"

namespace ticketd::lock {

/// The first byte of the service's log entries.
inline constexpr std::uint8_t kServiceNumber = 'l';

/// The content of a log entry.
struct Batch {
  std::uint64_t time_us = 0;
  /// The leader's wall clock, in milliseconds since 1970.
  std::uint64_t wall_clock_ms = 0;
  /// Contains only changes (see is_change()), because reads need no log entry.
  std::vector<Request> requests;
  /// False in version 1, whose takes do not set Holder::ttl_ms.
  bool stores_ttl = true;
};

/// Fails if `name` cannot be the name of a lock. The message is for users.
Status check_name(std::string_view name);

std::string encode(const Batch& batch);
std::string encode(const Request& request);
std::string encode(const Outcome& outcome);
std::string encode(const Lock& lock);
std::string encode_number(std::uint64_t number);

// The decoders accept untrusted bytes. They fail if a value is outside the limits in request.h.
Result<Batch> decode_batch(std::string_view entry);
std::optional<Request> decode_request(std::string_view bytes);
std::optional<Outcome> decode_outcome(std::string_view bytes);
std::optional<Lock> decode_lock(std::string_view bytes);
std::optional<std::uint64_t> decode_number(std::string_view bytes);

inline constexpr services::Codec<Outcome> kOutcomeCodec{encode, decode_outcome};

}  // namespace ticketd::lock
