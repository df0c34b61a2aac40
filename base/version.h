#pragma once

#include <string_view>

namespace ticketd {

/// Returns the version: "1.2.0", or "1.2.0+15.g47ce03f" for a ticketd that was built 15 commits
/// after the tag v1.2.0. The suffix is omitted in programs other than ticketd, and in builds made
/// without git tags.
std::string_view version();

/// Returns the commit from which this ticketd was built, in 40 hexadecimal digits. Returns
/// "unknown" in programs other than ticketd, and in builds made without git.
std::string_view revision();

}  // namespace ticketd
