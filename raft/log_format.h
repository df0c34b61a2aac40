// The version of the log entries that leaders write, and of the snapshots made from them.
#pragma once

#include <cstdint>

namespace ticketd::raft {

/// Every release can read all formats from the oldest one to its own newest. The active format is
/// part of the Configuration, and leaders write nothing newer. docs/operating/upgrading.md says
/// what each format has added.
using LogFormat = std::uint32_t;

/// In this format a member has only a peer, an HTTP and a Redis address.
inline constexpr LogFormat kOldestLogFormat = 3;
inline constexpr LogFormat kAnyFrontEndSince = 4;
/// Older releases would not see the deferred changes in the database.
inline constexpr LogFormat kDeferringSince = 6;
/// Older releases would not update the checksums of the database's segments.
inline constexpr LogFormat kSegmentsSince = 7;
/// The format of the last release. A leader on older data activates it before it writes anything
/// else. Old entries are still applied by their own rules.
inline constexpr LogFormat kOldestWrittenLogFormat = 11;
/// A recovery raises the tree's zxids to the clock.
inline constexpr LogFormat kZxidsFromClockSince = 11;
inline constexpr LogFormat kTimestampsSince = 12;
/// The state has the addresses of the cluster that was recovered or restored.
inline constexpr LogFormat kOldAddressesSince = 12;
inline constexpr LogFormat kNewestLogFormat = 12;

}  // namespace ticketd::raft
