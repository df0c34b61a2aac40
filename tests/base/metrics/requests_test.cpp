#include "base/metrics/requests.h"

#include <doctest/doctest.h>

namespace ticketd::metrics {
namespace {

using namespace std::chrono_literals;

struct Fixture {
  Fixture() { requests.of(&kRead); }
  Requests requests;
  Clock::time_point began = Clock::now();
};

TEST_CASE_FIXTURE(Fixture, "requests are counted by operation, outcome and duration") {
  requests.answered({&kTake, Outcome::kDone, began}, began + 2ms);
  requests.answered({&kTake, Outcome::kUnknown, began}, began + 3s, 5);
  CHECK(requests.of(&kTake).count(Outcome::kDone) == 1);
  CHECK(requests.of(&kTake).count(Outcome::kUnknown) == 5);
  CHECK(requests.of(&kRead).count(Outcome::kDone) == 0);
  CHECK(requests.of(&kTake).durations.count() == 6);
  CHECK(requests.of(&kTake).durations.sum() == 2ms + 5 * 3s);
  CHECK(requests.of(&kRead).durations.count() == 0);
}

TEST_CASE_FIXTURE(Fixture, "redirects are counted, but not included in the response times") {
  requests.answered({&kTake, Outcome::kRedirected, began}, began + 1ms);
  requests.answered({&kRead, Outcome::kRedirected, began}, began + 1ms);
  CHECK(requests.redirects() == 2);
  CHECK(requests.of(&kTake).durations.count() == 0);
}

TEST_CASE_FIXTURE(Fixture, "a request without an operation is not counted in the metrics") {
  requests.answered({}, began);
  CHECK(requests.rows().size() == 1);
  CHECK(requests.of(&kRead).durations.count() == 0);
}

}  // namespace
}  // namespace ticketd::metrics
