// Parses option values. Errors describe the accepted values.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/address.h"
#include "base/result.h"

namespace ticketd::cli {

/// Quotes user input for an error message. Escapes control characters and truncates long text.
std::string in_quotes(std::string_view text);

/// Parses a decimal number from `least` to `most`, without a sign or spaces.
Result<std::uint64_t> parse_number(std::string_view text, std::uint64_t least, std::uint64_t most);

/// Returns true for wildcard addresses such as "0.0.0.0" and "::". A node can listen on such an
/// address, but other machines cannot connect to it.
bool is_any_address(std::string_view host);

/// Splits a list at its commas, and removes the spaces around each part. Returns at least one part.
std::vector<std::string> parts_of(std::string_view list);

/// Parses HOST:PORT, and returns its canonical form.
Result<std::string> parse_peer(std::string_view text);

/// Parses HOST:PORT like parse_peer(), or unix:PATH.
Result<std::string> parse_server(std::string_view text);

/// Parses the permissions of a file, such as "660" or "0660".
Result<std::uint16_t> parse_mode(std::string_view text);

/// Parses HOST or HOST:PORT. Without a port, returns port 0.
Result<Address> parse_advertised(std::string_view text);

/// Parses an origin as browsers send it: http://HOST or https://HOST, with an optional :PORT.
Result<std::string> parse_site(std::string_view text);

/// Parses a number of seconds, or a number with the suffix "s", "m", "h" or "d". The duration must
/// be between `least` and ten years. `least` must be 0 or 1 second.
Result<std::chrono::seconds> parse_duration(std::string_view text, std::chrono::seconds least);

/// Parses seconds with up to nine decimal places, such as "0.25", between `least` and `most`.
Result<std::chrono::nanoseconds> parse_seconds(std::string_view text,
                                               std::chrono::nanoseconds least,
                                               std::chrono::nanoseconds most);

/// Returns the index of the text in `choices`, which are separated by blanks.
Result<std::size_t> parse_choice(std::string_view text, std::string_view choices);

}  // namespace ticketd::cli
