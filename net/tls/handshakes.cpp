#include "net/tls/handshakes.h"

#include <ctime>
#include <system_error>
#include <utility>

#include "base/thread_name.h"

namespace ticketd::tls {

namespace {

std::chrono::nanoseconds processor_time() {
  std::timespec time{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

}  // namespace

Handshakes::Handshakes(Post post) : post_(std::move(post)) {}

Handshakes::~Handshakes() {
  {
    const std::lock_guard lock(mutex_);
    ending_ = true;
  }
  changed_.notify_one();
  if (thread_.joinable()) thread_.join();
}

void Handshakes::take(std::unique_ptr<Channel> channel, std::string received, Done done,
                      std::function<bool()> wanted) {
  {
    const std::lock_guard lock(mutex_);
    jobs_.push_back({std::move(channel), std::move(received), std::move(done), std::move(wanted)});
  }
  changed_.notify_one();
  if (thread_.joinable()) return;
  try {
    thread_ = std::thread([this] {
      name_this_thread("handshakes");
      work();
    });
  } catch (const std::system_error&) {
    // The thread could not start. The job stays queued, and the next take() tries again.
  }
}

void Handshakes::work() {
  std::unique_lock lock(mutex_);
  while (true) {
    changed_.wait(lock, [this] { return ending_ || !jobs_.empty() || !callers_.empty(); });
    if (ending_) return;
    std::deque<Job>& next = jobs_.empty() ? callers_ : jobs_;
    Job job = std::move(next.front());
    next.pop_front();
    lock.unlock();
    carry_out(std::move(job));
    lock.lock();
  }
}

void Handshakes::carry_out(Job job) {
  if (job.wanted && !job.wanted()) return;
  const auto step = std::make_shared<Step>();
  const std::chrono::nanoseconds before = processor_time();
  step->status = job.channel->open(job.received, step->plain, step->to_send);
  if (job.channel->is_paused()) {
    job.received.clear();
    const std::lock_guard lock(mutex_);
    callers_.push_back(std::move(job));
    return;
  }
  step->processor_time = processor_time() - before;
  step->channel = std::move(job.channel);
  post_([step, done = std::move(job.done)] { done(std::move(*step)); });
}

}  // namespace ticketd::tls
