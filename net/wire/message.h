// All messages on the peer port, as typed values. docs/internals/protocol.md and net/wire/fields.h
// describe their encoding.
#pragma once

#include <variant>

#include "net/wire/call.h"
#include "net/wire/handshake.h"
#include "net/wire/status.h"
#include "raft/message.h"

namespace ticketd::net {

/// Raft messages do not name their sender and receiver, because the handshake has already
/// identified both.
using Frame = std::variant<Hello, ClientHello, Welcome, Refused, Probe, Probed, raft::Message,
                           MemberStatus, Request, Response>;

}  // namespace ticketd::net
