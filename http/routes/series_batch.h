// Reads the JSON body of a batch. Copies no field, because the event loop waits meanwhile.
#pragma once

#include <optional>
#include <string_view>

#include "http/response.h"
#include "services/series/request.h"

namespace ticketd::http::series_handlers {

/// Sets the takes and `highest` of `batch`. Returns the refusal if the body is malformed.
std::optional<Response> read_batch(std::string_view body, series::TakeMany& batch);

}  // namespace ticketd::http::series_handlers
