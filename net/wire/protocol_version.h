// The versions of the peer protocol: the fifth byte of every frame.
#pragma once

#include <cstdint>
#include <string_view>

namespace ticketd::net {

inline constexpr std::uint8_t kProtocolVersion = 10;
/// The version of the last release, 1.3.0. Its listener hangs up on a newer first frame, so a
/// dialer then tries this version.
inline constexpr std::uint8_t kPreviousProtocolVersion = 9;
/// Every release can decode this version. So 1.3.0 uses it for the frames that wait for a
/// connection, such as a snapshot's first chunk, and for some refusals.
inline constexpr std::uint8_t kFirstProtocolVersion = 2;

/// Advice for users of a program that is older than the last release.
inline constexpr std::string_view kUpgradeAdvice =
    "members and commands must run ticketd 1.3.0 or later, so upgrade an older cluster to 1.3.0 "
    "first";

}  // namespace ticketd::net
