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

// Each of the next functions parses a time or a size from `least` to `most`. The text is a bare
// number, or has units, as in "1.5s", "1h30m" and "10 GB". Values are never rounded.

/// Parses whole seconds. A bare number means seconds. The upper limit is rounded down to whole
/// days, and is never more than ten years.
Result<std::chrono::seconds> parse_duration(std::string_view text, std::uint64_t least_s = 0,
                                            std::uint64_t most_s = UINT64_MAX);

/// Parses a time with up to nine decimal places. A bare number, such as "0.25", means seconds.
Result<std::chrono::nanoseconds> parse_seconds(std::string_view text,
                                               std::chrono::nanoseconds least,
                                               std::chrono::nanoseconds most);

/// Parses whole milliseconds, which is also the unit of a bare number and of the limits.
Result<std::uint64_t> parse_milliseconds(std::string_view text, std::uint64_t least,
                                         std::uint64_t most);

/// Parses whole megabytes, which is also the unit of a bare number and of the limits. All units of
/// size are powers of 1024.
Result<std::uint64_t> parse_megabytes(std::string_view text, std::uint64_t least,
                                      std::uint64_t most);

/// Returns the index of the text in `choices`, which are separated by blanks.
Result<std::size_t> parse_choice(std::string_view text, std::string_view choices);

}  // namespace ticketd::cli
