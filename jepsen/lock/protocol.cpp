#include "jepsen/lock/protocol.h"

#include <limits>
#include <string>

#include "base/check.h"
#include "base/text/format.h"

namespace ticketd::jepsen::lock {

namespace {

/// Reads the fencing number from the body of a 200 response. Returns false if the number is
/// invalid, or if a renewal returned a different number.
bool read_number(std::string_view body, Step& step) {
  if (step.function == StepFunction::kRelease) return true;
  const std::int64_t number = whole_number<std::int64_t>(body).value_or(0);
  if (number <= 0 || number == std::numeric_limits<std::int64_t>::max()) return false;
  if (step.function == StepFunction::kTake) step.number = number;
  return number == step.number;
}

}  // namespace

HttpCall http_request(const Step& step, std::chrono::milliseconds wait) {
  const bool takes = step.function == StepFunction::kTake,
             renews = step.function == StepFunction::kRenew;
  std::string target = formatted("/lock/{}?owner=client-{}", step.path, step.process);
  target += takes ? formatted("&wait_ms={}", wait.count()) : formatted("&number={}", step.number);
  if (takes || renews) target += formatted("&ttl_ms={}", kTtl.count());
  return {.method = takes ? "POST" : renews ? "PUT" : "DELETE", .target = target};
}

Status interpret(const client::HttpAnswer& answer, Step& step) {
  const unsigned status = answer.status;
  if (status == 200 && read_number(answer.body, step)) {
    step.type = EventType::kOk;
    return {};
  }
  step.type = EventType::kFail;
  step.error = formatted("{} {}", status, answer.body);
  if (status == 409) {
    step.error = kRefused;
  } else if (status != 408 && status != 503 && status != 507) {
    step.type = EventType::kInfo;
    if (status == 504) return {};
    return Error{
        formatted("status {} with the body {}", status, check_detail::quoted(answer.body))};
  }
  return {};
}

}  // namespace ticketd::jepsen::lock
