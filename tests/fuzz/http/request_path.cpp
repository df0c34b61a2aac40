// libFuzzer target for HTTP requests. Passes the input through the parser, the router and the
// request handlers, as a connection does, and checks their invariants.
//
// The first byte of an input sets how many bytes are fed to the parser at a time.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/check.h"
#include "base/utf8.h"
#include "http/answers.h"
#include "http/parser/parser.h"
#include "http/router.h"
#include "http/routes/ticket_answers.h"
#include "http/routes/tickets.h"
#include "http/target.h"

namespace ticketd::http {
namespace {

/// The limits are small, so that the fuzzer reaches them.
constexpr MessageLimits kLimits{.header_bytes = 512, .body_bytes = 256};

/// A service that is never called.
class NoService final : public ticket::Api {
 public:
  bool leads() const override { return false; }
  void ask(ticket::Request&&, ticket::IfFollower, std::function<void(ticket::Answer)>) override {}
  void ask(std::vector<ticket::Request>, ticket::IfFollower,
           std::function<void(ticket::GroupAnswer)>) override {}
  void ask(ticket::Read, ticket::IfFollower, std::function<void(ticket::QueryAnswer)>) override {}
};

const std::vector<Route>& routes() {
  static NoService service;
  static const std::vector<Route> all = ticket_routes(service, {});
  return all;
}

void check_key(std::string_view key) { ENSURE(key.empty() || ticket::is_key(key)); }

void check_sequence(std::string_view name) {
  ENSURE_LE(name.size(), ticket::kMaxNameBytes);
  ENSURE(is_utf8(name));
}

void check_change(const Route& route, const ticket::Request& request) {
  check_sequence(request.sequence);
  ENSURE(request.sequence.empty() == (route.path == "/"));
  check_key(request.key);
  switch (request.kind) {
    case ticket::Kind::kTake:
      ENSURE(request.value >= 1 && request.value <= ticket::kMaxCount);
      return;
    case ticket::Kind::kAdvance:
      return;
    case ticket::Kind::kRemove:
      ENSURE(request.value == 0 && request.key.empty());
      return;
    default:
      UNREACHABLE("no HTTP client can ask for this change");
  }
}

void check_query(const ticket::Query& query) {
  if (const auto* listing = std::get_if<ticket::Listing>(&query)) {
    check_sequence(listing->prefix);
    check_sequence(listing->after);
    ENSURE(listing->limit >= 1 && listing->limit <= ticket::kMaxListed);
    return;
  }
  auto sequences = std::get<ticket::Lookup>(query).sequences;
  ENSURE(!sequences.empty());
  ticket::QueryResult result;
  for (const std::string& name : sequences) {
    check_sequence(name);
    ENSURE(!name.empty());
    result.found.push_back({name, ~std::uint64_t{0}});
  }
  // The response must not be larger than bytes_at_most() predicts.
  const std::size_t bound = bytes_at_most({.what = ticket::Read{query}, .shape = Shape::kLookup});
  ENSURE_LE(found(Shape::kLookup, result).body.size(), bound);
  std::sort(sequences.begin(), sequences.end());
  ENSURE(std::adjacent_find(sequences.begin(), sequences.end()) == sequences.end());
}

/// Returns the encoded response, after checking that it is well-formed.
std::string describe(const Response& response) {
  const ResponseWriter writer("fuzz");
  std::string out;
  writer.write(out, response, {.persistent = true});
  const std::size_t head = out.find("\r\n\r\n");
  ENSURE(head != std::string::npos);
  // No request can insert a line break into the headers.
  for (std::size_t at = 0; at < head; ++at) {
    const bool line_end = out[at] == '\r' && out[at + 1] == '\n';
    const bool after_return = out[at] == '\n' && out[at - 1] == '\r';
    ENSURE(line_end || after_return || (out[at] >= ' ' && out[at] < 0x7f));
  }
  ENSURE_EQ(out.substr(head + 4), response.body);
  return out;
}

std::string describe(const Route& route, const Request& request) {
  const TicketRoute& row = kTicketRoutes[&route - routes().data()];
  Parameters given(request, *row.signature);
  auto parsed = row.parse(request, key_segment(route, request.path()), given);
  if (const auto* response = std::get_if<Response>(&parsed)) {
    ENSURE(response->status == Status::kBadRequest ||
           response->status == Status::kUnsupportedMediaType);
    return describe(*response);
  }
  const ParsedRequest& asked = std::get<ParsedRequest>(parsed);
  std::string result(route.path);
  if (const auto* change = std::get_if<ticket::Request>(&asked.what)) {
    check_change(route, *change);
    result += " " + change->sequence + " " + std::to_string(change->value) + " " + change->key;
  } else {
    const ticket::Query& query = std::get<ticket::Read>(asked.what).query;
    check_query(query);
    if (const auto* lookup = std::get_if<ticket::Lookup>(&query)) {
      for (const std::string& name : lookup->sequences) {
        result += " " + name;
      }
    }
  }
  describe(
      redirect(redirect_status(request.method, RedirectMode::k301), "http://l:1", request.target));
  const auto* read = std::get_if<ticket::Read>(&asked.what);
  const bool is_stale = read != nullptr && read->stale;
  return result + " " + std::to_string(static_cast<int>(asked.shape)) + (is_stale ? "!" : ".");
}

/// Describes a request and its result.
std::string describe(const Request& request) {
  ENSURE(request.target.starts_with('/') || request.target == "*");
  ENSURE_LE(request.target.size(), kLimits.header_bytes);
  ENSURE_LE(request.body.size(), kLimits.body_bytes);
  std::string result = std::string(request.target) + " " + std::string(request.host) + " " +
                       std::string(request.idempotency_key) + " " + std::string(request.body) +
                       (request.persistent ? " keep" : "") + (request.http10 ? " 1.0 " : " ");
  const auto routed = find_route(routes(), request);
  if (const auto* response = std::get_if<Response>(&routed)) {
    return result + describe(*response);
  }
  return result + describe(*std::get<const Route*>(routed), request);
}

/// Returns the results of parsing the bytes in pieces of `size`, or in one piece if it is 0.
std::vector<std::string> read_in_pieces(std::string_view bytes, std::size_t size) {
  Parser parser(kLimits);
  std::vector<std::string> result;
  while (!bytes.empty()) {
    // Copy the piece, so that AddressSanitizer detects reads past its end and dangling views.
    const std::string_view piece = bytes.substr(0, size == 0 ? bytes.size() : size);
    const std::vector<char> copy(piece.begin(), piece.end());
    bytes.remove_prefix(piece.size());
    std::string_view input(copy.data(), copy.size());
    while (!input.empty()) {
      const std::size_t before = input.size();
      const Parsed parsed = parser.next(input);
      ENSURE_LE(input.size(), before);
      if (const auto* request = std::get_if<Request>(&parsed)) {
        result.push_back(describe(*request));
      } else if (const auto* error = std::get_if<RequestError>(&parsed)) {
        describe(refused(*error));
        // Leave out the error text, because which error is found first may depend on the split.
        result.push_back("refused");
        return result;
      } else if (std::holds_alternative<NeedMore>(parsed)) {
        ENSURE(input.empty());
      }
    }
  }
  result.push_back(parser.in_request() ? "more" : "end");
  return result;
}

}  // namespace
}  // namespace ticketd::http

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace ticketd::http;
  if (size == 0) {
    return 0;
  }
  const std::string bytes(data + 1, data + size);
  const auto whole = read_in_pieces(bytes, 0);
  ENSURE(read_in_pieces(bytes, 1) == whole);
  ENSURE(read_in_pieces(bytes, 2 + data[0]) == whole);
  return 0;
}
