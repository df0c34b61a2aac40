// Writes to the disk from the event loop's thread while the disk is fast.
#pragma once

#include <asio/io_context.hpp>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <deque>
#include <mutex>
#include <thread>
#include <utility>
#include <vector>

#include "net/io/rounds.h"
#include "store/executor.h"
#include "store/worker.h"

namespace ticketd::server {

/// Writes and flushes the journal on the event loop's own thread while the disk is fast, and on a
/// worker thread while it is slow.
///
/// Handing a save to another thread and back takes two wake-ups. A single client would wait for
/// both with every request. The loop has little else to do during a flush, so it might just as
/// well wait for the disk. But a disk can hang at any time. Once a job has taken between one and
/// two times `timeout`, a standby thread runs the loop until the job is done, so that the node can
/// still step down and answer clients. Exactly one thread runs the loop at any time. While jobs
/// take longer than `quick` on average, they run on a worker thread.
///
/// io_uring with O_DIRECT would need no thread. But it was not measurably faster with 1, 64 or 256
/// clients, and most containers forbid it.
class LoopWriter final : public store::Executor {
 public:
  struct Limits {
    std::chrono::microseconds timeout{5'000};
    std::chrono::microseconds quick{1'000};
  };

  /// The concurrency hint that `loop` needs. With 1, Asio would hide from the standby thread what
  /// the handler with the hung job has posted.
  static constexpr int kThreads = 2;

  /// `loop` must outlive this object. The thread that runs `loop` must also create and destroy this
  /// object.
  explicit LoopWriter(asio::io_context& loop) : LoopWriter(loop, Limits()) {}
  LoopWriter(asio::io_context& loop, Limits limits);
  /// Calls stop().
  ~LoopWriter() override;
  LoopWriter(const LoopWriter&) = delete;
  LoopWriter& operator=(const LoopWriter&) = delete;

  /// Runs `done` on the loop. Thread-safe. If the caller is a job on the loop's own thread, `done`
  /// follows it in the same round.
  static void post_to(asio::io_context& loop, Job done);

  /// Runs the job at the end of the round, so that messages to other members are sent first. Call
  /// this only on the event loop.
  void post(Job job) override;
  /// Runs the job on the worker thread.
  void set_alarm(std::chrono::microseconds delay, Job job) override {
    worker_.set_alarm(delay, std::move(job));
  }
  /// Runs the remaining jobs. The loop must not be running.
  void stop() override;

 private:
  using Clock = std::chrono::steady_clock;

  void run_first_job();
  void do_and_time(Job job);
  /// Wakes the standby thread after this delay.
  void set_timer(std::chrono::nanoseconds delay);
  void stand_by();
  void run_loop();
  bool busy();

  asio::io_context& loop_;
  const Limits limits_;
  io::Rounds& rounds_;
  io::Task task_;
  /// The callbacks that the running job has passed to post_to().
  std::vector<Job> completions_;
  int timer_ = -1;
  /// timer_ fires at this time or shortly after. Use only in run_first_job().
  Clock::time_point timer_fires_at_;

  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<Job> jobs_;     // to run on the loop's thread
  std::size_t waiting_ = 0;  // number of unfinished jobs on both threads
  bool on_loop_ = true;      // true if the unfinished jobs run on the loop's thread
  bool busy_ = false;        // the loop's thread is running a job
  bool on_standby_ = false;  // the standby thread runs the loop
  bool stopping_ = false;
  std::chrono::nanoseconds average_{0};

  store::Worker worker_{"journal"};
  std::thread standby_;
};

}  // namespace ticketd::server
