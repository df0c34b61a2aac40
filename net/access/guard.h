// The current access rules of a node, and counters for refused requests.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "net/access/rules.h"

namespace ticketd::access {

/// Why a request was refused.
enum class Denial : std::uint8_t {
  /// A token is required, and the client has sent none.
  kNoToken,
  kWrongToken,
  /// The user lacks the permission.
  kNoRight,
  /// The request comes from a web page of a different site (CSRF).
  kCrossSite,
};
inline constexpr std::size_t kDenials = 4;

/// Holds the access rules that apply now, and counts refusals. Shared by all front ends of a node.
/// Use only on the event loop's thread.
class Guard {
 public:
  using Clock = std::chrono::steady_clock;

  /// Grants everybody all permissions.
  Guard() : Guard(Rules::without_file({Permission::kAdmin})) {}
  explicit Guard(Rules rules) : rules_(std::move(rules)) {}

  /// Replaces the rules for all further requests, including those on open connections.
  void install(Rules rules);
  const Rules& rules() const { return rules_; }
  /// A number that changes with each install().
  std::uint64_t generation() const { return generation_; }

  void count(Denial why) { ++denied_[static_cast<std::size_t>(why)]; }
  /// Number of requests that were refused for the reason `why` since the node started.
  std::uint64_t denied(Denial why) const { return denied_[static_cast<std::size_t>(why)]; }

  /// Counts a wrong token, and logs at most one line per minute for each address.
  void count_wrong_token(const std::string& address, Clock::time_point now = Clock::now());

 private:
  /// Maximum number of addresses to remember, so that clients with many addresses cannot exhaust
  /// memory.
  static constexpr std::size_t kAddressesMax = 1'000;
  struct WrongTokens {
    std::uint64_t not_logged = 0;
    Clock::time_point next_line{};
  };

  Rules rules_;
  std::uint64_t generation_ = 0;
  std::array<std::uint64_t, kDenials> denied_{};
  std::map<std::string, WrongTokens> wrong_;
};

}  // namespace ticketd::access
