#include "server/loop_writer.h"

#include <sys/timerfd.h>
#include <unistd.h>

#include <asio/post.hpp>
#include <cerrno>
#include <system_error>
#include <utility>

#include "base/check.h"
#include "base/thread_name.h"

namespace ticketd::server {
namespace {

/// The latest job has a weight of 1/kWeight in the moving average.
constexpr int kWeight = 8;

/// Set while the loop's own thread runs a job.
thread_local std::vector<LoopWriter::Job>* completions_of_job = nullptr;

}  // namespace

LoopWriter::LoopWriter(asio::io_context& loop, Limits limits)
    : loop_(loop),
      limits_(limits),
      rounds_(io::Rounds::of(loop)),
      task_(loop, [this] { run_first_job(); }, io::Task::Place::kLast),
      timer_(::timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC)) {
  if (timer_ < 0) {
    throw std::system_error(errno, std::generic_category(), "timerfd_create");
  }
  standby_ = std::thread([this] {
    name_this_thread("standby");
    stand_by();
  });
}

LoopWriter::~LoopWriter() {
  stop();
  ::close(timer_);
}

void LoopWriter::post_to(asio::io_context& loop, Job done) {
  if (completions_of_job != nullptr) return completions_of_job->push_back(std::move(done));
  asio::post(loop, [&loop, done = std::move(done)] { io::Rounds::of(loop).run(done); });
}

void LoopWriter::post(Job job) {
  const std::lock_guard lock(mutex_);
  if (stopping_) return;
  // Switch threads only when no job is pending, so that the jobs stay in order.
  if (waiting_ == 0) on_loop_ = average_ <= limits_.quick;
  ++waiting_;
  if (on_loop_) {
    jobs_.push_back(std::move(job));
    task_.schedule();
  } else {
    worker_.post([this, job = std::move(job)]() mutable { do_and_time(std::move(job)); });
  }
}

void LoopWriter::run_first_job() {
  Job job;
  {
    const std::lock_guard lock(mutex_);
    // The standby thread must not run jobs. If a job hung there, no thread would be left to run the
    // loop.
    if (busy_ || on_standby_ || jobs_.empty()) return;
    job = std::move(jobs_.front());
    jobs_.pop_front();
    rounds_.pause();
    busy_ = true;
  }
  // Setting the timer is a system call, so one setting covers many jobs. If the timer fires between
  // two jobs, the standby thread ignores it.
  if (const Clock::time_point now = Clock::now(); timer_fires_at_ < now + limits_.timeout) {
    timer_fires_at_ = now + 2 * limits_.timeout;
    set_timer(2 * limits_.timeout);
  }
  completions_of_job = &completions_;
  do_and_time(std::move(job));
  completions_of_job = nullptr;
  {
    std::unique_lock lock(mutex_);
    busy_ = false;
    if (on_standby_) {
      changed_.notify_all();
      asio::post(loop_, [] {});  // the standby thread may be waiting for an event
      changed_.wait(lock, [this] { return !on_standby_; });
    }
    rounds_.resume();
    if (!jobs_.empty()) task_.schedule();
  }
  for (const Job& done : completions_) done();
  completions_.clear();
}

void LoopWriter::do_and_time(Job job) {
  const Clock::time_point began = Clock::now();
  store::do_or_end(job);
  const std::chrono::nanoseconds took = Clock::now() - began;
  const std::lock_guard lock(mutex_);
  average_ += (took - average_) / kWeight;
  --waiting_;
}

// --- Standby -------------------------------------------------------------------------------------

void LoopWriter::set_timer(std::chrono::nanoseconds delay) {
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(delay);
  itimerspec when{};
  when.it_value.tv_sec = seconds.count();
  when.it_value.tv_nsec = (delay - seconds).count();
  ENSURE_EQ(::timerfd_settime(timer_, 0, &when, nullptr), 0);
}

void LoopWriter::stand_by() {
  while (true) {
    std::uint64_t times = 0;
    // The result does not matter, because the state is checked below.
    [[maybe_unused]] const ssize_t read = ::read(timer_, &times, sizeof times);
    std::unique_lock lock(mutex_);
    if (stopping_) return;
    if (!busy_) continue;
    on_standby_ = true;
    lock.unlock();
    run_loop();
    lock.lock();
    on_standby_ = false;
    changed_.notify_all();
  }
}

void LoopWriter::run_loop() {
  while (busy()) {
    if (loop_.stopped()) {
      std::unique_lock lock(mutex_);
      changed_.wait(lock, [this] { return !busy_; });
    } else {
      store::do_or_end([this] { loop_.run_one(); });
    }
  }
}

bool LoopWriter::busy() {
  const std::lock_guard lock(mutex_);
  return busy_;
}

void LoopWriter::stop() {
  std::deque<Job> rest;
  {
    const std::lock_guard lock(mutex_);
    if (std::exchange(stopping_, true)) return;
    ENSURE(!busy_);
    rest = std::move(jobs_);
  }
  task_.cancel();
  for (const Job& job : rest) store::do_or_end(job);
  worker_.stop();
  set_timer(std::chrono::nanoseconds(1));
  standby_.join();
}

}  // namespace ticketd::server
