#include "cli/options/option_values.h"

#include <string_view>
#include <type_traits>
#include <variant>

#include "base/text/text_file.h"
#include "base/unix_address.h"
#include "services/ticket/change.h"
#include "services/timestamp/request.h"

namespace ticketd::cli {
namespace {

/// Fails if an entry of a list shows that the list has another syntax than A,B,C.
Result<std::string> plain_entry(const std::string& entry, std::string_view form) {
  const auto wrong = [&](const char* why) { return Error{in_quotes(entry) + " " + why}; };
  if (unix_path_of(entry)) return entry;
  // An empty entry may be an unset variable, which would leave a node out. An empty pattern is
  // harmless.
  if (entry.empty() && form != "PATTERN") {
    return Error{"the list has an empty entry: remove the extra comma, or add what is missing"};
  }
  if (!hidden_blank_in(entry).empty()) return wrong("contains an invisible character: remove it");
  if (entry.find_first_of("\"'") != std::string::npos || has_typographic_quote(entry)) {
    return wrong("contains a quote: write the list as A,B,C without quotes or brackets");
  }
  if (entry.find_first_of(" \t\r\n;|") != std::string::npos) {
    return wrong("is not a single entry: separate entries with commas, and add nothing after them");
  }
  return entry;
}

/// Accepts the name of a sequence, or a prefix of such names followed by '*'.
Result<std::string> parse_keys(const std::string& entry) {
  if (entry.find('*') < entry.size() - 1) {
    return Error{in_quotes(entry) + " has a * that is not at its end: list names and prefixes"};
  }
  if (const Status valid = ticket::check_name(entry); !valid) return valid.error();
  return entry;
}

/// Returns the largest number that the option accepts. --count has a lower one for timestamps.
std::uint64_t maximum_of(Option option, const Given& given) {
  const bool takes_timestamps = given.command == CommandName::kTimestamp || given.has("timestamps");
  return option == Option("count") && takes_timestamps ? timestamp::kCountMax
                                                       : option->accepts.most;
}

}  // namespace

Values::Values(const Given& texts) : given(texts) {
  for (const OptionRow& row : kOptions) {
    if (row.accepts.field == nullptr || (!given.has(row) && row.fallback == nullptr)) continue;
    std::visit([&](auto* field) { read(row, *field); }, row.accepts.field(fields));
  }
}

std::string Values::text(Option option) const {
  if (given.has(option)) return given.all(option).front();
  return option->fallback == nullptr ? "" : option->fallback;
}

std::uint64_t Values::number(Option option) {
  const auto& [field, least, most, unit, choices, repeats] = option->accepts;
  const std::string_view form = option->value;
  if (form == "TIME") {
    const auto time = parse_duration(text(option), least, most);
    return static_cast<std::uint64_t>(parsed(option, time).count()) * unit;
  }
  if (form == "S") {
    const auto time = parse_seconds(text(option), std::chrono::nanoseconds(least),
                                    std::chrono::nanoseconds(most));
    return static_cast<std::uint64_t>(parsed(option, time).count());
  }
  const auto parse = form == "MS"   ? parse_milliseconds
                     : form == "MB" ? parse_megabytes
                                    : parse_number;
  return parsed(option, parse(text(option), least, maximum_of(option, given))) * unit;
}

std::size_t Values::choice(Option option) {
  return parsed(option, parse_choice(text(option), option->accepts.choices));
}

void Values::read(Option option, bool& to) {
  if (option->accepts.choices != nullptr) choice(option);
  to = text(option) == "yes";
}

void Values::read(Option option, std::string& to) {
  to = text(option);
  if (std::string_view(option->value) == "HOST") to = parsed(option, parse_host(to));
  if (is_socket(kOptions[option.index()])) parsed(option, unix_address(to));
}

void Values::read(Option option, std::vector<std::string>& to) {
  const std::string_view form = option->value;
  for (const std::string& list : given.all(option)) {
    for (const std::string& entry : parts_of(list)) {
      const std::string part = parsed(option, plain_entry(entry, form));
      to.push_back(form == "HOST:PORT" ? parsed(option, parse_peer(part))
                   : form == "ADDRESS" ? parsed(option, parse_server(part))
                   : form == "SITE"    ? parsed(option, parse_site(part))
                   : form == "KEYS"    ? parsed(option, parse_keys(part))
                                       : part);
    }
  }
}

void Values::read(Option option, std::uint16_t& to) {
  if (std::string_view(option->value) == "OCTAL") {
    to = parsed(option, parse_mode(text(option)));
    return;
  }
  to = static_cast<std::uint16_t>(parsed(option, parse_number(text(option), 0, 65535)));
}

void Values::read(Option option, Address& to) {
  to = parsed(option, parse_advertised(text(option)));
}

void Values::read(Option option, server::Tls& to) {
  // Convert the value with the full list of TLS modes, whose order matches the enum. The option's
  // own list of choices may omit some modes.
  if (choice(option); faults_.empty()) {
    to = static_cast<server::Tls>(parse_choice(text(option), "off accept prefer require").value());
  }
}

template <class T>
void Values::read(Option option, std::optional<T>& to) {
  read(option, to.emplace());
}

template <class T>
void Values::read(Option option, T& to) {
  if constexpr (std::is_enum_v<T>) {
    to = static_cast<T>(choice(option));
  } else {
    to = T(number(option));
  }
}

}  // namespace ticketd::cli
