#include "server/status/units.h"

#include <algorithm>
#include <cmath>

#include "base/text/format.h"
#include "base/text/times.h"

namespace ticketd::status {

namespace {

/// Formats numbers below 10 with one decimal place, unless that digit is 0.
std::string short_number(double value) {
  std::string text = formatted("{:.{}f}", value, value < 9.95 ? 1 : 0);
  return text.ends_with(".0") ? text.substr(0, text.size() - 2) : text;
}

}  // namespace

std::string mebibytes(std::uint64_t bytes) {
  return formatted("{:.1f} MiB", static_cast<double>(bytes) / (1 << 20));
}

std::string size(std::uint64_t bytes) {
  const double mib = static_cast<double>(bytes) / (1 << 20);
  return mib < 10'000 ? short_number(mib) + " MiB" : short_number(mib / 1024) + " GiB";
}

std::string format_age(std::uint64_t ms) {
  return ms < 10'000 ? number(ms) + " ms" : number(ms / 1000) + " s";
}

std::string latency(std::uint64_t us) {
  const double ms = static_cast<double>(us) / 1000;
  return ms < 999.5 ? short_number(ms) + " ms" : short_number(ms / 1000) + " s";
}

std::string time_of_day(std::uint64_t unix_s) {
  std::string text = utc(unix_s);
  std::ranges::replace(text, 'T', ' ');
  return text.substr(0, text.find('Z'));
}

std::string rate(double per_second) {
  std::string text = short_number(per_second);
  for (std::size_t end = text.contains('.') ? 0 : text.size(); end > 3; end -= 3) {
    text.insert(end - 3, ",");
  }
  return text;
}

}  // namespace ticketd::status
