#include "base/metrics/requests.h"

#include <doctest/doctest.h>

namespace ticketd::metrics {
namespace {

using namespace std::chrono_literals;

struct Fixture {
  Requests requests{{Operation::kTake, Operation::kRead}};
  Clock::time_point began = Clock::now();
};

TEST_CASE_FIXTURE(Fixture, "requests are counted by operation, outcome and duration") {
  requests.answered({Operation::kTake, Outcome::kDone, began}, began + 2ms);
  requests.answered({Operation::kTake, Outcome::kUnknown, began}, began + 3s, 5);
  CHECK(requests.count(Operation::kTake, Outcome::kDone) == 1);
  CHECK(requests.count(Operation::kTake, Outcome::kUnknown) == 5);
  CHECK(requests.count(Operation::kRead, Outcome::kDone) == 0);
  CHECK(requests.durations(Operation::kTake).count() == 6);
  CHECK(requests.durations(Operation::kTake).sum() == 2ms + 5 * 3s);
  CHECK(requests.durations(Operation::kRead).count() == 0);
}

TEST_CASE_FIXTURE(Fixture, "redirects are counted, but not included in the response times") {
  requests.answered({Operation::kTake, Outcome::kRedirected, began}, began + 1ms);
  requests.answered({Operation::kRead, Outcome::kRedirected, began}, began + 1ms);
  CHECK(requests.redirects() == 2);
  CHECK(requests.durations(Operation::kTake).count() == 0);
}

TEST_CASE_FIXTURE(Fixture, "a request whose operation is kNone is not counted in the metrics") {
  requests.answered({}, began);
  for (const Operation operation : requests.operations()) {
    CHECK(requests.durations(operation).count() == 0);
  }
}

}  // namespace
}  // namespace ticketd::metrics
