// Finishes the work that an event has caused before the event loop asks the kernel for more.
#pragma once

#include <asio/io_context.hpp>
#include <cstdint>
#include <functional>
#include <vector>

namespace ticketd::io {

class Task;

/// A *round* is one event, followed by the tasks that it has scheduled, directly or not. So a
/// request is read, proposed, sent and flushed without a system call in between. With asio::post(),
/// each of these steps would wait for another epoll_wait().
///
/// A task runs at most twice in a round, which allows for a turn before a flush, and one after it.
/// Further runs wait until the loop has polled its sockets and timers, so that no task can keep
/// them out.
///
/// Each io_context has one such object. Use only on the event loop's thread.
class Rounds final : public asio::execution_context::service {
 public:
  /// Thread-safe.
  static Rounds& of(asio::io_context& loop) { return asio::use_service<Rounds>(loop); }
  /// For Asio.
  explicit Rounds(asio::io_context& loop) : service(loop), loop_(loop) {}
  static inline asio::execution_context::id id;

  /// Call this from a handler of Asio.
  template <class Event>
  void run(const Event& event) {
    ++round_;
    is_running_ = true;
    event();
    run_tasks();
    is_running_ = false;
  }
  /// While a task blocks, another thread may run rounds between these two calls. Requires a task
  /// with Task::Place::kLast, because others could still be waiting behind it.
  void pause() { is_running_ = false; }
  void resume() { is_running_ = true; }

 private:
  friend class Task;
  static constexpr unsigned kRunsMax = 2;

  void shutdown() override {}
  void add(Task& task);
  void run_tasks();

  asio::io_context& loop_;
  std::uint64_t round_ = 0;
  bool is_running_ = false;
  bool is_posted_ = false;
  /// The tasks for this round, and the tasks for a later round that has been posted.
  std::vector<Task*> due_, postponed_;
};

/// Work that several events can share, such as sending the responses that are ready. The task runs
/// once for all calls of schedule() since its last run. It must not outlive its loop.
class Task {
 public:
  enum class Place {
    /// Tasks run in the order in which they were scheduled.
    kInOrder,
    /// The task runs when no other task of the round is left.
    kLast,
  };

  Task(asio::io_context& loop, std::function<void()> work, Place place = Place::kInOrder)
      : rounds_(Rounds::of(loop)), work_(std::move(work)), place_(place) {}
  ~Task() { cancel(); }
  Task(const Task&) = delete;
  Task& operator=(const Task&) = delete;

  /// Runs the task soon, but not from within this call.
  void schedule() {
    if (queue_ != &rounds_.due_) rounds_.add(*this);
  }
  void cancel();

 private:
  friend class Rounds;

  Rounds& rounds_;
  const std::function<void()> work_;
  const Place place_;
  /// The list that contains this task, or null.
  std::vector<Task*>* queue_ = nullptr;
  /// The last round in which the task ran, and how often it ran there.
  std::uint64_t round_ = 0;
  unsigned runs_ = 0;
};

}  // namespace ticketd::io
