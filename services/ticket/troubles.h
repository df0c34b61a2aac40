// What the ticket service reports in the status.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace ticketd::ticket {

/// The reasons why a healthy cluster refuses takes.
struct Troubles {
  /// True if the table of idempotency keys has no room. Only the leader knows that.
  bool are_keys_full = false;
  /// See services::BehindWatch::names().
  std::vector<std::string> behind{};

  bool operator==(const Troubles&) const = default;
};

/// Returns an empty string if there are no troubles.
std::string encode(const Troubles& troubles);
/// Accepts untrusted bytes, and returns no troubles if they are malformed.
Troubles decode_troubles(std::string_view bytes);

}  // namespace ticketd::ticket
