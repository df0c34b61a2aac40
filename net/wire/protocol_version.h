// The versions of the peer protocol: the fifth byte of every frame.
#pragma once

#include <cstdint>
#include <string_view>

namespace ticketd::net {

inline constexpr std::uint8_t kProtocolVersion = 10;
/// Release 2.0.0 gives this version to the Raft messages that wait for a connection, and to a
/// refusal before the first frame. They have the layout of version 10. It is never written.
inline constexpr std::uint8_t kQueuedFramesVersion = 9;

/// Advice for users of a program that is older than the last release.
inline constexpr std::string_view kUpgradeAdvice =
    "members and commands must run ticketd 2.0.0 or later, so upgrade an older cluster to 2.0.0 "
    "first";

}  // namespace ticketd::net
