// Responses to requests for the ticket service.
#pragma once

#include "http/response.h"
#include "http/routes/ticket_requests.h"
#include "services/ticket/query.h"
#include "services/ticket/request.h"

namespace ticketd::http {

/// Returns 200 with the ticket numbers, or 404 after an attempt to delete an unknown sequence. In
/// JSON, numbers that may exceed 2^53 are written as strings.
Response done(Shape shape, const ticket::Done& answer);
/// 200 with the result, and the log index of the state that was read. Names created through other
/// protocols may contain invalid UTF-8, which JSON responses replace with U+FFFD.
Response found(Shape shape, const ticket::QueryResult& result);

/// 400. Existing clients expect exactly this text, without a newline.
Response empty_lookup();
/// 403, because this node does not allow clients to delete sequences.
Response delete_forbidden();
/// 415, because the keys must be sent as a form.
Response not_a_form();
/// Returns 403, 409, 422, 503 or 507 for a request that changed nothing.
Response not_done(const services::Refusal& answer);
/// Returns 504 for a request that may or may not have taken a ticket.
Response outcome_unknown(const services::Unknown& answer, bool may_retry);

}  // namespace ticketd::http
