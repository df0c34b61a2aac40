// Rules for repeating calls whose outcome is unknown.
#pragma once

#include "net/wire/call.h"

namespace ticketd::net {

/// Returns true for idempotent calls: reads, upgrades, joins (which have a token), and changes with
/// an idempotency key.
bool is_idempotent(const Call& call);

/// Returns true if the reply comes from the state machine. If a call with an idempotency key or a
/// CallId was retried, only such a reply reveals whether an earlier attempt succeeded.
bool is_verdict(const Reply& reply);

}  // namespace ticketd::net
