// The commands for locks, such as GET, SET and DEL. A key is a lock, and its value is the owner.
#pragma once

#include <cstdint>
#include <string>
#include <variant>

#include "base/result.h"
#include "net/access/principal.h"
#include "redis/parser.h"
#include "redis/reply.h"

namespace ticketd::lock {
class Draft;
}

namespace ticketd::redis {

/// The simple string "OK".
struct Okay {};
/// A null, "OK", an integer, or a bulk string.
using LockReply = std::variant<std::monostate, Okay, std::int64_t, std::string>;

/// Runs a lock command from a client or a script. `principal` must have permission for every key,
/// or the command fails. Requires at least one argument. On error, the command has changed nothing,
/// and the message is the complete error reply.
Result<LockReply> run_lock_command(Arguments arguments, lock::Draft& draft,
                                   access::Principal& principal);

void reply_lock(const LockReply& value, ReplyWriter& reply);

}  // namespace ticketd::redis
