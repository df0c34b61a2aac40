// Parses the replies of all protocols.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "cli/load/work.h"
#include "cli/protocol_clients/parsed.h"

namespace ticketd::load {

/// The outcome of a request.
enum class Outcome : std::uint8_t {
  kDone,
  /// The request was not executed, and the reply redirects to the leader.
  kMoved,
  /// The request was not executed, because there is no leader.
  kNoLeader,
  /// The server refused to execute the request.
  kRefused,
  /// The server reports that the outcome is unknown.
  kUnknown,
  /// An answer that does not match the request, such as a replayed one.
  kUnexpected,
  /// The connection broke before the answer, so the outcome is unknown.
  kBroken,
  /// The answer did not arrive in time, so the outcome is unknown.
  kTimedOut,
};
inline constexpr std::size_t kOutcomes = 8;
/// Names in JSON and tables, in the order of Outcome.
inline constexpr std::array<const char*, kOutcomes> kOutcomeNames{
    "done", "moved", "no_leader", "refused", "unknown", "unexpected", "broken", "timed_out"};

struct Reply {
  Outcome outcome = Outcome::kUnexpected;
  /// True if the reply has tickets, which are then `first` to `last`. The number of a series counts
  /// as a ticket if its text has only digits.
  bool has_tickets = false;
  std::uint64_t first = 0;
  std::uint64_t last = 0;
  /// The leader's HOST:PORT, if the outcome is kMoved.
  std::string_view leader{};
  /// The text of the reply, for error messages. Not meaningful if the outcome is kDone.
  std::string_view text{};
  /// The body of an HTTP response, a whole Redis reply, or the content of a ZooKeeper frame.
  std::string_view body{};
  /// Holds `body` if it has arrived in several chunks.
  std::shared_ptr<std::string> joined{};
  /// True if the server closes the connection after this reply.
  bool close = false;
  /// Length of the reply.
  std::size_t bytes = 0;
};

/// Maximum length of a reply.
inline constexpr std::size_t kReplyBytesMax = 1 << 20;

/// Parses the reply at the front of `input`, and checks it against `work`. `reply` points into
/// `input`. If the reply is incomplete, keep the bytes in `input`, and call this function again
/// after appending more data.
client::Parsed parse_reply(const Work& work, std::string_view input, Reply& reply);

}  // namespace ticketd::load
