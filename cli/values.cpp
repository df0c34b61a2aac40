#include "cli/values.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdio>
#include <utility>

#include "access/file.h"
#include "base/address.h"
#include "base/escaped.h"
#include "base/unix_address.h"

namespace ticketd::cli {

std::string in_quotes(std::string_view text) {
  constexpr std::size_t kBytesMax = 60;
  return "'" + escaped(text.substr(0, kBytesMax)) + (text.size() > kBytesMax ? "...'" : "'");
}

Result<std::uint64_t> parse_number(std::string_view text, std::uint64_t least, std::uint64_t most) {
  std::uint64_t number = 0;
  const char* end = text.data() + text.size();
  const auto [stopped, fault] = std::from_chars(text.data(), end, number);
  if (text.empty() || fault != std::errc() || stopped != end || number < least || number > most) {
    return Error{"must be a whole number from " + std::to_string(least) + " to " +
                 std::to_string(most) + ", not '" + std::string(text) + "'"};
  }
  return number;
}

bool is_any_address(std::string_view host) {
  // Accept every spelling of the zero address: 0.0.0.0, ::, 0:0:0:0:0:0:0:0, ::0.0.0.0.
  return !host.empty() && host.find_first_not_of("0:.") == std::string_view::npos;
}

std::vector<std::string> parts_of(std::string_view list) {
  constexpr std::string_view kSpaces = " \t";
  std::vector<std::string> parts;
  while (true) {
    const std::size_t comma = std::min(list.find(','), list.size());
    const std::string_view part = list.substr(0, comma);
    const std::size_t begin = std::min(part.find_first_not_of(kSpaces), part.size());
    parts.emplace_back(part.substr(begin, part.find_last_not_of(kSpaces) + 1 - begin));
    if (comma == list.size()) return parts;
    list.remove_prefix(comma + 1);
  }
}

Result<std::string> parse_peer(std::string_view text) {
  const Result<Address> address = parse_address(text);
  if (!address) return address.error();
  return to_string(*address);
}

Result<std::string> parse_server(std::string_view text) {
  const std::optional<std::string_view> path = unix_path_of(text);
  if (!path) return parse_peer(text);
  if (const auto address = unix_address(*path); !address) return address.error();
  return std::string(text);
}

Result<std::uint16_t> parse_mode(std::string_view text) {
  std::uint16_t mode = 0;
  const char* end = text.data() + text.size();
  const auto [stopped, fault] = std::from_chars(text.data(), end, mode, 8);
  if (text.size() < 3 || fault != std::errc() || stopped != end || mode > 0777) {
    return Error{"must be three octal digits, such as 660, not " + in_quotes(text)};
  }
  return mode;
}

Result<Address> parse_advertised(std::string_view text) {
  Result<std::string> host = parse_host(text);
  if (host) return Address{*std::move(host), 0};
  const bool has_port = text.find(':') != std::string_view::npos && !text.ends_with(']');
  return has_port ? parse_address(text) : Result<Address>(host.error());
}

Result<std::string> parse_site(std::string_view text) {
  std::string site = access::in_small_letters(text);
  if (site.ends_with('/')) site.pop_back();
  const std::size_t scheme = site.find("://");
  const bool is_web = site.starts_with("http://") || site.starts_with("https://");
  const std::string place = is_web ? site.substr(scheme + 3) : "";
  const bool has_usual_port = place.ends_with(site.starts_with("https") ? ":443" : ":80");
  if (has_usual_port || (!parse_host(place).ok() && !parse_address(place).ok())) {
    return Error{"must be http://HOST[:PORT] or https://HOST[:PORT], not '" + std::string(text) +
                 "'. Omit the port if it is the default (80 for http, 443 for https)"};
  }
  return site;
}

Result<std::chrono::seconds> parse_duration(std::string_view text, std::chrono::seconds least) {
  constexpr std::uint64_t kDay = 24 * 60 * 60;
  constexpr std::uint64_t kMost = 3650 * kDay;
  std::string_view digits = text;
  std::uint64_t unit = 1;
  for (const auto& [suffix, seconds] :
       {std::pair('s', std::uint64_t{1}), {'m', 60}, {'h', 60 * 60}, {'d', kDay}}) {
    if (text.ends_with(suffix)) {
      digits.remove_suffix(1);
      unit = seconds;
    }
  }
  const Result<std::uint64_t> number =
      parse_number(digits, static_cast<std::uint64_t>(least.count()), kMost / unit);
  if (!number) {
    return Error{"must be whole seconds, or a whole number followed by s, m, h or d, from " +
                 std::to_string(least.count()) + "s to " + std::to_string(kMost / kDay) +
                 "d, not '" + std::string(text) + "'"};
  }
  return std::chrono::seconds(*number * unit);
}

Result<std::chrono::nanoseconds> parse_seconds(std::string_view text,
                                               std::chrono::nanoseconds least,
                                               std::chrono::nanoseconds most) {
  constexpr std::size_t kDigits = 9;
  constexpr std::uint64_t kSecondsMax = 1'000'000'000;
  const auto as_text = [](std::chrono::nanoseconds time) {
    std::array<char, 32> buffer{};
    std::snprintf(buffer.data(), buffer.size(), "%g", static_cast<double>(time.count()) / 1e9);
    return std::string(buffer.data());
  };
  const std::size_t point = text.find('.');
  std::string fraction(point == std::string_view::npos ? "0" : text.substr(point + 1));
  const bool short_enough = fraction.size() <= kDigits;
  fraction.resize(kDigits, '0');
  const auto whole = parse_number(text.substr(0, point), 0, kSecondsMax);
  const auto part = parse_number(fraction, 0, kSecondsMax);
  const bool has_digits = point == std::string_view::npos || point + 1 < text.size();
  if (whole && part && short_enough && has_digits) {
    const auto time = std::chrono::nanoseconds(*whole * kSecondsMax + *part);
    if (time >= least && time <= most) return time;
  }
  return Error{"must be a number of seconds from " + as_text(least) + " to " + as_text(most) +
               ", not '" + std::string(text) + "'"};
}

Result<std::size_t> parse_choice(std::string_view text, std::string_view choices) {
  std::string list;
  for (std::size_t place = 0; !choices.empty(); ++place) {
    const std::string_view choice = choices.substr(0, choices.find(' '));
    if (text == choice) return place;
    choices.remove_prefix(std::min(choices.size(), choice.size() + 1));
    list += list.empty() ? "" : choices.empty() ? " or " : ", ";
    list += choice;
  }
  return Error{"must be " + list + ", not '" + std::string(text) + "'"};
}

}  // namespace ticketd::cli
