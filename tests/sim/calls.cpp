#include "tests/sim/calls.h"

#include <algorithm>

#include "tests/sim/simulation.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

void Calls::open(const std::shared_ptr<Call>& call, std::function<void()> ask) {
  ++simulation_.statistics.requests;
  open_.push_back(call);
  call->process->on_loop([this, call, ask = std::move(ask)] {
    call->received_at = simulation_.events.now();
    ask();
  });
}

void Calls::close(const std::shared_ptr<Call>& call, Response response) {
  require(std::erase(open_, call) == 1, call->what, " is answered twice");
  call->response = std::move(response);
  answered_.push_back(call);
}

void Calls::deliver_answers() {
  if (answered_.empty()) return;
  for (const auto& call : std::exchange(answered_, {})) {
    if (call->response) {
      simulation_.refusals.check(*call->process, call->what, call->traits, *call->received_at,
                                 *call->response);
    }
    call->deliver();
  }
}

void Calls::check_deadlines() const {
  const Micros now = simulation_.events.now();
  for (const auto& call : open_) {
    if (!call->received_at || call->process->paused()) continue;
    const Micros since = std::max(*call->received_at, call->process->resumed_at());
    require(now - since <= call->timeout, "process ", call->process->index(), " has not answered ",
            call->what, " for ", now - since, " us");
  }
}

void Calls::process_ended(const Process& process, bool is_clean) {
  std::erase_if(open_, [&](const auto& call) {
    if (call->process != &process) return false;
    require(!is_clean || !call->received_at, "process ", process.index(),
            " shuts down without answering ", call->what);
    answered_.push_back(call);
    return true;
  });
  deliver_answers();
}

}  // namespace ticketd::sim
