// The version of the log entries that leaders write, and of the snapshots made from them.
#pragma once

#include <cstdint>

namespace ticketd::raft {

/// Every release can read all formats from the oldest one to its own newest. The active format is
/// part of the Configuration, and leaders write nothing newer.
///
///   3  ticket commands; configurations with a peer, an HTTP and a Redis address (first release)
///   4  commands of other services; configurations with any front end, and with learners that stay
///      learners
///   5  more ephemeral nodes for each session of the tree; commands of the lock service
///   6  ticket commands that create a sequence below the start value of new sequences, or serve
///      Redis counters; commands of the series service
///   7  series commands of version 2 (see series::Batch)
///   8  the same entries; tells in a handshake that a node has peer protocol 7
using LogFormat = std::uint32_t;

inline constexpr LogFormat kOldestLogFormat = 3;
inline constexpr LogFormat kNewestLogFormat = 8;
/// The first log format that supports permanent learners. Older releases would promote such a
/// learner if it rejoined with an empty disk.
inline constexpr LogFormat kLearnersStaySince = 4;

}  // namespace ticketd::raft
