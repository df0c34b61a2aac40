// The commands for counters, such as INCR, GET and SET. A counter is a named sequence.
#pragma once

#include <span>
#include <string_view>

#include "base/result.h"
#include "redis/commands.h"
#include "redis/counters/counter_keys.h"
#include "redis/reply.h"
#include "redis/requests.h"

namespace ticketd::redis {

ParseCommand increment;  // INCR KEY, INCRBY KEY n

/// Returns the meaning that a command of commands() has for its keys: GET of a counter is not the
/// same command as GET of a lock. The caller must have checked the number of arguments. On error,
/// the message is the complete error reply.
Result<const Command*> command_for_keys(const Command& command, Arguments arguments,
                                        const CounterKeys& counters);

/// Call this before a command without NX takes a free lock. Fails if the owner is a number: such a
/// command is meant for a counter that --redis-counters lacks, and that counter would later begin
/// at 1. On error, the message is the complete error reply.
Status check_meant_as_lock(std::string_view name, std::string_view owner);

/// Returns the result of a command with one answer for each key. All of them must be ticket::Done.
Value counter_value(Shape shape, std::span<const ticket::Answer> answers);

}  // namespace ticketd::redis
