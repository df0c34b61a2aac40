#include "net/io/rounds.h"

#include <doctest/doctest.h>

#include <asio/post.hpp>
#include <functional>
#include <optional>
#include <string>

namespace ticketd::io {
namespace {

struct RoundsOfLoop {
  /// Runs a round, and then the loop. A '|' in the result shows where the round has ended.
  std::string after(const std::function<void()>& event) {
    asio::post(loop, [&] {
      Rounds::of(loop).run(event);
      trace += '|';
    });
    loop.run();
    return trace;
  }

  asio::io_context loop{1};
  std::string trace;
};

TEST_CASE_FIXTURE(RoundsOfLoop, "tasks run in the round of their event, once, and a flush last") {
  Task send(loop, [&] { trace += 's'; });
  Task flush(
      loop, [&] { trace += 'f'; }, Task::Place::kLast);
  Task turn(loop, [&] {
    trace += 't';
    flush.schedule();
    send.schedule();
    send.schedule();
  });
  CHECK(after([&] {
          turn.schedule();
          turn.schedule();
          trace += 'e';
        }) == "etsf|");
}

TEST_CASE_FIXTURE(RoundsOfLoop, "tasks that keep scheduling each other let the loop in between") {
  std::optional<Task> second;
  Task first(loop, [&] {
    trace += '1';
    second->schedule();
  });
  second.emplace(loop, [&] {
    trace += '2';
    if (trace.size() % 6 == 4) asio::post(loop, [&] { trace += "h"; });
    if (trace.size() < 11) first.schedule();
  });
  CHECK(after([&] { first.schedule(); }) == "1212|h1212h12");
}

TEST_CASE_FIXTURE(RoundsOfLoop, "a task that waits for a later round joins one that needs it") {
  Task task(loop, [&] { trace += 't'; });
  asio::post(loop, [&] { task.schedule(); });
  CHECK(after([&] { task.schedule(); }) == "t|");
}

TEST_CASE_FIXTURE(RoundsOfLoop, "a task that is destroyed does not run, in any round") {
  std::optional<Task> now(std::in_place, loop, [&] { trace += 'n'; });
  std::optional<Task> later(std::in_place, loop, [&] { trace += 'l'; });
  Task kept(loop, [&] { trace += 'k'; });
  asio::post(loop, [&] {
    later->schedule();
    later.reset();
    kept.schedule();
  });
  CHECK(after([&] {
          now->schedule();
          now.reset();
        }) == "|k");
}

}  // namespace
}  // namespace ticketd::io
