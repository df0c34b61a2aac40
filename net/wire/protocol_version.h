// The versions of the peer protocol: the fifth byte of every frame.
#pragma once

#include <cstdint>

namespace ticketd::net {

/// The version that this build tries first.
inline constexpr std::uint8_t kProtocolVersion = 9;
/// The oldest version that this build supports. Older versions are supported so that nodes can be
/// upgraded one by one.
inline constexpr std::uint8_t kOldestProtocolVersion = 2;
/// The oldest version to try over TLS. Every release with TLS supports this version.
inline constexpr std::uint8_t kOldestVersionOverTls = 3;
/// The first version that supports Probe.
inline constexpr std::uint8_t kOldestVersionOfProbes = 3;
/// The first version that supports ForwardCall.
inline constexpr std::uint8_t kOldestVersionOfForwardCalls = 4;
/// The first version in which a dialer accepts an AppendResponse from the listener.
inline constexpr std::uint8_t kOldestVersionOfAcknowledgments = 5;
/// The first version that carries the changes of Redis counters.
inline constexpr std::uint8_t kOldestVersionOfCounters = 5;
/// The first version in which members report their clocks.
inline constexpr std::uint8_t kOldestVersionOfClocks = 7;
/// The first version whose members can be fenced.
inline constexpr std::uint8_t kOldestVersionOfFences = 8;
/// The first version in which members measure their links, and count arriving bytes as contact.
inline constexpr std::uint8_t kOldestVersionOfLinkReports = 8;
/// The first version whose members claim service only with answers from a majority.
inline constexpr std::uint8_t kOldestVersionOfProvenService = 9;

/// Returns the version of the first release that has this log format.
constexpr std::uint8_t protocol_version_of(std::uint32_t log_format) {
  return static_cast<std::uint8_t>(log_format - 1);
}

}  // namespace ticketd::net
