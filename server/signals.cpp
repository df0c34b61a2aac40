#include "server/signals.h"

#include <poll.h>
#include <signal.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <cstdlib>
#include <utility>

#include "base/check.h"
#include "base/log/log_event.h"
#include "base/log/logger.h"
#include "base/thread_name.h"
#include "store/files/restart.h"

namespace ticketd::server {
namespace {

sigset_t set_of(std::initializer_list<int> numbers) {
  sigset_t set;
  sigemptyset(&set);
  for (const int number : numbers) sigaddset(&set, number);
  return set;
}

sigset_t answered_signals() { return set_of({SIGTERM, SIGINT, SIGHUP, SIGUSR1, SIGUSR2}); }

int open_signal_descriptor() {
  const sigset_t set = answered_signals();
  return ::signalfd(-1, &set, SFD_CLOEXEC);
}

/// Waits for signals, and returns them. They stay pending.
sigset_t await_pending(int descriptor) {
  constexpr int kIntervalWithoutDescriptorMs = 100;
  const sigset_t answered = answered_signals();
  while (true) {
    sigset_t pending;
    ::sigpending(&pending);
    ::sigandset(&pending, &pending, &answered);
    if (::sigisemptyset(&pending) == 0) return pending;
    pollfd signals{descriptor, POLLIN, 0};
    ::poll(&signals, 1, descriptor < 0 ? kIntervalWithoutDescriptorMs : -1);
  }
}

[[noreturn]] void end_at_once(int number) {
  ::signal(number, SIG_DFL);
  const sigset_t set = set_of({number});
  ::pthread_sigmask(SIG_UNBLOCK, &set, nullptr);
  ::raise(number);
  // The signal did not end the process. That happens to PID 1 in a container, for which the kernel
  // skips default actions.
  std::_Exit(128 + number);
}

}  // namespace

void hold_signals() {
  ::signal(SIGPIPE, SIG_IGN);
  const sigset_t set = answered_signals();
  ENSURE_EQ(::pthread_sigmask(SIG_BLOCK, &set, nullptr), 0);
}

Signals::Signals(Handlers handlers)
    : handlers_(std::move(handlers)), descriptor_(open_signal_descriptor()), thread_([this] {
        name_this_thread("signals");
        listen();
      }) {
  // Wait for the thread to start. A fork() during its startup could leave a sanitizer's allocator
  // locked in the child.
  running_.wait();
}

Signals::~Signals() {
  {
    const std::lock_guard lock(mutex_);
    closing_ = true;
  }
  ::pthread_kill(thread_.native_handle(), SIGUSR1);
  thread_.join();
  ::close(descriptor_);
}

void Signals::on_stop(std::function<void()> stop) {
  const std::lock_guard lock(mutex_);
  stop_ = std::move(stop);
}

void Signals::on_new_options(std::function<void(const NodeOptions&)> install) {
  const std::lock_guard lock(mutex_);
  install_ = std::move(install);
  if (new_options_) install_(*new_options_);
}

void Signals::on_hang_up(std::function<void()> reload) {
  const std::lock_guard lock(mutex_);
  reload_ = std::move(reload);
}

void Signals::listen() {
  running_.count_down();
  while (true) {
    const sigset_t pending = await_pending(descriptor_);
    const bool must_stop =
        sigismember(&pending, SIGTERM) == 1 || sigismember(&pending, SIGINT) == 1;
    // A restart would forget a signal that was received here, but it inherits a pending one.
    if (must_stop && !store::rule_out_restart()) return;
    int number = 0;
    ENSURE_EQ(::sigwait(&pending, &number), 0);
    const std::lock_guard lock(mutex_);
    if (closing_) return;
    if (number == SIGTERM || number == SIGINT) {
      ask_to_stop(number);
    } else if (number == SIGHUP) {
      hang_up();
    } else {
      logger::info("ignoring signal {}", number);
    }
  }
}

void Signals::hang_up() {
  if (std::optional<NodeOptions> options = handlers_.hang_up()) {
    new_options_ = std::move(options);
    if (install_) install_(*new_options_);
  }
  if (reload_) reload_();
}

void Signals::ask_to_stop(int number) {
  if (std::exchange(asked_, true)) end_at_once(number);
  const LogEvent event("stopping");
  logger::info("signal {}: stopping", number);
  if (stop_) return stop_();
  handlers_.leave();
  std::_Exit(kExitOk);
}

}  // namespace ticketd::server
