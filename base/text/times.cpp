#include "base/text/times.h"

#include <chrono>
#include <ctime>

#include "base/text/format.h"

namespace ticketd {

namespace {

constexpr std::uint64_t kMinute = 60, kHour = 60 * kMinute, kDay = 24 * kHour;

}  // namespace

std::uint64_t now_s() { return now_ms() / 1'000; }

std::uint64_t now_ms() { return now_us() / 1'000; }

std::uint64_t now_us() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return static_cast<std::uint64_t>(now / std::chrono::microseconds(1));
}

// Avoids gmtime_r() and timegm(), which shift times if the zone counts leap seconds (right/UTC).
std::string utc(std::uint64_t unix_s) {
  // The calendar repeats every 400 years, and std::chrono ends with the year 32767.
  constexpr std::uint64_t kDaysOf400Years = 146'097;
  const std::uint64_t days = unix_s / kDay;
  const std::chrono::year_month_day date{
      std::chrono::sys_days(std::chrono::days(days % kDaysOf400Years))};
  std::string text = std::to_string(static_cast<unsigned>(static_cast<int>(date.year())) +
                                    days / kDaysOf400Years * 400);
  const auto append = [&text](char separator, std::uint64_t part) {
    text += separator;
    text += static_cast<char>('0' + part / 10);
    text += static_cast<char>('0' + part % 10);
  };
  append('-', static_cast<unsigned>(date.month()));
  append('-', static_cast<unsigned>(date.day()));
  append('T', unix_s % kDay / kHour);
  append(':', unix_s % kHour / kMinute);
  append(':', unix_s % kMinute);
  text += 'Z';
  return text;
}

std::string utc_with_ms(std::uint64_t unix_ms) {
  std::string text = utc(unix_ms / 1'000);
  text.pop_back();
  return formatted("{}.{:03}Z", text, unix_ms % 1'000);
}

std::string utc_as(std::string_view pattern, std::chrono::sys_seconds time) {
  return vformatted(formatted("{{:{}}}", pattern), std::make_format_args(time));
}

std::optional<std::uint64_t> from_utc(const std::string& text) {
  std::tm parts{};
  if (::strptime(text.c_str(), "%Y-%m-%dT%H:%M:%SZ", &parts) == nullptr) return std::nullopt;
  const std::chrono::sys_days day =
      std::chrono::year(1900 + parts.tm_year) / (1 + parts.tm_mon) / parts.tm_mday;
  const auto time = day.time_since_epoch() + std::chrono::hours(parts.tm_hour) +
                    std::chrono::minutes(parts.tm_min) + std::chrono::seconds(parts.tm_sec);
  const auto unix_s = static_cast<std::uint64_t>(time.count());
  return utc(unix_s) == text ? std::optional(unix_s) : std::nullopt;
}

std::string span(std::uint64_t seconds) {
  if (seconds < 2 * kMinute) return formatted("{} s", seconds);
  if (seconds < 2 * kHour) return formatted("{} min", seconds / kMinute);
  if (seconds < 2 * kDay) return formatted("{} h", seconds / kHour);
  return formatted("{} d", seconds / kDay);
}

}  // namespace ticketd
