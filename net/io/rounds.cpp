#include "net/io/rounds.h"

#include <algorithm>
#include <asio/post.hpp>
#include <utility>

namespace ticketd::io {

void Rounds::add(Task& task) {
  const bool has_room = is_running_ && (task.round_ != round_ || task.runs_ < kRunsMax);
  std::vector<Task*>& queue = has_room ? due_ : postponed_;
  if (task.queue_ == &queue) return;
  task.cancel();
  task.queue_ = &queue;
  queue.push_back(&task);
  if (has_room || std::exchange(is_posted_, true)) return;
  asio::post(loop_, [this] {
    is_posted_ = false;
    run([this] {
      while (!postponed_.empty()) add(*postponed_.front());
    });
  });
}

void Rounds::run_tasks() {
  while (!due_.empty()) {
    auto next = std::ranges::find(due_, Task::Place::kInOrder, &Task::place_);
    if (next == due_.end()) next = due_.begin();
    Task& task = **next;
    due_.erase(next);
    task.queue_ = nullptr;
    task.runs_ = std::exchange(task.round_, round_) == round_ ? task.runs_ + 1 : 1;
    task.work_();
  }
}

void Task::cancel() {
  if (queue_ != nullptr) std::erase(*std::exchange(queue_, nullptr), this);
}

}  // namespace ticketd::io
