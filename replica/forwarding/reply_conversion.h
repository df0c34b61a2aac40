// Converts answers of the ticket service to replies of the peer protocol and back. Preserves the
// reason for a refusal, so that a follower's front end can report it.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "net/wire/call.h"
#include "services/ticket/request.h"

namespace ticketd::replica {

/// Returns the reply for a member that forwarded the request, or for a client on the peer port.
net::Reply to_reply(const ticket::Answer& answer);
net::Reply to_reply(const ticket::GroupAnswer& answer);
net::Reply to_reply(const ticket::QueryAnswer& answer);

/// Converts the leader's reply for a local front end. An unexpected reply means that the outcome is
/// unknown.
ticket::Answer to_answer(const net::Reply& reply);
/// Returns the answers to a ForwardCall with `count` requests. An error applies to all of them.
std::vector<ticket::Answer> to_answers(const net::Reply& reply, std::size_t count);
/// For a ticket::Lookup, `names` is the number of sequences that the reply must contain.
ticket::QueryAnswer to_query_answer(const net::Reply& reply, std::optional<std::size_t> names = {});

}  // namespace ticketd::replica
