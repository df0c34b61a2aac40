// The parts of a replica abort if their caller breaks a rule.
#include <doctest/doctest.h>

#include <vector>

#include "replica/forwarding/forwarder.h"
#include "replica/forwarding/slot_pool.h"
#include "tests/death.h"
#include "tests/replica/cluster.h"

namespace ticketd::replica::testing {
namespace {

TEST_CASE_FIXTURE(Three, "a forwarder sends no batch that the leader could not decode") {
  const auto forward = [this](const std::vector<ticket::Request>& requests) {
    return [this, requests] {
      Forwarder forwarder(*at(2).replica);
      forwarder.add(requests, kSecond, [](const ticket::GroupAnswer&) {});
      forwarder.send();
    };
  };
  const ticket::Request longest{.times = ticket::kMaxTimes};
  CHECK_FALSE(run_in_child(forward(std::vector(4, longest))).aborted);
  check_aborts_with(forward(std::vector(5, longest)), "kMaxGroup");
  check_aborts_with(forward({ticket::Request{.times = ticket::kMaxTimes + 1}}), "kMaxTimes");
  check_aborts_with(forward({ticket::Request{.times = 0}}), "request.times > 0");
}

TEST_CASE("a slot cannot be released more often than it was acquired") {
  SlotPool<int> slots;
  const std::size_t slot = slots.acquire();
  check_aborts_with([&] { slots.release(slot + 1); }, "slot < values_.size()");
  slots.release(slot);
  check_aborts_with([&] { slots.release(slot); }, "free_.size() < values_.size()");
}

TEST_CASE_FIXTURE(Three, "a member's checks notice a clock that runs backwards") {
  world.run_for(2 * kSecond);
  const Clocks& clocks = at(1).replica->clocks();
  at(2).clock_origin_ms = 1'800'000'000'000;
  world.run_for(kSecond);
  clocks.check_invariants(at(1).replica->now());
  check_aborts_with([&] { clocks.check_invariants(at(1).replica->now() - kSecond); }, "reading.at");
}

}  // namespace
}  // namespace ticketd::replica::testing
