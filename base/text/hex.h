// Formats ids and digests.
#pragma once

#include <cstdint>
#include <string>

#include "base/text/format.h"

namespace ticketd {

/// Returns 16 hexadecimal digits.
inline std::string hex(std::uint64_t value) { return formatted("{:016x}", value); }

}  // namespace ticketd
