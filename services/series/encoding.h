// The bytes of the series service's log entries, calls and records.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "services/call_encoding.h"
#include "services/records.h"
#include "services/series/description.h"
#include "services/series/records.h"

namespace ticketd::services {
struct FieldWriter;
}

namespace ticketd::series {

/// The first byte of the service's log entries.
inline constexpr std::uint8_t kServiceNumber = 's';

/// The LogEntry::version that leaders write. It is the second byte of a log entry.
inline constexpr std::uint8_t kEntryVersion = 4;

/// The content of a log entry.
struct LogEntry {
  std::uint64_t time_us = 0;
  /// The leader's wall clock, in seconds since 1970.
  std::uint64_t wall_clock_s = 0;
  /// Contains only changes (see is_change()).
  std::vector<Request> requests;
  /// An entry is always applied by the rules of its version. Version 2 refuses a Void that names a
  /// number, and records the time of a recovery and the periods that are nearly full.
  /// Version 3 keeps periods before a migration shut, refuses voids during a recovery's pause,
  /// lets imports and continuations come in any order, and can drop an unused format.
  /// Version 4 shuts only the periods that another system may have used, can replace an
  /// import, and accepts a CloseUntil during a recovery's pause.
  std::uint8_t version = kEntryVersion;
  /// The periods of the requests that are not in Unicode's form NFC, sorted. The leader decides
  /// that, because members may know different versions of Unicode.
  std::vector<std::string> uncomposed_periods{};
};

std::string encode(const LogEntry& entry);
std::string encode(const Request& request);
std::string encode(const Outcome& outcome);
std::string encode(const Totals& totals);
std::string encode(const StoredSeries& series);
std::string encode(const StoredPeriod& period);
std::string encode(const Link& link);
std::string encode(const Line& line);
/// Both add a record for each take, with the numbers from `first` on, and keys that begin with
/// `prefix`. The lines are like `issued`, except for their reference and fingerprint.
void add_lines(std::string_view prefix, std::uint64_t first, std::span<const PackedTake> takes,
               Line issued, services::NewRecords& records);
void add_links(std::string_view prefix, std::uint64_t first, std::span<const PackedTake> takes,
               std::string_view period, services::NewRecords& records);

// The decoders accept untrusted bytes.
Result<LogEntry> decode_entry(std::string_view bytes);
/// Also fails if check() does.
std::optional<Request> decode_request(std::string_view bytes);
std::optional<Outcome> decode_outcome(std::string_view bytes);
/// `Record` is a type of records.h.
template <class Record>
std::optional<Record> decode_record(std::string_view bytes);

inline constexpr services::Codec<Outcome> kOutcomeCodec{encode, decode_outcome};
/// Returns true if an encoded Line is issued, but neither imported nor recovered. Much faster than
/// decoding it.
bool is_simply_issued(std::string_view line);

}  // namespace ticketd::series
