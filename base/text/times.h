// Formats times for people.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace ticketd {

/// Returns the Unix time by this machine's clock.
std::uint64_t now_s();
std::uint64_t now_ms();
std::uint64_t now_us();
/// Returns a time like "2026-12-20T07:12:03Z".
std::string utc(std::uint64_t unix_s);
/// Returns a time like "2026-12-20T07:12:03.250Z".
std::string utc_with_ms(std::uint64_t unix_ms);
/// Formats a time with the conversions of strftime(), such as "%F %R". Ignores the locale.
std::string utc_as(std::string_view pattern, std::chrono::sys_seconds time);
/// Reverses utc().
std::optional<std::uint64_t> from_utc(const std::string& text);
/// Formats a duration as "90 s", "5 min", "3 h" or "2 d". Uses the largest unit in which the value
/// is at least 2.
std::string span(std::uint64_t seconds);

}  // namespace ticketd
