// The version of the log entries that leaders write, and of the snapshots made from them.
#pragma once

#include <cstdint>

namespace ticketd::raft {

/// Every release can read all formats from the oldest one to its own newest. The active format is
/// part of the Configuration, and leaders write nothing newer.
using LogFormat = std::uint32_t;

/// Has ticket commands, and configurations with a peer, an HTTP and a Redis address.
inline constexpr LogFormat kOldestLogFormat = 3;
inline constexpr LogFormat kAnyFrontEndSince = 4;
/// Older releases would promote a permanent learner if it rejoined with an empty disk.
inline constexpr LogFormat kLearnersStaySince = 4;
inline constexpr LogFormat kTreeSince = 4;
/// Older releases allow a session fewer ephemeral nodes, and delete all of them in one entry.
inline constexpr LogFormat kLargeSessionsSince = 5;
inline constexpr LogFormat kLocksSince = 5;
/// Ticket commands that serve Redis counters, or create a sequence below the usual start.
inline constexpr LogFormat kCountersSince = 6;
inline constexpr LogFormat kSeriesSince = 6;
/// Older releases would not see the deferred changes in the database.
inline constexpr LogFormat kDeferringSince = 6;
/// Series commands of version 2 (see series::LogEntry).
inline constexpr LogFormat kSeriesDatesSince = 7;
/// Older releases would not update the checksums of the database's segments.
inline constexpr LogFormat kSegmentsSince = 7;
/// A release with this format decodes the exact verdicts of series, even before it is active.
inline constexpr LogFormat kNamedRefusalsSince = 8;
/// Series commands of version 3.
inline constexpr LogFormat kMovingInSince = 8;
inline constexpr LogFormat kTakeManySince = 8;
/// Series commands of version 4.
inline constexpr LogFormat kOpenPeriodsSince = 9;
/// Ticket commands of version 4.
inline constexpr LogFormat kHighestSince = 9;
/// Lock commands of version 2, and records with the holder's time to live.
inline constexpr LogFormat kStoredTtlSince = 9;
/// Lock commands in which a waiter's newest request replaces its earlier ones.
inline constexpr LogFormat kNewestWaitSince = 10;
inline constexpr LogFormat kNewestLogFormat = 10;

}  // namespace ticketd::raft
