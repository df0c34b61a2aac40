// The order in which Asio serves a ReadySet, timers and handlers. Asio does not promise it.
#include <doctest/doctest.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <asio/io_context.hpp>
#include <asio/post.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "net/io/ready_set.h"

namespace ticketd::io {
namespace {

/// A descriptor in a ReadySet that becomes readable on request.
class Source final : public ReadySet::Member {
 public:
  Source(ReadySet& set, std::function<void()> on_readable)
      : set_(set), on_readable_(std::move(on_readable)) {
    REQUIRE(set_.add(descriptor_, *this, handle_));
    set_.watch_writable(descriptor_, handle_, false);
  }
  ~Source() {
    set_.remove(handle_);
    close(descriptor_);
  }

  void signal() const { CHECK(eventfd_write(descriptor_, 1) == 0); }
  void make_urgent() { set_.set_urgent(handle_, true); }

 private:
  void ready(bool readable, bool /*writable*/, bool /*read_on*/) override {
    if (readable) on_readable_();
  }

  ReadySet& set_;
  const std::function<void()> on_readable_;
  const int descriptor_ = eventfd(0, EFD_CLOEXEC);
  ReadySet::Handle handle_ = 0;
};

struct RunningLoop {
  RunningLoop() { set->start(); }
  ~RunningLoop() { set->stop(); }

  std::function<void()> note(const std::string& name) {
    return [this, name] { events.push_back(name); };
  }
  void start_timer() {
    timer.expires_after(std::chrono::microseconds(1));
    timer.async_wait([this](asio::error_code) { events.emplace_back("timer"); });
  }
  void run_until_there_are(std::size_t count) {
    while (events.size() < count) REQUIRE(loop.run_one_for(std::chrono::seconds(10)) == 1);
  }
  auto position_of(const std::string& name) const {
    return std::find(events.begin(), events.end(), name) - events.begin();
  }

  asio::io_context loop{1};
  std::shared_ptr<ReadySet> set = *ReadySet::open(loop);
  asio::steady_timer timer{loop};
  std::vector<std::string> events;
};

TEST_CASE_FIXTURE(RunningLoop, "handlers that never end do not keep out sockets and timers") {
  const std::function<void()> spin = [&] { asio::post(loop, spin); };
  spin();
  for (int i = 0; i < 10; ++i) loop.run_one();
  const Source source(*set, note("socket"));
  source.signal();
  start_timer();
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(10);
  while (events.size() < 2 && std::chrono::steady_clock::now() < deadline) loop.run_one();
  CHECK(events == std::vector<std::string>{"socket", "timer"});
}

TEST_CASE_FIXTURE(RunningLoop, "a socket comes before a timer that expired earlier") {
  const Source source(*set, note("socket"));
  start_timer();
  std::this_thread::sleep_until(timer.expiry());
  source.signal();
  run_until_there_are(2);
  CHECK(events == std::vector<std::string>{"socket", "timer"});
}

TEST_CASE_FIXTURE(RunningLoop, "a socket comes before a timer after a pause in a callback") {
  const Source heartbeat(*set, note("socket"));
  const Source pause(*set, [&] {
    start_timer();
    std::this_thread::sleep_until(timer.expiry());
    heartbeat.signal();
  });
  pause.signal();
  run_until_there_are(2);
  CHECK(events == std::vector<std::string>{"socket", "timer"});
}

TEST_CASE_FIXTURE(RunningLoop, "a socket comes before a timer, even if its set was postponed") {
  const Source heartbeat(*set, note("socket"));
  const std::shared_ptr<ReadySet> other_set = *ReadySet::open(loop);
  other_set->start();
  loop.poll();
  asio::post(loop, [&] {
    asio::post(loop, [&] {
      set->stop();
      set->start();  // schedules the set's task outside of a round
    });
    start_timer();
    std::this_thread::sleep_until(timer.expiry());
    heartbeat.signal();
  });
  run_until_there_are(2);
  CHECK(events == std::vector<std::string>{"socket", "timer"});
}

TEST_CASE_FIXTURE(RunningLoop, "one handler serves the sockets of all sets, and then their tasks") {
  const std::shared_ptr<ReadySet> other_set = *ReadySet::open(loop);
  other_set->start();
  Task turn(loop, note("turn"));
  const auto note_and_schedule = [&] {
    events.emplace_back("socket");
    turn.schedule();
  };
  const Source client(*set, note_and_schedule), member(*other_set, note_and_schedule);
  for (int i = 0; i < 3; ++i) {
    loop.poll();
    client.signal();
    member.signal();
    loop.run_one();
    CHECK(std::exchange(events, {}) == std::vector<std::string>{"socket", "socket", "turn"});
    CHECK(loop.poll() == 0);
  }
}

TEST_CASE_FIXTURE(RunningLoop, "while a task blocks, another thread gets the next events") {
  const Source heartbeat(*set, note("heartbeat"));
  const auto block = [&] {
    Rounds::of(loop).pause();
    heartbeat.signal();
    std::thread([&] {
      while (events.empty() && loop.run_one_for(std::chrono::seconds(10)) == 1) continue;
    }).join();
    Rounds::of(loop).resume();
    events.emplace_back("flushed");
  };
  Task flush(loop, block, Task::Place::kLast);
  const Source request(*set, [&] { flush.schedule(); });
  loop.poll();
  request.signal();
  run_until_there_are(1);
  CHECK(events == std::vector<std::string>{"heartbeat", "flushed"});
}

TEST_CASE_FIXTURE(RunningLoop, "the sockets of one set do not wait behind a crowd in another") {
  const std::shared_ptr<ReadySet> other_set = *ReadySet::open(loop);
  other_set->start();
  std::list<Source> crowd;
  for (int i = 0; i < 500; ++i) crowd.emplace_back(*set, note("crowd"));
  const Source client(*other_set, note("client"));
  loop.poll();
  for (const Source& each : crowd) each.signal();
  client.signal();
  run_until_there_are(crowd.size() + 1);
  CHECK(position_of("client") <= 128);
}

TEST_CASE_FIXTURE(RunningLoop, "urgent sockets and timers do not wait behind a crowd") {
  constexpr int kCrowd = 500;
  std::list<Source> crowd;
  for (int i = 0; i < kCrowd; ++i) crowd.emplace_back(*set, note("client"));
  Source member(*set, note("member"));
  member.make_urgent();
  asio::post(loop, note("start"));
  run_until_there_are(1);
  for (const Source& client : crowd) client.signal();
  member.signal();
  start_timer();
  std::this_thread::sleep_until(timer.expiry());
  while (std::count(events.begin(), events.end(), "client") < kCrowd) {
    run_until_there_are(events.size() + 1);
  }
  CHECK(position_of("member") == 1);
  CHECK(position_of("timer") < kCrowd);
}

}  // namespace
}  // namespace ticketd::io
