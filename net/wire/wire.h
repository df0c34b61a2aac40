// The frame header and the limits of the peer protocol. docs/internals/protocol.md describes the
// format.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "net/tls/cluster_key.h"
#include "raft/configuration.h"
#include "raft/entry.h"
#include "services/limits.h"
#include "services/ticket/change.h"
#include "services/ticket/query.h"

namespace ticketd::net {

/// The header before every payload, little-endian:
///
///   offset 0   magic      4 bytes  "tktd"
///   offset 4   version    1 byte   kProtocolVersion
///   offset 5   type       1 byte   FrameType
///   offset 6   check      2 bytes  low 16 bits of XXH64 (seed 0) of version, type and length
///   offset 8   length     4 bytes  of the payload
///   offset 12  checksum   8 bytes  XXH64 of the payload, seeded with bytes 4 to 11 as a number
///
/// `check` exposes a corrupt length before the receiver waits for that many bytes. The seed makes
/// `checksum` cover the header too, so that a corrupt type cannot go unnoticed.
inline constexpr std::string_view kMagic = "tktd";
inline constexpr std::size_t kVersionOffset = 4;
inline constexpr std::size_t kTypeOffset = 5;
inline constexpr std::size_t kCheckOffset = 6;
inline constexpr std::size_t kLengthOffset = 8;
inline constexpr std::size_t kChecksumOffset = 12;
inline constexpr std::size_t kHeaderBytes = 20;

enum class FrameType : std::uint8_t {
  kHello = 0x01,
  kClientHello = 0x02,
  kWelcome = 0x03,
  kRefused = 0x04,
  kProbe = 0x05,
  kProbed = 0x06,

  kVoteRequest = 0x10,
  kVoteResponse = 0x11,
  kAppendRequest = 0x12,
  kAppendResponse = 0x13,
  kHeartbeatRequest = 0x14,
  kHeartbeatResponse = 0x15,
  kSnapshotRequest = 0x16,
  kSnapshotResponse = 0x17,
  kTimeoutNowRequest = 0x18,

  kMemberStatus = 0x20,

  kRequest = 0x30,
  kResponse = 0x31,
};

/// Returns the name of the message in a frame of this type, or nullptr if the type is unknown.
const char* to_string(FrameType type);

// Maximum payload sizes, depending on the sender. Larger frames are refused before they are read.
inline constexpr std::size_t kHandshakeBytesMax = 4 << 10;
/// Limit for requests from clients, which may be as large as any ServiceCall.
inline constexpr std::size_t kRequestBytesMax = services::kMaxCallBytes + 64;
/// Commands keep their requests below this size, except for batches of takes.
inline constexpr std::size_t kUsualRequestBytesMax = 128 << 10;
/// Limit for responses to clients and members.
inline constexpr std::size_t kResponseBytesMax = 1536 << 10;
inline constexpr std::size_t kMemberBytesMax = 8 << 20;

// Bounds on parts of messages.
inline constexpr std::size_t kEntriesMax = kMemberBytesMax / raft::Entry::kFlatCharge;
/// Maximum length of texts for the user. Longer ones are truncated when they are sent.
inline constexpr std::size_t kProseBytesMax = 1 << 10;
inline constexpr std::size_t kVersionTextBytesMax = 64;
inline constexpr std::size_t kTokenBytesMax = 64;
/// Maximum length of the ids of all cluster keys in a key file, separated by commas.
inline constexpr std::size_t kKeyNamesBytesMax =
    tls::kClusterKeysMax * (tls::ClusterKey::kIdentityBytes + 2);
inline constexpr std::size_t kBackupPieceBytesMax = 256 << 10;
/// Maximum total length of the names in a reply to a lookup or a listing.
inline constexpr std::size_t kFoundBytesMax = ticket::kMaxListed * ticket::kMaxNameBytes;
/// Exclusive limit for outgoing terms and indexes. The sum of two such values cannot overflow.
inline constexpr std::uint64_t kNumberEnd = std::uint64_t{1} << 63;
/// Exclusive limit for incoming terms and indexes. This limit is below kNumberEnd, so that a node
/// can still increment a value that it has received.
inline constexpr std::uint64_t kReadNumberEnd = std::uint64_t{1} << 62;

static_assert(kHandshakeBytesMax < kRequestBytesMax && kRequestBytesMax < kResponseBytesMax &&
              kResponseBytesMax < kMemberBytesMax);
static_assert(kProseBytesMax + 64 < kHandshakeBytesMax,
              "a Refused message must fit in a handshake frame");
static_assert(kProseBytesMax + 192 +
                      raft::Configuration::kMaxFounders * (raft::Addresses::kMaxAddressBytes + 2) <
                  kHandshakeBytesMax,
              "a Probed message must fit in a handshake frame");
static_assert(services::kMaxCallBytes + 64 <= kResponseBytesMax,
              "a service's reply must fit in a response frame");
// Each name is preceded by its length, in 2 bytes. In replies, an optional number follows each
// name.
static_assert(ticket::kMaxLookupBytes + ticket::kMaxLookupNames * 2 + 64 <= kRequestBytesMax,
              "the longest lookup query must fit in a request frame");
static_assert(ticket::kMaxLookupBytes <= kFoundBytesMax &&
                  ticket::kMaxListed <= ticket::kMaxLookupNames &&
                  kFoundBytesMax + ticket::kMaxLookupNames * (2 + 1 + 10) + 64 <= kResponseBytesMax,
              "the longest answer to a query must fit in a response");

}  // namespace ticketd::net
