// Recognizes messages of the peer protocol (docs/internals/protocol.md), so that faults can wait
// for them.
#pragma once

#include <cstddef>

namespace ticketd::jepsen {

/// Returns true if this IPv4 packet grants a vote. Pre-votes do not count. Does not recognize a
/// vote that is split between two packets.
bool grants_vote(const unsigned char* packet, std::size_t bytes);

/// Returns true if this IPv4 packet accepts a connection from another node.
bool accepts_connection(const unsigned char* packet, std::size_t bytes);

}  // namespace ticketd::jepsen
