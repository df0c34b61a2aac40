// Definitions for the parsers of all protocols.
#pragma once

#include <cstdint>

#include "base/text/ascii.h"

namespace ticketd::client {

/// Result of a function that parses the first message in the received bytes. The function removes
/// the message from its input only if it returns kWhole.
enum class Parsed : std::uint8_t { kWhole, kNeedMore, kMalformed };

/// Maximum length of an HTTP body, or of a string in a reply.
inline constexpr std::uint64_t kTextBytesMax = 1 << 20;

}  // namespace ticketd::client
