#include "cli/options/values.h"

#include <algorithm>
#include <numeric>
#include <optional>
#include <span>
#include <utility>

#include "base/address.h"
#include "base/text/ascii.h"
#include "base/text/format.h"
#include "base/text/text_file.h"
#include "base/unix_address.h"

namespace ticketd::cli {

std::string in_quotes(std::string_view text) {
  constexpr std::size_t kBytesMax = 60;
  return "'" + escaped_with_blanks(text.substr(0, kBytesMax)) +
         (text.size() > kBytesMax ? "...'" : "'");
}

Result<std::uint64_t> parse_number(std::string_view text, std::uint64_t least, std::uint64_t most) {
  const std::optional<std::uint64_t> number = whole_number(text);
  if (!number || *number < least || *number > most) {
    return Error{formatted("must be a whole number from {} to {}, not '{}'", least, most, text)};
  }
  return *number;
}

bool is_any_address(std::string_view host) {
  // Accept every spelling of the zero address: 0.0.0.0, ::, 0:0:0:0:0:0:0:0, ::0.0.0.0.
  return !host.empty() && host.find_first_not_of("0:.") == std::string_view::npos;
}

std::vector<std::string> parts_of(std::string_view list) {
  constexpr std::string_view kSpaces = " \t\r\n";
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
  const auto mode = whole_number<std::uint16_t, 8>(text);
  if (text.size() < 3 || !mode || *mode > 0777) {
    return Error{"must be three octal digits, such as 660, not " + in_quotes(text)};
  }
  return *mode;
}

Result<Address> parse_advertised(std::string_view text) {
  Result<std::string> host = parse_host(text);
  if (host) return Address{*std::move(host), 0};
  const bool has_port = text.find(':') != std::string_view::npos && !text.ends_with(']');
  return has_port ? parse_address(text) : Result<Address>(host.error());
}

Result<std::string> parse_site(std::string_view text) {
  std::string site = in_lower_case(text);
  if (site.ends_with('/')) site.pop_back();
  const std::size_t scheme = site.find("://");
  const bool is_web = site.starts_with("http://") || site.starts_with("https://");
  const std::string place = is_web ? site.substr(scheme + 3) : "";
  const bool has_usual_port = place.ends_with(site.starts_with("https") ? ":443" : ":80");
  if (has_usual_port || (!parse_host(place).ok() && !parse_address(place).ok())) {
    return Error{
        formatted("must be http://HOST[:PORT] or https://HOST[:PORT], not '{}'. Omit the port if "
                  "it is the default (80 for http, 443 for https)",
                  text)};
  }
  return site;
}

namespace {

struct Unit {
  /// The spellings, each between spaces.
  std::string_view names;
  /// In nanoseconds or bytes.
  std::uint64_t size;
};

constexpr std::uint64_t kMillisecondNs = 1'000'000;
constexpr std::uint64_t kSecondNs = 1'000 * kMillisecondNs;
constexpr std::uint64_t kMegabyte = 1 << 20;

constexpr Unit kTimeUnits[] = {{" d day days ", 86'400 * kSecondNs},
                               {" h hr hour hours ", 3'600 * kSecondNs},
                               {" m min mins minute minutes ", 60 * kSecondNs},
                               {" s sec secs second seconds ", kSecondNs},
                               {" ms msec millisecond milliseconds ", kMillisecondNs}};
constexpr Unit kSizeUnits[] = {{" t tb ti tib ", kMegabyte << 20},
                               {" g gb gi gib ", kMegabyte << 10},
                               {" m mb mi mib ", kMegabyte},
                               {" k kb ki kib ", 1 << 10},
                               {" b ", 1}};

/// Multiplies a decimal number such as "1.5" by `unit`. Returns nullopt unless the product is a
/// whole number that fits in 63 bits.
std::optional<std::uint64_t> product(std::string_view number, std::uint64_t unit) {
  constexpr std::size_t kPlacesMax = 9;
  const std::size_t point = number.find('.');
  const std::string_view places = point == std::string_view::npos ? "0" : number.substr(point + 1);
  const auto whole = parse_number(number.substr(0, point), 0, (UINT64_MAX / 2) / unit - 1);
  const auto numerator = parse_number(places, 0, UINT64_MAX);
  if (!whole || !numerator || places.size() > kPlacesMax) return std::nullopt;
  std::uint64_t denominator = 1;
  for (std::size_t i = 0; i < places.size(); ++i) denominator *= 10;
  const std::uint64_t common = std::gcd(unit, denominator);
  if (*numerator % (denominator / common) != 0) return std::nullopt;
  return *whole * unit + *numerator / (denominator / common) * (unit / common);
}

/// Removes the leading characters that are in `set` from `text`, and returns them.
std::string_view take_leading(std::string_view& text, std::string_view set) {
  const std::string_view taken = text.substr(0, text.find_first_not_of(set));
  text.remove_prefix(taken.size());
  return taken;
}

/// Parses numbers with units in descending order, such as "1h30m". Returns their sum.
std::optional<std::uint64_t> with_units(std::string_view text, std::span<const Unit> units) {
  std::uint64_t sum = 0;
  auto unit = units.begin();
  do {
    const std::string_view number = take_leading(text, "0123456789.");
    take_leading(text, " ");
    const std::string name(take_leading(text, "abcdefghijklmnopqrstuvwxyz"));
    unit = std::find_if(unit, units.end(), [&](const Unit& known) {
      return known.names.find(' ' + name + ' ') != std::string_view::npos;
    });
    if (unit == units.end()) return std::nullopt;
    const std::optional<std::uint64_t> part = product(number, unit++->size);
    if (!part || *part > UINT64_MAX - sum) return std::nullopt;
    sum += *part;
    take_leading(text, " ");
  } while (!text.empty());
  return sum;
}

/// Returns the text as a whole number of `step`, which is also the unit of a bare number. A bare
/// number has no decimal point, so that "30.000" cannot be misread.
std::optional<std::uint64_t> whole_steps(std::string_view text, std::span<const Unit> units,
                                         std::uint64_t step) {
  if (const auto bare = parse_number(text, 0, UINT64_MAX)) return *bare;
  const std::optional<std::uint64_t> sum = with_units(text, units);
  return sum && *sum % step == 0 ? std::optional(*sum / step) : std::nullopt;
}

Result<std::uint64_t> in_range(std::optional<std::uint64_t> number, std::uint64_t least,
                               std::uint64_t most, const std::string& expected,
                               std::string_view text) {
  if (number && *number >= least && *number <= most) return *number;
  return Error{formatted("must be {}, not {}", expected, in_quotes(text))};
}

std::string whole_range(std::uint64_t least, std::uint64_t most) {
  return formatted("a whole number from {} to {}", least, most);
}

}  // namespace

Result<std::chrono::seconds> parse_duration(std::string_view text, std::uint64_t least_s,
                                            std::uint64_t most_s) {
  constexpr std::uint64_t kDayS = 86'400;
  const std::uint64_t most_days = std::min<std::uint64_t>(most_s / kDayS, 3650);
  const auto seconds =
      in_range(whole_steps(text, kTimeUnits, kSecondNs), least_s, most_days * kDayS,
               formatted("whole seconds (as a number, or with ms, s, m, h or d), from {}s to {}d",
                         least_s, most_days),
               text);
  if (!seconds) return seconds.error();
  return std::chrono::seconds(*seconds);
}

Result<std::chrono::nanoseconds> parse_seconds(std::string_view text,
                                               std::chrono::nanoseconds least,
                                               std::chrono::nanoseconds most) {
  const auto as_text = [](std::chrono::nanoseconds time) {
    return formatted("{:g}", static_cast<double>(time.count()) / 1e9);
  };
  const std::optional<std::uint64_t> bare = product(text, kSecondNs);
  const auto time = in_range(
      bare ? bare : with_units(text, kTimeUnits), static_cast<std::uint64_t>(least.count()),
      static_cast<std::uint64_t>(most.count()),
      formatted("a number of seconds from {} to {} (or the same time with ms, s, m, h or d)",
                as_text(least), as_text(most)),
      text);
  if (!time) return time.error();
  return std::chrono::nanoseconds(*time);
}

Result<std::uint64_t> parse_milliseconds(std::string_view text, std::uint64_t least,
                                         std::uint64_t most) {
  return in_range(whole_steps(text, kTimeUnits, kMillisecondNs), least, most,
                  whole_range(least, most) + " milliseconds (or the same time with ms, s, m or h)",
                  text);
}

Result<std::uint64_t> parse_megabytes(std::string_view text, std::uint64_t least,
                                      std::uint64_t most) {
  return in_range(
      whole_steps(in_lower_case(text), kSizeUnits, kMegabyte), least, most,
      whole_range(least, most) + " megabytes (or the same size with M, G or T, where 1G is 1024M)",
      text);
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
  return Error{formatted("must be {}, not '{}'", list, text)};
}

}  // namespace ticketd::cli
