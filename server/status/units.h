// Formats sizes, durations and rates in human-readable form.
#pragma once

#include <cstdint>
#include <string>

#include "raft/types.h"

namespace ticketd::status {

inline std::string number(std::uint64_t value) { return std::to_string(value); }
template <class Kind>
std::string number(raft::Number<Kind> value) {
  return number(value.value);
}

/// Returns text such as "12.0 MiB".
std::string mebibytes(std::uint64_t bytes);
/// Like mebibytes(), but more compact: "0.4 MiB", "1000 MiB" or "20 GiB".
std::string size(std::uint64_t bytes);
/// Returns text such as "12 ms" or "40 s".
std::string format_age(std::uint64_t ms);
/// Returns text such as "0.9 ms", "12 ms" or "1.2 s".
std::string latency(std::uint64_t us);
/// Returns text such as "2026-12-20 07:12:03", in UTC.
std::string time_of_day(std::uint64_t unix_s);
/// Returns text such as "0.5", "17" or "12,345".
std::string rate(double per_second);

}  // namespace ticketd::status
