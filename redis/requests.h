// Parses commands that the service or the node answers later.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <variant>
#include <vector>

#include "base/permission.h"
#include "base/result.h"
#include "redis/operations.h"
#include "redis/parser.h"
#include "services/ticket/api.h"
#include "services/ticket/request.h"

namespace ticketd::redis {

/// The format of a successful reply.
enum class Shape : std::uint8_t {
  /// The number as a simple string, such as "+42".
  kSimple,
  /// The first number that was issued.
  kNumber,
  /// The first and the last number that were issued.
  kRange,
  /// The last number of one sequence, or -1 if the sequence does not exist.
  kLast,
  /// An array with the last number of each sequence.
  kLastOfEach,

  // Commands for counters reply as they do in Redis.

  /// The last number that was issued.
  kLastTaken,
  kOkay,
  /// OK if the counter was created, or else null.
  kOkayIfNew,
  /// The number of counters that were found, created or deleted.
  kCount,
  /// The last number of one counter as a bulk string, or null.
  kValue,
  kValueOfEach,
  /// -1 if the counter exists, or else -2.
  kTimeToLive,
};

constexpr bool is_for_counters(Shape shape) { return shape >= Shape::kLastTaken; }

/// Requests that are carried out in order, with no others in between.
using Requests = std::vector<ticket::Request>;

/// A request about the cluster. This node answers it once it knows a leader.
enum class ClusterView : std::uint8_t { kSlots, kShards, kNodes };

/// A command for the ticket service.
struct ParsedCommand {
  std::variant<ticket::Request, Requests> what;
  Shape shape = Shape::kSimple;
};

/// Parses a command. The caller must have checked the number of arguments. On error, the message is
/// the complete error reply, including the Redis error code.
using ParseCommand = Result<ParsedCommand>(Arguments arguments);

ParseCommand take_ticket;  // TICKET [KEY [COUNT n] [IDEMPOTENT token] [HIGHEST n]]
ParseCommand read_last;    // TICKET.GET KEY
ParseCommand read_each;    // TICKET.MGET KEY [KEY ...]

/// Parses COUNT, IDEMPOTENT and HIGHEST, in any order, into a new `request`. COUNT changes `shape`
/// to Shape::kRange.
Status read_take_options(Arguments options, std::uint64_t count_max, ticket::Request& request,
                         Shape& shape);

/// Parses ID [ADDRESS [PREVINDEX]].
Result<MemberChange> parse_member_change(Arguments arguments);

/// Returns a request that reads the last number of each sequence in `keys`.
Result<ParsedCommand> read_sequences(Arguments keys, Shape shape);

/// Returns one request for each key of the command, which must read or change sequences.
Requests requests_of(ParsedCommand asked);
/// Carries out the requests atomically. Writes no log entry if all of them only read.
void ask_together(ticket::Api& service, Requests requests, ticket::IfFollower if_follower,
                  std::function<void(ticket::GroupAnswer)> done);
access::Permission permission_of(const ticket::Request& request);

/// Returns true if the request changes nothing, so that it can run in parallel with other reads.
bool only_reads(const ParsedCommand& asked);
/// Returns the answer to a read that has shared a log entry whose outcome is unknown.
services::Refusal refusal_of_read(const services::Unknown& unknown);

/// Maximum size of a reply with two 64-bit numbers in an array of bulk strings.
inline constexpr std::size_t kReplyBytes = 64;
/// Upper bound for the memory of the request and its reply.
std::size_t bytes_at_most(const ticket::Request& request);
std::size_t bytes_at_most(const ParsedCommand& asked);

}  // namespace ticketd::redis
