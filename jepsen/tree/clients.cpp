// Functions that all tree clients share, and the clients of the sessions workload.
#include "jepsen/tree/clients.h"

#include <set>
#include <string>
#include <utility>

#include "base/text/format.h"

namespace ticketd::jepsen::tree {

Step request(ClientContext& context, StepFunction function, std::string path) {
  Step step;
  step.function = function;
  step.path = std::move(path);
  if (function == StepFunction::kCreate || function == StepFunction::kSet)
    step.data = ++context.last_data;
  return step;
}

asio::awaitable<bool> ensure_exists(ClientContext& context, Session& session, std::string path) {
  while (co_await session.ready()) {
    const Step create = request(context, StepFunction::kCreate, path);
    const Step made = co_await session.ask(create);
    // If the server refused the create, the znode already exists, which is just as good.
    if (made.type != EventType::kInfo && session.connected()) co_return true;
  }
  co_return false;
}

namespace {

using std::chrono::milliseconds;

/// Runs one session from beginning to end.
asio::awaitable<void> run_session(ClientContext& context) {
  const auto session = Session::begin(context);
  const std::string parent = kSessionsParent;
  const auto end = Session::Clock::now() + milliseconds(context.random.between(500, 6000));
  std::uint64_t nodes = 0;
  while (!context.ending && Session::Clock::now() < end && co_await session->ready()) {
    const std::string own = formatted("{}/{}-", parent, session->process());
    Step step = request(context, StepFunction::kChildren, parent);
    if (nodes < 3 && context.random.chance(1, 2)) {
      step = request(context, StepFunction::kCreate, own + std::to_string(nodes++));
      step.ephemeral = 1;
    } else if (nodes > 0 && context.random.chance(2, 3)) {
      const bool deletes = context.random.chance(1, 10);
      step = request(context, deletes ? StepFunction::kDelete : StepFunction::kExists,
                     own + std::to_string(context.random.below(nodes)));
    }
    co_await session->ask(step);
    co_await pause(context, milliseconds(50), milliseconds(400));
  }
  if (context.random.chance(1, 2)) {
    session->leave();
  } else {
    co_await session->close();
  }
}

}  // namespace

asio::awaitable<void> run_session_client(ClientContext& context) {
  while (!context.ending) co_await run_session(context);
}

asio::awaitable<void> run_session_observer(ClientContext& context) {
  const auto session = Session::begin(context);
  bool empty = false;
  while (!(context.ending && empty) && co_await session->ready()) {
    session->send(request(context, StepFunction::kSync, kSessionsParent));
    const Step list =
        co_await session->ask(request(context, StepFunction::kChildren, kSessionsParent));
    empty = list.type == EventType::kOk && list.names.empty();
    co_await pause(context, milliseconds(100), milliseconds(300));
  }
  co_await session->close();
}

}  // namespace ticketd::jepsen::tree
