#include <string>

#include "http/answers.h"
#include "http/exchange.h"
#include "http/target.h"
#include "tests/counter/front_ends.h"

namespace ticketd::counter {

namespace {

void ask(Counter& counter, Request request, const http::Exchange& exchange) {
  const bool reads = request.amount == 0;
  const metrics::Operation* counted = reads ? &kReadOperation : &kAddOperation;
  const auto needed = reads ? access::Permission::kRead : access::Permission::kTake;
  if (const auto denial = exchange.refuse(needed, {"count"})) {
    return exchange.answer(*denial, counted);
  }
  counter.ask(request, [reply = exchange.later(counted, 0)](const Counter::Answer& answer) {
    const http::Response response = http::response_to(
        answer, [](std::uint64_t count) { return http::Response{.body = std::to_string(count)}; },
        "Read the count before you repeat it.", false);
    reply.send(response, http::counted_as(response.status));
  });
}

}  // namespace

std::vector<http::Route> routes(Counter& counter) {
  const auto read = [&counter](const http::Exchange& exchange) { ask(counter, {}, exchange); };
  const auto add = [&counter](const http::Exchange& exchange) {
    const auto amount = whole_number(exchange.request().body);
    if (amount) return ask(counter, {*amount}, exchange);
    exchange.answer(http::bad_request(Error{"the body must be a whole number"}), &kAddOperation);
  };
  return {{.path = "/count",
           .method = http::Method::kGet,
           .answer = read,
           .operations = {&kReadOperation}},
          {.path = "/count",
           .method = http::Method::kPost,
           .answer = add,
           .operations = {&kAddOperation}}};
}

}  // namespace ticketd::counter
