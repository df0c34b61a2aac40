// Tests that Calls notices a service that answers twice, late or never.
#include "tests/sim/calls.h"

#include <doctest/doctest.h>

#include <optional>
#include <utility>
#include <variant>

#include "tests/sim/simulation.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {
namespace {

/// A process has received a call with a timeout of one second.
struct OpenCall {
  OpenCall() {
    simulation.calls.send<int>(
        process, "a request", {}, kSecond,
        [this](Calls::Done<int> done) { reply = std::move(done); },
        [this](services::Answer<int> given) { answer = std::move(given); });
  }
  Simulation simulation{Plan{.faults = {}, .calm = true}};
  Process& process = simulation.process(0);
  Calls::Done<int> reply;
  std::optional<services::Answer<int>> answer;
};

TEST_CASE_FIXTURE(OpenCall, "a call must be answered only once") {
  process.on_loop([this] { reply(7); });
  CHECK(std::get<int>(answer.value()) == 7);
  CHECK_THROWS_AS(reply(7), Violation);
}

TEST_CASE_FIXTURE(OpenCall, "a call must be answered in time") {
  simulation.run_for(kSecond);
  CHECK_NOTHROW(simulation.calls.check_deadlines());
  CHECK_THROWS_AS((simulation.run_for(1), simulation.calls.check_deadlines()), Violation);
}

TEST_CASE_FIXTURE(OpenCall, "a crash leaves the outcome of a call unknown") {
  process.crash();
  CHECK(std::holds_alternative<services::Unknown>(answer.value()));
}

TEST_CASE_FIXTURE(OpenCall, "a process must answer its calls before it shuts down") {
  CHECK_THROWS_AS(simulation.calls.process_ended(process, true), Violation);
}

}  // namespace
}  // namespace ticketd::sim
