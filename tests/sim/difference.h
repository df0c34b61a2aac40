// Names the field in which an answer differs from the expected one.
#pragma once

#include <string>

#include "services/lock/request.h"
#include "services/series/request.h"
#include "services/ticket/query.h"
#include "services/tree/outcome.h"

namespace ticketd::sim {

/// Returns the first difference, such as `documents[0].number is 2, expected 3`, or an empty string
/// if there is none. Slow, so call it only for the message of a failure.
std::string difference(const series::Outcome& actual, const series::Outcome& expected);
std::string difference(const lock::Outcome& actual, const lock::Outcome& expected);
std::string difference(const lock::View& actual, const lock::View& expected);
std::string difference(const tree::Outcome& actual, const tree::Outcome& expected);
std::string difference(const ticket::QueryResult& actual, const ticket::QueryResult& expected);

}  // namespace ticketd::sim
