// Turns the outcomes of the series service into responses.
#pragma once

#include <functional>
#include <string>

#include "http/exchange.h"
#include "http/response.h"
#include "services/series/series.h"

namespace ticketd::http::series_handlers {

using series::Outcome;

/// Describes an outcome that is not a refusal.
using Describe = Response(const Outcome& outcome, bool wants_json);
using Format = std::function<Describe>;

Describe defined, summarized, closed, deleted, numbered, voided, page_of_numbers, numbered_batch;
/// A refusal that is about a document describes it, if the client prefers JSON.
Response not_done(const Outcome& outcome, bool wants_json);
/// `has_after` is true if the request has the parameter `after`.
Response with_periods(const Outcome& outcome, bool wants_json, bool has_after);
Response page_of_series(const Outcome& page, bool wants_json, bool has_after);
Response found_reference(const std::string& reference, const Outcome& outcome, bool wants_json);
Response found_number(const std::string& text, const Outcome& outcome, bool wants_json);

void respond(const Reply& reply, const series::Answer& answer, services::Effect effect,
             const Format& format, bool wants_json);

}  // namespace ticketd::http::series_handlers
