#include "base/log/log_writer.h"

#include <poll.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <condition_variable>
#include <latch>
#include <mutex>
#include <string>
#include <utility>

#include "base/thread_name.h"

namespace ticketd {
namespace {

std::uint64_t count_lines(std::string_view text) {
  return static_cast<std::uint64_t>(std::count(text.begin(), text.end(), '\n'));
}

/// Returns the leading lines that fit into one atomic write to a pipe. This keeps the lines of
/// different processes from being mixed. Always returns at least one line, however long.
std::string_view first_lines(std::string_view text) {
  if (text.size() <= PIPE_BUF) return text;
  std::size_t end = text.rfind('\n', PIPE_BUF - 1);
  if (end == std::string_view::npos) end = text.find('\n');
  return end == std::string_view::npos ? text : text.substr(0, end + 1);
}

/// Writes all of the text. Waits for room, even if another process has made the descriptor
/// non-blocking.
bool write_all(int descriptor, std::string_view text) {
  while (!text.empty()) {
    const ssize_t count = ::write(descriptor, text.data(), text.size());
    if (count >= 0) {
      text.remove_prefix(static_cast<std::size_t>(count));
    } else if (errno == EAGAIN) {
      pollfd room{descriptor, POLLOUT, 0};
      ::poll(&room, 1, -1);
    } else if (errno != EINTR) {
      return false;
    }
  }
  return true;
}

/// Writes directly, for a process without a writer thread. Gives up if the descriptor accepts no
/// data within kTimeout.
void write_alone(int descriptor, std::string_view lines) {
  pollfd room{descriptor, POLLOUT, 0};
  if (::poll(&room, 1, static_cast<int>(LogWriter::kTimeout.count())) > 0)
    write_all(descriptor, lines);
}

/// Blocks the signals that a write can raise, so that a failed write returns an error instead.
void hold_signals_of_writing() {
  sigset_t set;
  sigemptyset(&set);
  for (const int number : {SIGPIPE, SIGXFSZ, SIGTTOU}) sigaddset(&set, number);
  ::pthread_sigmask(SIG_BLOCK, &set, nullptr);
}

}  // namespace

struct LogWriter::Shared {
  Shared(int to, LostNote note) : descriptor(to), lost_note(std::move(note)) {}

  void run();
  void write_batch();
  void take(std::string_view lines);
  bool wait_written(std::unique_lock<std::mutex>& lock);

  /// Released once the writer thread is running.
  std::latch running{1};
  const int descriptor;
  const LostNote lost_note;
  const pid_t process = ::getpid();

  std::mutex mutex;
  std::condition_variable given;
  std::condition_variable done;
  std::string waiting;
  std::function<void()> job;
  /// Number of lines that were dropped because `waiting` was full.
  std::uint64_t refused = 0;
  /// `bytes_taken` counts all bytes ever added to `waiting`. `bytes_done` counts those that have
  /// since been written or lost.
  std::uint64_t bytes_taken = 0;
  std::uint64_t bytes_done = 0;
  bool closing = false;
  bool ended = false;

  // Used only by the writer thread.
  std::string batch;
  std::uint64_t lost = 0;
};

void LogWriter::Shared::take(std::string_view lines) {
  waiting += lines;
  bytes_taken += lines.size();
  given.notify_one();
}

bool LogWriter::Shared::wait_written(std::unique_lock<std::mutex>& lock) {
  const auto written = [this, so_far = bytes_taken] { return bytes_done >= so_far; };
  return done.wait_for(lock, kTimeout, written);
}

void LogWriter::Shared::run() {
  running.count_down();
  hold_signals_of_writing();
  std::unique_lock lock(mutex);
  while (true) {
    given.wait(lock, [this] { return closing || job || !waiting.empty(); });
    if (!waiting.empty()) {
      batch.swap(waiting);
      lost += std::exchange(refused, 0);
      lock.unlock();
      write_batch();
      lock.lock();
      bytes_done += batch.size();
      batch.clear();
      done.notify_all();
    } else if (job) {
      const std::function<void()> next = std::exchange(job, nullptr);
      lock.unlock();
      next();
      lock.lock();
    } else {
      ended = true;
      done.notify_all();
      return;
    }
  }
}

void LogWriter::Shared::write_batch() {
  bool gets_through = false;
  for (std::string_view rest = batch; !rest.empty();) {
    const std::string_view lines = first_lines(rest);
    gets_through = write_all(descriptor, lines);
    if (!gets_through) lost += count_lines(lines);
    rest.remove_prefix(lines.size());
  }
  if (lost > 0 && gets_through && write_all(descriptor, lost_note(lost))) lost = 0;
}

LogWriter::LogWriter(int descriptor, LostNote lost_note)
    : shared_(std::make_shared<Shared>(descriptor, std::move(lost_note))),
      thread_([shared = shared_] {
        name_this_thread("log");
        shared->run();
      }) {
  // Wait until the thread is running. Starting a thread allocates memory, and under a sanitizer a
  // concurrent fork() would leave the allocator locked in the child.
  shared_->running.wait();
}

LogWriter::~LogWriter() {
  const bool flushed = flush();
  std::unique_lock lock(shared_->mutex);
  shared_->closing = true;
  shared_->job = nullptr;
  shared_->given.notify_one();
  const bool ended =
      flushed && shared_->done.wait_for(lock, kTimeout, [this] { return shared_->ended; });
  lock.unlock();
  if (ended) {
    thread_.join();
  } else {
    thread_.detach();
  }
}

void LogWriter::write(std::string_view lines) {
  if (::getpid() != shared_->process) return write_alone(shared_->descriptor, lines);
  const std::lock_guard lock(shared_->mutex);
  if (shared_->waiting.size() + lines.size() > kWaitingBytesMax) {
    shared_->refused += count_lines(lines);
  } else {
    shared_->take(lines);
  }
}

void LogWriter::write_and_flush(std::string_view lines) {
  if (::getpid() != shared_->process) return write_alone(shared_->descriptor, lines);
  std::unique_lock lock(shared_->mutex);
  shared_->take(lines);
  shared_->wait_written(lock);
}

bool LogWriter::flush() {
  std::unique_lock lock(shared_->mutex);
  return shared_->wait_written(lock);
}

void LogWriter::do_after(std::function<void()> job) {
  const std::lock_guard lock(shared_->mutex);
  shared_->job = std::move(job);
  shared_->given.notify_one();
}

}  // namespace ticketd
