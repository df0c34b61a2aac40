// Carries the requests of a workload's clients to a member's service, and its answers back.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "services/answer.h"
#include "tests/sim/checks/refusal_checks.h"
#include "tests/sim/plan.h"

namespace ticketd::sim {

class Process;
class Simulation;

/// Plays the part of a front end. Checks that each call is answered exactly once and in time, and
/// fails only for a reason. Owned by the Simulation, and shared by all workloads.
class Calls {
 public:
  template <class Outcome>
  using Done = std::function<void(services::Answer<Outcome>)>;

  explicit Calls(Simulation& simulation) : simulation_(simulation) {}

  /// Runs `ask` on the event loop of a running process, which is late if the process is paused.
  /// `ask` passes its argument to the service, which must call it within `timeout`. `deliver` gets
  /// the answer after that event, when the oracle knows all committed entries. It gets Unknown if
  /// the process dies first. `what` names the request in messages.
  template <class Outcome>
  void send(Process& process, std::string what, RequestTraits traits, Micros timeout,
            std::function<void(Done<Outcome>)> ask, Done<Outcome> deliver) {
    const auto answer =
        std::make_shared<services::Answer<Outcome>>(services::Unknown{"the connection broke"});
    const auto call = std::make_shared<Call>(
        Call{&process, std::move(what), traits, timeout,
             [answer, deliver = std::move(deliver)] { deliver(std::move(*answer)); }});
    open(call, [this, call, answer, ask = std::move(ask)] {
      ask([this, call, answer](services::Answer<Outcome> given) {
        close(call, response_of(given));
        *answer = std::move(given);
      });
    });
  }

  /// Call this after every event of a process.
  void deliver_answers();
  void check_deadlines() const;
  /// Ends the calls at this process with an unknown outcome. If the process was shut down cleanly,
  /// checks that it has answered all calls that it received.
  void process_ended(const Process& process, bool is_clean);

 private:
  struct Call {
    Process* process = nullptr;
    std::string what;
    RequestTraits traits;
    Micros timeout = 0;
    std::function<void()> deliver;
    std::optional<Micros> received_at{};
    /// Unset until the service has answered.
    std::optional<Response> response{};
  };

  void open(const std::shared_ptr<Call>& call, std::function<void()> ask);
  void close(const std::shared_ptr<Call>& call, Response response);

  Simulation& simulation_;
  /// Calls that are waiting for an answer, and answered calls that are waiting for delivery.
  std::vector<std::shared_ptr<Call>> open_, answered_;
};

}  // namespace ticketd::sim
