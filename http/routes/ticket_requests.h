// Parses HTTP requests for the ticket service.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <variant>

#include "http/request.h"
#include "http/response.h"
#include "http/routes/parameters.h"
#include "services/ticket/query.h"
#include "services/ticket/request.h"

namespace ticketd::http {

/// The format of a successful response.
enum class Shape : std::uint8_t {
  /// The first number.
  kNumber,
  /// A range, written as FIRST-LAST.
  kRange,
  /// JSON with a range of tickets: {"first":...}
  kTicketJson,
  /// The last number of the deleted sequence, or 404.
  kRemoved,
  /// The last number of one sequence, or -1.
  kLast,
  /// JSON with the last number of each sequence: {"a":1}
  kLookup,
  /// Like kLookup, with the numbers as strings: {"a":"1"}
  kLookupOfStrings,
  /// JSON with one page of the list of sequences: {"sequences":...}
  kPage,
};

/// A valid request to the service, and the format of its response.
struct ParsedRequest {
  std::variant<ticket::Request, ticket::Read> what;
  Shape shape = Shape::kNumber;
};

/// Parses a request to a route, or returns the error response if it is invalid. `key` is the path
/// segment at "{key}", still percent-encoded.
using ParseRequest = std::variant<ParsedRequest, Response>(const Request& request,
                                                           std::string_view key, Parameters& given);

ParseRequest take_numbers;
ParseRequest advance_sequence;
ParseRequest remove_sequence;
ParseRequest read_sequence;
ParseRequest look_up_sequences;
ParseRequest list_sequences;

/// Parses the parameters of a take, from a sequence or of timestamps. Returns the format of its
/// response. Leaves `count` and `highest` unchanged if they are not given.
Shape read_take(const Request& request, Parameters& given, std::uint64_t count_max,
                std::uint64_t& count, std::optional<std::uint64_t>& highest);

/// Parses the parameters that select a page of the list.
ticket::Listing read_listing(Parameters& given);

/// Upper bound for the memory of the request and its response.
std::size_t bytes_at_most(const ParsedRequest& asked);

}  // namespace ticketd::http
