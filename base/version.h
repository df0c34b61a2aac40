#pragma once

#include <string_view>

namespace ticketd {

/// Returns the version, such as "1.2.0". A build from 15 commits after that tag returns
/// "1.2.0+15.g47ce03f". Only the ticketd program gets this suffix, and only if git tags were
/// available.
std::string_view version();

/// Returns the commit from which this ticketd was built, in 40 hexadecimal digits. Returns
/// "unknown" in programs other than ticketd, and in builds made without git.
std::string_view revision();

}  // namespace ticketd
