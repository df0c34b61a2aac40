#include "http/routes/tickets.h"

#include <string>
#include <utility>
#include <variant>

#include "http/answers.h"
#include "http/exchange.h"
#include "http/routes/ticket_answers.h"
#include "services/ticket/answers.h"

namespace ticketd::http {

namespace {

bool has_names_in_parameters(const TicketRoute& route) {
  return route.path == "/seq" || route.path == "/seq/";
}

bool is_forbidden(const TicketRoute& route, const Options& options) {
  return route.method == Method::kDelete && !options.allow_delete;
}

/// Returns the error response if the client lacks the permission for one of the sequences.
std::optional<Response> refuse(const Exchange& exchange, access::Permission permission,
                               const ticket::Query& query) {
  if (const auto* listing = std::get_if<ticket::Listing>(&query)) {
    return exchange.refuse(permission, {listing->prefix, true});
  }
  for (const std::string& name : std::get<ticket::Lookup>(query).sequences) {
    if (auto refusal = exchange.refuse(permission, {name})) return refusal;
  }
  return std::nullopt;
}

/// Responds to one request when the service has answered.
struct Answerer {
  Reply reply;
  Shape shape = Shape::kNumber;
  /// Status for a redirect to the leader.
  Status moved = Status::kTemporaryRedirect;

  void operator()(const ticket::Answer& answer) const {
    const auto* done = std::get_if<ticket::Done>(&answer);
    if (done != nullptr && shape == Shape::kNumber && !done->replayed) {
      return reply.send_number(done->first);
    }
    send(answer);
  }
  [[gnu::noinline]] void send(const ticket::Answer& answer) const {
    const auto* done = std::get_if<ticket::Done>(&answer);
    if (done != nullptr) return reply.send(http::done(shape, *done), ticket::outcome_of(answer));
    if (const auto* unknown = std::get_if<services::Unknown>(&answer)) {
      const bool may_retry = reply.has_idempotency_key();
      return reply.send(outcome_unknown(*unknown, may_retry), metrics::Outcome::kUnknown);
    }
    refuse(std::get<services::Refusal>(answer));
  }
  void operator()(const ticket::QueryAnswer& answer) const {
    const auto* result = std::get_if<ticket::QueryResult>(&answer);
    if (result != nullptr) return reply.send(found(shape, *result), metrics::Outcome::kDone);
    refuse(std::get<services::Refusal>(answer));
  }
  void refuse(const services::Refusal& answer) const {
    if (answer.leader) return reply.redirect(moved, answer.leader->of("http"));
    reply.send(not_done(answer), ticket::outcome_of(answer));
  }
};

/// After a 301, many clients repeat a POST as a GET. "/" refuses that, but a named sequence would
/// return its last number, which the client would use as a new one.
RedirectMode redirect_mode(const TicketRoute& route, const Options& options) {
  if (!route.path.starts_with("/seq")) return options.redirect;
  const RedirectMode mode = options.redirect_sequences;
  return mode == RedirectMode::k301 ? RedirectMode::k307 : mode;
}

/// Handles the requests to one route.
class Handler {
 public:
  Handler(const TicketRoute& route, ticket::Api& service, const Options& options)
      : route_(route),
        service_(service),
        mode_(redirect_mode(route, options)),
        is_forbidden_(is_forbidden(route, options)),
        has_names_in_parameters_(has_names_in_parameters(route)) {}

  [[gnu::flatten]] void operator()(const Exchange& exchange) {
    Parameters given(exchange.request(), *route_.signature);
    auto parsed = route_.parse(exchange.request(), exchange.key(), given);
    auto* asked = std::get_if<ParsedRequest>(&parsed);
    if (asked == nullptr) return exchange.answer(std::get<Response>(parsed), route_.counted);
    if (is_forbidden_) return exchange.answer(delete_forbidden(), route_.counted);
    if (has_names_in_parameters_) {
      const ticket::Query& query = std::get<ticket::Read>(asked->what).query;
      if (const auto refusal = refuse(exchange, route_.needs, query)) {
        return exchange.answer(*refusal, route_.counted);
      }
    }
    ask(exchange, *asked);
  }

 private:
  /// Moves from `asked`.
  void ask(const Exchange& exchange, ParsedRequest& asked) {
    // Redirect only if this node is a follower when the request arrives. If it is the leader and
    // loses leadership later, forward the request, because a client that chose the leader may not
    // expect a redirect.
    const bool redirects =
        mode_ != RedirectMode::kProxy && !service_.leads() && exchange.may_redirect();
    const auto if_follower = redirects ? ticket::IfFollower::kRefuse : ticket::IfFollower::kForward;
    const auto* read = std::get_if<ticket::Read>(&asked.what);
    // The metrics omit reads that wait for a sequence to reach a number, because the wait says
    // nothing about the node's speed.
    const bool waits = read != nullptr && read->at_least;
    if (waits && !exchange.begin_waiting()) return exchange.answer(no_room_to_wait());
    auto* change = std::get_if<ticket::Request>(&asked.what);
    if (change != nullptr && !change->key.empty()) {
      change->user = ticket::user_number(exchange.principal().user_name());
    }
    const Reply reply = exchange.later(waits ? nullptr : route_.counted, bytes_at_most(asked));
    if (change != nullptr && asked.shape == Shape::kNumber && !redirects) {
      // The most frequent request. std::function stores a callback of this size without an
      // allocation. Without that, and without the gnu::flatten along this path, pipelines would
      // lose a fifth of their rate.
      const auto answered = [reply](const ticket::Answer& answer) { Answerer{reply}(answer); };
      static_assert(sizeof answered <= 16);
      return service_.ask(std::move(*change), if_follower, answered);
    }
    Answerer done{reply, asked.shape, redirect_status(exchange.request().method, mode_)};
    std::visit([&](auto& what) { service_.ask(std::move(what), if_follower, std::move(done)); },
               asked.what);
  }

  const TicketRoute& route_;
  ticket::Api& service_;
  const RedirectMode mode_;
  const bool is_forbidden_;
  const bool has_names_in_parameters_;
};

}  // namespace

std::vector<Route> ticket_routes(ticket::Api& service, const Options& options) {
  std::vector<Route> routes;
  for (const TicketRoute& route : kTicketRoutes) {
    // No token helps with a forbidden route, so do not ask for one.
    const auto needs = is_forbidden(route, options) ? std::nullopt : std::optional(route.needs);
    routes.push_back({.path = route.path,
                      .method = route.method,
                      .answer = Handler(route, service, options),
                      .needs = needs,
                      .has_names_in_parameters = has_names_in_parameters(route),
                      .counted = route.counted});
  }
  return routes;
}

Status redirect_status(Method method, RedirectMode mode) {
  const bool reads = method == Method::kGet || method == Method::kHead;
  if (method == Method::kPost && mode == RedirectMode::k301) {
    return Status::kMovedPermanently;
  }
  if (!reads && mode == RedirectMode::k308) {
    return Status::kPermanentRedirect;
  }
  return Status::kTemporaryRedirect;
}

}  // namespace ticketd::http
