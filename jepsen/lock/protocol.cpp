#include "jepsen/lock/protocol.h"

#include <limits>
#include <string>

#include "base/check.h"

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
  std::string target = "/lock/" + step.path + "?owner=client-" + std::to_string(step.process);
  target +=
      takes ? "&wait_ms=" + std::to_string(wait.count()) : "&number=" + std::to_string(step.number);
  if (takes || renews) target += "&ttl_ms=" + std::to_string(kTtl.count());
  return {.method = takes ? "POST" : renews ? "PUT" : "DELETE", .target = target};
}

Status interpret(const client::HttpAnswer& answer, Step& step) {
  const unsigned status = answer.status;
  if (status == 200 && read_number(answer.body, step)) {
    step.type = EventType::kOk;
    return {};
  }
  step.type = EventType::kFail;
  step.error = std::to_string(status) + " " + std::string(answer.body);
  if (status == 409) {
    step.error = kRefused;
  } else if (status != 408 && status != 503 && status != 507) {
    step.type = EventType::kInfo;
    if (status == 504) return {};
    return Error{"status " + std::to_string(status) + " with the body " +
                 check_detail::quoted(answer.body)};
  }
  return {};
}

}  // namespace ticketd::jepsen::lock
