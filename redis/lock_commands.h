// The commands for locks, such as GET, SET and DEL. A key is a lock, and its value is the owner.
#pragma once

#include <cstdint>

#include "base/result.h"
#include "net/access/principal.h"
#include "redis/commands.h"
#include "redis/counters/counter_keys.h"
#include "redis/reply.h"

namespace ticketd::lock {
class Draft;
}

namespace ticketd::redis {

/// Runs a command for which is_lock_command() is true. The caller must have checked the number of
/// arguments. `principal` must have permission for every key, or the command fails. On error, the
/// command has changed nothing, and the message is the complete error reply. EXPIREAT and PEXPIREAT
/// subtract `wall_clock_ms` from their date to get a time to live. They fail if it is 0.
Result<Value> run_lock_command(const Command& command, Arguments arguments, lock::Draft& draft,
                               access::Principal& principal, std::int64_t wall_clock_ms);

/// Returns the command for locks or counters that a redis.call() names. Requires an argument.
Result<const Command*> command_of_script(Arguments arguments, const CounterKeys& counters);

/// Returns true if Redis would refuse the command too. A script must not catch any other error,
/// because it would then go on to a result that Redis does not give.
bool fails_in_redis_too(const Error& error);

}  // namespace ticketd::redis
