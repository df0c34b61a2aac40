#include "http/connection.h"

#include <algorithm>
#include <bit>
#include <functional>
#include <optional>
#include <utility>
#include <variant>

#include "base/check.h"
#include "base/digest.h"
#include "base/text/format.h"
#include "base/text/percent.h"
#include "http/answers.h"
#include "http/parser/text.h"
#include "http/server.h"
#include "net/io/slow_requests.h"

namespace ticketd::http {

namespace {

/// Returns the part of a response that these probes have sent. It grows by a byte whenever their
/// number doubles, which leaves time for a distant client's reset. All responses begin alike.
std::string_view probed_bytes(std::size_t probes) {
  return std::string_view("HTTP/1.1 ").substr(0, static_cast<unsigned>(std::bit_width(probes)));
}

struct Credentials {
  /// Empty if the client sends only a token.
  std::string name;
  std::string token;
};

/// Parses an Authorization header: Bearer (RFC 6750) or Basic (RFC 7617). For any other scheme,
/// returns a token that is never valid.
[[gnu::noinline]] Credentials read_credentials(std::string_view authorization) {
  if (authorization.empty()) return {};
  const std::size_t blank = std::min(authorization.find(' '), authorization.size());
  const std::string_view scheme = authorization.substr(0, blank);
  const std::string_view value = trimmed(authorization.substr(blank));
  if (equals_ignoring_case(scheme, "bearer")) return {"", std::string(value)};
  const auto pair = equals_ignoring_case(scheme, "basic") ? from_base64(value) : std::nullopt;
  const std::size_t colon = pair ? pair->find(':') : std::string::npos;
  if (colon == std::string::npos) return {"", "unknown"};
  return {pair->substr(0, colon), pair->substr(colon + 1)};
}

/// Returns true for a CORS preflight request from a page whose origin is listed in --web-pages.
/// Browsers send no credentials with a preflight.
bool is_preflight(const Request& request, Framing framing) {
  return request.method == Method::kOptions && !framing.site.empty();
}

[[gnu::noinline]] Response as_problem_json(Response refusal) {
  refusal.body = refusal.problem->json(refusal.status);
  refusal.type = ContentType::kProblemJson;
  return refusal;
}

/// See Framing::page_depth.
std::uint16_t page_depth_of(const Request& request) {
  if (!request.accept.is_navigation()) [[likely]] {
    return 0;
  }
  // A page's link would repeat a take as a GET, which shows the number of another client.
  if (request.method != Method::kGet && request.method != Method::kHead) return 0;
  return static_cast<std::uint16_t>(std::ranges::count(request.path(), '/'));
}

/// Returns the relative URL of the node for a page at this depth.
std::string root_of(std::uint16_t page_depth) {
  std::string root;
  while (--page_depth > 0) root += "../";
  return root;
}

/// Returns the response to a client that lacks the route's permission. Reads only the path.
std::optional<Response> check_permission(const Exchange& exchange, const Route& route) {
  if (!route.needs) return std::nullopt;
  if (route.has_names_in_parameters) {
    if (exchange.principal().may_for_some_name(*route.needs)) return std::nullopt;
    return exchange.refuse(*route.needs, {.name = "", .is_prefix = true});
  }
  std::string_view name = exchange.key();
  std::string decoded;
  if (name.find('%') != std::string_view::npos) {
    // A malformed name is checked as it was sent. The handler refuses it.
    if (auto valid = percent_decoded(name, Plus::kPlus)) name = decoded = *std::move(valid);
  }
  if (route.or_needs && exchange.may(*route.or_needs, {name})) return std::nullopt;
  return exchange.refuse(*route.needs, {name});
}

Response refuse_batch_body(const Result<std::string>& name, std::uint64_t bytes,
                           std::size_t limit) {
  if (!name) return bad_request({"the name " + name.error().message});
  if (bytes <= limit) return nothing_done(Verdict::kBusy, io::Budget::kUsedUp);
  return bad_request(
      {formatted("the body is larger than {} bytes: send the takes in several smaller batches",
                 limit)},
      Status::kContentTooLarge);
}

}  // namespace

Connection::Connection(io::Connection& connection, Server& owner)
    : connection_(connection),
      owner_(owner),
      principal_(*owner.options().guard, connection.client().address().to_string()),
      share_(owner.options().budget),
      parser_(owner.options().message, std::bind_front(&Connection::admit_large, this)) {}

void Connection::take(std::string_view& input) {
  Parsed parsed = parser_.next(input);
  if (auto* request = std::get_if<Request>(&parsed)) {
    request->secure = is_secure();
    begin(*request);
    if (!share_.empty()) {
      parser_.release_memory();
      share_.release();
    }
  } else if (const auto* error = std::get_if<RequestError>(&parsed)) {
    share_.release();
    if (!body_refusal_) push(refused(*error), {.site = known_site(error->origin)});
    connection_.end_input();
  } else if (std::holds_alternative<ExpectsContinue>(parsed)) {
    pipeline_.push_written(std::string(kContinue), {.persistent = true});
  }
}

/// Only a batch may be large. A batch that is not admitted gets its response here.
bool Connection::admit_large(const Request& head, std::uint64_t bytes) {
  const auto routed = find_route(owner_.routes(), head);
  const auto* found = std::get_if<const Route*>(&routed);
  if (found == nullptr || !(*found)->takes_batch) return false;
  const Route& route = **found;
  const auto name = percent_decoded(key_segment(route, head.path()), Plus::kPlus);
  const std::size_t limit = owner_.options().message.batch_bytes;
  const bool is_allowed = name && route.needs && principal_of(head).may(*route.needs, {*name});
  if (is_allowed && bytes <= limit && share_.resize(bytes)) return true;

  body_refusal_ = std::make_unique<Response>(refuse_batch_body(name, bytes, limit));
  Request last = head;
  last.secure = is_secure();
  last.persistent = false;
  begin(last);
  connection_.end_large_input();
  return false;
}

[[gnu::flatten]] void Connection::begin(const Request& request) {
  connection_.note_request();
  const bool persistent = request.persistent && !connection_.parting();
  const Framing framing{.http10 = request.http10,
                        .persistent = persistent,
                        .without_body = request.method == Method::kHead,
                        .wants_problem = request.accept.wants_problem(),
                        .has_idempotency_key = request.idempotency_keys > 0,
                        .page_depth = page_depth_of(request),
                        .site = known_site(request.origin)};
  if (!persistent) {
    connection_.end_input();
  }
  if (connection_.refusal()) {
    return begin_refused(request, framing);
  }
  const bool reads = request.method == Method::kGet || request.method == Method::kHead;
  if (request.of_foreign_page && !reads && framing.site.empty()) {
    owner_.options().guard->count(access::Denial::kCrossSite);
    return push(of_foreign_page(), framing);
  }
  if (is_preflight(request, framing)) return push({.preflight = true}, framing);
  const auto routed = find_route(owner_.routes(), request);
  if (const auto* response = std::get_if<Response>(&routed)) {
    return push(*response, framing);
  }
  answer(request, *std::get<const Route*>(routed), framing);
}

void Connection::answer(const Request& request, const Route& route, Framing framing) {
  if (request.may_be_rebound && framing.site.empty() && is_open_to_rebinding(request.host)) {
    owner_.options().guard->count(access::Denial::kCrossSite);
    return push(of_rebound_page(), framing);
  }
  Exchange exchange(*this, request, route, framing);
  if (auto refusal = check_permission(exchange, route)) {
    if (route.advise_refused != nullptr) route.advise_refused(exchange, *refusal);
    return exchange.answer(*refusal, route.counted);
  }
  if (connection_.refusal() && !route.is_essential) {
    return push(words_for(*connection_.refusal()), framing);
  }
  if (body_refusal_) return exchange.answer(*body_refusal_, route.counted);
  route.answer(exchange);
}

/// Handles a request on a connection that the server has refused, for instance at the connection
/// limit. Only the essential routes still work.
[[gnu::noinline]] void Connection::begin_refused(const Request& request, Framing framing) {
  connection_.end_input();
  framing.persistent = false;
  if (*connection_.refusal() == io::Reason::kTlsRequired) {
    return push(https_only(request.host), framing);
  }
  if (is_preflight(request, framing)) return push({.preflight = true}, framing);
  const auto routed = find_route(owner_.routes(), request);
  if (const auto* route = std::get_if<const Route*>(&routed)) {
    return answer(request, **route, framing);
  }
  push(words_for(*connection_.refusal()), framing);
}

[[gnu::noinline]] void Connection::push(const Response& response, Framing framing) {
  if (principal_.has_too_many_wrong_tokens()) {
    connection_.end_input();
    framing.persistent = false;
  }
  pipeline_.push_written(written(response, framing), framing);
}

void Connection::write_ready(std::string& out) {
  pipeline_.take_ready(out, owner_.writer(), owner_.requests(connection_.transport()),
                       connection_.batch_time());
  if (!next_parts_.empty() && out.empty()) ask_for_part();
}

void Connection::send_close_reason(io::Reason why) { push(words_for(why), {}); }

[[gnu::noinline]] Response Connection::words_for(io::Reason why) const {
  switch (why) {
    case io::Reason::kTooSlow:
      return too_slow(connection_.limits().request_time);
    case io::Reason::kCutShort:
      return cut_short();
    case io::Reason::kTooManyConnections:
      return too_many_connections(connection_.limits().connections);
    case io::Reason::kNotServing:
      return not_yet_admitted();
    case io::Reason::kTlsRequired:
      return https_only("");
    case io::Reason::kTlsUnknown:
      return http_only();
  }
  UNREACHABLE("unknown reason");
}

std::string Connection::written(const Response& response, Framing framing) {
  std::string bytes;
  if (response.problem && response.problem->is_counted) {
    owner_.requests(connection_.transport()).refused(name_of(response.problem->verdict));
  }
  const auto& error_page = owner_.options().error_page;
  if (response.problem && framing.wants_problem) {
    owner_.writer().write(bytes, as_problem_json(response), framing);
  } else if (response.problem && framing.page_depth > 0 && response.type != ContentType::kHtml &&
             error_page) {
    owner_.writer().write(bytes, error_page(response, root_of(framing.page_depth)), framing);
  } else {
    owner_.writer().write(bytes, response, framing);
  }
  return bytes;
}

std::string_view Connection::known_site(std::string_view origin) const {
  if (origin.empty()) return {};
  const std::vector<std::string>& known = owner_.options().web_pages;
  const auto site = std::find(known.begin(), known.end(), origin);
  return site == known.end() ? std::string_view() : *site;
}

/// Without an access file, only loopback keeps strangers out, and a browser there would let them in.
[[gnu::noinline]] bool Connection::is_open_to_rebinding(std::string_view host) const {
  return !principal_.has_access_file() && connection_.client().address().is_loopback() &&
         known_site("http://" + std::string(host)).empty();
}

// --- For handlers --------------------------------------------------------------------------------

access::Principal& Connection::principal_of(const Request& request) {
  if (request.authorization != authorization_) {
    authorization_ = request.authorization;
    const Credentials credentials = read_credentials(authorization_);
    principal_.set_token(credentials.name, credentials.token);
  }
  return principal_;
}

bool Connection::begin_answer(std::uint64_t place, metrics::Outcome outcome) {
  if (!connection_.serving()) return false;
  io::SlowRequests* slow = owner_.options().slow_requests;
  if (outcome != metrics::Outcome::kRedirected && slow != nullptr &&
      slow->is_slow(pipeline_.counted(place))) {
    log_slow(*slow, place);
  }
  pipeline_.end_as(place, outcome);
  return true;
}

void Connection::write_answer(std::uint64_t place, const Response& response) {
  std::string bytes = written(response, pipeline_.framing(place));
  drop_probed(place, bytes);
  pipeline_.answer_written(place, std::move(bytes));
}

void Connection::write_part(std::uint64_t place, std::string bytes, Reply::NextPart next) {
  drop_probed(place, bytes);
  if (next == nullptr) return pipeline_.answer_written(place, std::move(bytes));
  pipeline_.answer_partly(place, std::move(bytes));
  next_parts_.emplace(place, std::move(next));
}

/// A closed connection looks like a half-closed one until we send something. Then its other end
/// resets it, and the next write fails.
[[gnu::noinline]] void Connection::probe(std::uint64_t place) {
  if (!pipeline_.is_first(place)) return;
  const std::size_t sent = probed_bytes(probes_).size();
  connection_.output() += probed_bytes(++probes_).substr(sent);
  connection_.write_soon();
}

void Connection::drop_probed(std::uint64_t place, std::string& bytes) {
  if (probes_ == 0 || !pipeline_.is_first(place)) return;
  bytes.erase(0, probed_bytes(std::exchange(probes_, 0)).size());
}

[[gnu::noinline]] void Connection::ask_for_part() {
  if (!pipeline_.is_first(next_parts_.begin()->first)) return;
  const auto waiting = next_parts_.extract(next_parts_.begin());
  connection_.call_begun();
  waiting.mapped()(Reply(*this, waiting.key()));
}

[[gnu::noinline]] void Connection::log_slow(io::SlowRequests& slow, std::uint64_t place) {
  const std::string_view target = pipeline_.target(place);
  const std::string_view key =
      key_segment(pipeline_.route(place), target.substr(0, target.find('?')));
  // The first segment says what the key names.
  const std::string_view kind = target.substr(1, target.find_first_of("/?", 1) - 1);
  slow.log({.counted = pipeline_.counted(place),
            .protocol = is_secure() ? "https" : "http",
            .client = connection_.client().address(),
            .subject = {kind.empty() || kind == "seq" ? "sequence" : kind,
                        percent_decoded(key, Plus::kPlus).value()}});
}

}  // namespace ticketd::http
