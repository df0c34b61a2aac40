// A thread that runs jobs in order.
#pragma once

#include <signal.h>

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <deque>
#include <mutex>
#include <optional>
#include <thread>

#include "store/executor.h"

namespace ticketd::store {

/// While this object exists, blocks signals in the current thread and in threads that it starts.
/// Fault signals such as SIGSEGV stay enabled.
class SignalsBlocked {
 public:
  SignalsBlocked();
  ~SignalsBlocked();
  SignalsBlocked(const SignalsBlocked&) = delete;
  SignalsBlocked& operator=(const SignalsBlocked&) = delete;

 private:
  sigset_t before_;
};

/// Runs the job. An exception, such as a read error of the database or lack of memory, ends the
/// process.
void do_or_end(const Executor::Job& job);

class Worker final : public Executor {
 public:
  /// Maximum number of pending jobs. Exceeding it is a programming error.
  static constexpr std::size_t kJobsMax = 1024;

  /// `name` is a literal that names the thread. If `reads_database` is set, jobs run with
  /// RestartOnCrash.
  explicit Worker(const char* name, bool reads_database = false);
  /// Stops the worker.
  ~Worker() override;
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;

  void post(Job job) override;
  void set_alarm(std::chrono::microseconds delay, Job job) override;
  /// Runs a job and waits until it is done. Must not be called from a job.
  void run(const Job& job);
  void stop() override;

 private:
  using Clock = std::chrono::steady_clock;

  void loop();

  std::mutex mutex_;
  std::condition_variable woken_;
  std::deque<Job> jobs_;
  std::optional<Clock::time_point> alarm_at_;
  Job alarm_;
  bool stopping_ = false;
  std::thread thread_;
};

}  // namespace ticketd::store
