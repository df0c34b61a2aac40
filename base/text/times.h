// Formats times for people.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace ticketd {

/// Returns the Unix time by this machine's clock.
std::uint64_t now_s();
std::uint64_t now_ms();
/// Returns a time like "2026-12-20T07:12:03Z".
std::string utc(std::uint64_t unix_s);
/// Reverses utc().
std::optional<std::uint64_t> from_utc(const std::string& text);
/// Formats a duration as "90 s", "5 min", "3 h" or "2 d". Uses the largest unit in which the value
/// is at least 2.
std::string span(std::uint64_t seconds);

}  // namespace ticketd
