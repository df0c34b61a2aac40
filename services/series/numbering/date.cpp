#include "services/series/numbering/date.h"

#include <algorithm>
#include <array>
#include <chrono>

#include "base/text/escaped.h"

namespace ticketd::series {

Result<Date> Date::parse(std::string_view text) {
  constexpr std::string_view kShape = "0000-00-00";
  std::array<unsigned, 3> parts{};
  bool has_shape = text.size() == kShape.size();
  for (std::size_t at = 0, part = 0; has_shape && at < kShape.size(); ++at) {
    const auto digit = static_cast<unsigned>(text[at] - '0');
    has_shape = kShape[at] == '-' ? text[at] == '-' : digit <= 9;
    if (kShape[at] == '-') {
      ++part;
    } else {
      parts[part] = 10 * parts[part] + digit;
    }
  }
  if (!has_shape) {
    constexpr std::size_t kShownMax = 40;
    return Error{"the date must be written as YYYY-MM-DD, not as '" +
                 escaped(text.substr(0, kShownMax)) + "'"};
  }
  const auto [year, month, day] = parts;
  const auto refusal = [text](const std::string& why) {
    return Error{"the date " + std::string(text) + why};
  };
  if (year < kYearMin) return refusal(" is before " + std::to_string(kYearMin));
  const Date date = month <= 12 && day <= 31 ? of(year, month, day) : Date{};
  if (!date.is_complete() || !date.exists()) return refusal(" does not exist");
  return date;
}

Date Date::at(std::uint64_t unix_s) {
  constexpr std::uint64_t kLastDay = 2'932'896;  // 9999-12-31
  const std::chrono::days days(std::min(unix_s / 86'400, kLastDay));
  const std::chrono::year_month_day civil{std::chrono::sys_days(days)};
  return of(static_cast<unsigned>(static_cast<int>(civil.year())),
            static_cast<unsigned>(civil.month()), static_cast<unsigned>(civil.day()));
}

bool Date::exists() const {
  const Date whole = completed_by(of(2000, 1, 1));  // a leap year, and a long month
  const std::chrono::year_month_day civil{std::chrono::year(static_cast<int>(whole.year())),
                                          std::chrono::month(whole.month()),
                                          std::chrono::day(whole.day())};
  return whole.year() >= kYearMin && whole.year() <= kYearMax && civil.ok();
}

Date Date::next_day() const {
  if (day() < 31 && of(year(), month(), day() + 1).exists()) return of(year(), month(), day() + 1);
  return month() < 12 ? of(year(), month() + 1, 1) : of(year() + 1, 1, 1);
}

Date Date::completed_by(Date other) const {
  return of(year() != 0 ? year() : other.year(), month() != 0 ? month() : other.month(),
            day() != 0 ? day() : other.day());
}

std::string Date::text() const {
  const auto digit = [](unsigned part, unsigned unit) {
    return part == 0 ? '?' : static_cast<char>('0' + part / unit % 10);
  };
  return {digit(year(), 1'000),
          digit(year(), 100),
          digit(year(), 10),
          digit(year(), 1),
          '-',
          digit(month(), 10),
          digit(month(), 1),
          '-',
          digit(day(), 10),
          digit(day(), 1)};
}

}  // namespace ticketd::series
