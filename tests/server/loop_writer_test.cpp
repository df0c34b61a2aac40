#include "server/loop_writer.h"

#include <doctest/doctest.h>

#include <asio/executor_work_guard.hpp>
#include <asio/post.hpp>
#include <asio/steady_timer.hpp>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

namespace ticketd::server {
namespace {

using std::chrono::microseconds;

constexpr microseconds kEver = std::chrono::hours(1);
constexpr microseconds kNever{-1};

struct Fixture {
  asio::io_context loop{LoopWriter::kThreads};
  std::vector<std::string> done;
  std::vector<std::thread::id> threads;

  /// Posts an event from another thread, because most events of a running node come from other
  /// threads.
  void post_event(const std::function<void()>& event) {
    std::thread([&] { asio::post(loop, event); }).join();
  }
  LoopWriter::Job note(const std::string& name) {
    return [this, name] {
      done.push_back(name);
      threads.push_back(std::this_thread::get_id());
    };
  }
};

}  // namespace

TEST_CASE_FIXTURE(Fixture, "jobs for a fast disk run and report in their round, after its tasks") {
  LoopWriter writer(loop, {.timeout = kEver, .quick = kEver});
  io::Task send(loop, note("message"));
  const auto event = [&] {
    writer.post([&] {
      LoopWriter::post_to(loop, note("saved"));
      note("first save")();
    });
    writer.post(note("second save"));
    send.schedule();
  };
  asio::post(loop, [&] { io::Rounds::of(loop).run(event); });
  loop.run_one();
  CHECK(done == std::vector<std::string>{"message", "first save", "saved", "second save"});
  CHECK(threads == std::vector(4, std::this_thread::get_id()));
}

TEST_CASE_FIXTURE(Fixture, "while a job hangs, another thread runs the loop") {
  LoopWriter writer(loop, {.timeout = microseconds(1), .quick = kEver});
  auto work = asio::make_work_guard(loop);
  std::promise<void> disk;
  const std::thread::id own = std::this_thread::get_id();
  asio::post(loop, [&] {
    writer.post([&] {
      post_event(note("during"));
      post_event([&] { asio::post(loop, [&] { disk.set_value(); }); });
      disk.get_future().wait();
      note("saved")();
      LoopWriter::post_to(loop, [&] {
        note("after")();
        work.reset();
      });
    });
  });
  loop.run();
  CHECK(done == std::vector<std::string>{"during", "saved", "after"});
  CHECK(threads[0] != own);
  CHECK(threads[1] == own);
  CHECK(threads[2] == own);
}

TEST_CASE_FIXTURE(Fixture, "while a job hangs, the other work of its round goes on") {
  LoopWriter writer(loop, {.timeout = microseconds(1), .quick = kEver});
  auto work = asio::make_work_guard(loop);
  std::promise<void> disk;
  int steps = 0;
  io::Task long_work(loop, [&] { ++steps < 10 ? long_work.schedule() : disk.set_value(); });
  const auto event = [&] {
    writer.post([&] {
      LoopWriter::post_to(loop, [&] {
        note("saved")();
        work.reset();
      });
      disk.get_future().wait();
    });
    asio::post(loop, note("posted"));
    long_work.schedule();
  };
  asio::post(loop, [&] { io::Rounds::of(loop).run(event); });
  loop.run();
  CHECK(done == std::vector<std::string>{"posted", "saved"});
  CHECK(threads[1] == std::this_thread::get_id());
}

TEST_CASE_FIXTURE(Fixture, "a hanging job is noticed after any number of fast ones") {
  LoopWriter writer(loop, {.timeout = microseconds(200), .quick = kEver});
  auto work = asio::make_work_guard(loop);
  constexpr std::size_t kHangs = 20;
  std::size_t rescues = 0;
  for (std::size_t fast = 0; fast < kHangs; ++fast) {
    for (std::size_t i = 0; i < fast; ++i) writer.post([] {});
    writer.post([&] {
      const auto disk = std::make_shared<std::promise<void>>();
      std::future<void> done_on_loop = disk->get_future();
      post_event([&rescues, disk] {
        ++rescues;
        disk->set_value();
      });
      done_on_loop.wait();
    });
  }
  writer.post([&] { work.reset(); });
  loop.run();
  CHECK(rescues == kHangs);
}

TEST_CASE_FIXTURE(Fixture, "while a job hangs, timers fire, but the next job waits") {
  LoopWriter writer(loop, {.timeout = microseconds(1), .quick = kEver});
  auto work = asio::make_work_guard(loop);
  asio::steady_timer timer(loop);
  std::promise<void> disk;
  asio::post(loop, [&] {
    writer.post([&] {
      post_event([&] {
        writer.post([&] {
          note("second save")();
          work.reset();
        });
        timer.expires_after(microseconds(1));
        timer.async_wait([&](asio::error_code) {
          note("timer")();
          disk.set_value();
        });
      });
      disk.get_future().wait();
      note("first save")();
    });
  });
  loop.run();
  CHECK(done == std::vector<std::string>{"timer", "first save", "second save"});
  CHECK(threads[0] != std::this_thread::get_id());
  CHECK(threads[2] == std::this_thread::get_id());
}

TEST_CASE_FIXTURE(Fixture, "jobs for a slow disk run on a worker thread, in order") {
  LoopWriter writer(loop, {.timeout = kEver, .quick = kNever});
  std::promise<void> both;
  writer.post(note("first"));
  writer.post([&] {
    note("second")();
    both.set_value();
  });
  both.get_future().wait();
  CHECK(done == std::vector<std::string>{"first", "second"});
  CHECK(threads[0] != std::this_thread::get_id());
  CHECK(threads[1] == threads[0]);
}

TEST_CASE_FIXTURE(Fixture, "stop() runs the pending jobs, even if the loop is not running") {
  LoopWriter writer(loop, {.timeout = kEver, .quick = kEver});
  writer.post(note("waiting"));
  writer.stop();
  CHECK(done == std::vector<std::string>{"waiting"});
  writer.post(note("late"));
  loop.run();
  CHECK(done.size() == 1);
}

TEST_CASE_FIXTURE(Fixture, "the loop runs no callback of a writer that was destroyed") {
  std::optional<LoopWriter> writer(std::in_place, loop);
  writer->post(note("waiting"));
  writer.reset();
  loop.run();
  CHECK(done == std::vector<std::string>{"waiting"});
}

TEST_CASE_FIXTURE(Fixture,
                  "if the loop is stopped while a job hangs, run() waits for the job to end") {
  LoopWriter writer(loop, {.timeout = microseconds(1), .quick = kEver});
  auto work = asio::make_work_guard(loop);
  std::promise<void> disk;
  asio::post(loop, [&] {
    writer.post([&] {
      post_event([&] {
        loop.stop();
        disk.set_value();
      });
      disk.get_future().wait();
      note("saved")();
    });
  });
  loop.run();
  CHECK(done == std::vector<std::string>{"saved"});
}

TEST_CASE_FIXTURE(Fixture, "an alarm does not run on the thread that set it") {
  LoopWriter writer(loop);
  std::promise<std::thread::id> rang;
  writer.set_alarm(microseconds(1), [&] { rang.set_value(std::this_thread::get_id()); });
  CHECK(rang.get_future().get() != std::this_thread::get_id());
}

}  // namespace ticketd::server
