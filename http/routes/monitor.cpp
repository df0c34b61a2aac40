#include "http/routes/monitor.h"

#include <algorithm>
#include <utility>

#include "base/text/format.h"
#include "http/exchange.h"
#include "http/openapi.h"
#include "http/routes/parameters.h"
#include "http/routes/ticket_requests.h"

namespace ticketd::http {

namespace {

constexpr std::string_view kProbeNames[] = {"verbose"};
constexpr std::string_view kStatusNames[] = {"prefix", "after", "limit", "series", "document"};

/// Answers a health check with the result of `check`, which takes the parameter `verbose`.
void answer_probe(const Exchange& exchange, const auto& check) {
  const Parameters given(exchange.request(), {.names = kProbeNames});
  exchange.answer(given.refusal() ? *given.refusal() : check(given.text("verbose").has_value()));
}

std::string line_of(const Check& check) {
  return check.fault.empty() ? formatted("ok {}\n", check.name)
                             : formatted("no {}: {}\n", check.name, check.fault);
}

/// Lists all checks if requested, otherwise only the failed ones.
Response ready(const std::vector<Check>& checks, bool verbose) {
  const bool is_ready = std::all_of(checks.begin(), checks.end(),
                                    [](const Check& check) { return check.fault.empty(); });
  Response response{.status = is_ready ? Status::kOk : Status::kServiceUnavailable,
                    .retry = !is_ready};
  for (const Check& check : checks) {
    if (verbose || !check.fault.empty()) response.body += line_of(check);
  }
  if (response.body.empty()) response.body = "ok\n";
  return response;
}

/// Sends an HTML page to browsers, and JSON to other clients.
void show_status(const Exchange& exchange, Monitor& monitor) {
  Parameters given(exchange.request(), {.names = kStatusNames});
  ticket::Listing sequences = read_listing(given);
  // The section about series reads these two, but cannot refuse the request.
  for (const char* name : {"series", "document"}) given.short_text(name, ticket::kMaxNameBytes);
  if (given.refusal()) return exchange.answer(*given.refusal());
  const Reply reply = exchange.later(nullptr, bytes_at_most({.what = ticket::Read{sequences}}));
  const auto done = [reply](const Response& response) { reply.send(response); };
  if (!exchange.request().accept.prefers(Media::kHtml, Media::kJson)) return monitor.status(done);
  // The list is only shown to clients that may read every sequence with this prefix.
  if (!exchange.may(access::Permission::kRead, {sequences.prefix, true})) sequences.limit = 0;
  monitor.status_page(exchange, std::move(sequences), done);
}

/// Takes a person who may only read to the register, because "/" has led here.
void lead_to_register(const Exchange& exchange, Response& refusal) {
  if (refusal.status != Status::kForbidden ||
      !exchange.request().accept.prefers(Media::kHtml, Media::kJson) ||
      !exchange.principal().may_for_some_name(access::Permission::kRead)) {
    return;
  }
  refusal.body =
      "<!doctype html><html lang=\"en\"><meta http-equiv=\"refresh\" content=\"0;url=register\">"
      "<title>ticketd</title><p>The status needs the permission observe. You may read "
      "<a href=\"register\">the register</a>.</p></html>\n";
  refusal.type = ContentType::kHtml;
  refusal.policy = "default-src 'none'; frame-ancestors 'none'";
}

}  // namespace

std::vector<Route> monitor_routes(Monitor& monitor) {
  const auto get = [](std::string_view path, std::function<void(Exchange&)> answer) {
    return Route{.path = path, .method = Method::kGet, .answer = std::move(answer)};
  };
  Route description = get("/openapi.json", [](Exchange& exchange) {
    exchange.answer(
        {.body = std::string(openapi_json()), .type = ContentType::kJson, .constant = true});
  });
  Route metrics = get("/metrics", [&monitor](Exchange& exchange) {
    exchange.answer({.body = monitor.metrics(), .type = ContentType::kMetrics});
  });
  Route live = get("/livez", [](Exchange& exchange) {
    // Always report success. A failed liveness check triggers a restart, which only helps if the
    // node is too stuck to respond at all.
    answer_probe(exchange, [](bool verbose) {
      return Response{.body = verbose ? "ok event loop\n" : "ok\n"};
    });
  });
  Route ready = get("/readyz", [&monitor](Exchange& exchange) {
    answer_probe(exchange, [&](bool verbose) { return http::ready(monitor.checks(), verbose); });
  });
  Route status = get("/status", [&monitor](Exchange& exchange) { show_status(exchange, monitor); });
  metrics.needs = status.needs = access::Permission::kObserve;
  status.advise_refused = lead_to_register;
  metrics.is_essential = live.is_essential = ready.is_essential = true;
  return {std::move(description), std::move(metrics), std::move(live), std::move(ready),
          std::move(status)};
}

}  // namespace ticketd::http
