#include "cli/job.h"

#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <initializer_list>
#include <new>
#include <string_view>

#include "base/check.h"
#include "cli/job_processes.h"

namespace ticketd::cli {
namespace {

void mask_signals(int how, std::initializer_list<int> signals) {
  sigset_t set;
  ::sigemptyset(&set);
  for (const int signal : signals) ::sigaddset(&set, signal);
  ::pthread_sigmask(how, &set, nullptr);
}

/// Appends this process's environment to `variables`, except for names that are already there.
void inherit_environment(std::vector<std::string>& variables) {
  const std::vector<std::string> own = variables;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const auto overrides = [entry](std::string_view variable) {
      return std::string_view(*entry).starts_with(variable.substr(0, variable.find('=') + 1));
    };
    if (std::ranges::none_of(own, overrides)) variables.emplace_back(*entry);
  }
}

std::vector<char*> null_terminated(std::vector<std::string>& texts) {
  std::vector<char*> pointers(texts.size() + 1);
  std::ranges::transform(texts, pointers.begin(), [](std::string& text) { return text.data(); });
  return pointers;
}

}  // namespace

Interrupts::Interrupts() {
  ::sigemptyset(&signals_);
  for (const int signal : {SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2}) {
    struct sigaction action {};
    ::sigaction(signal, nullptr, &action);
    if (action.sa_handler != SIG_IGN) ::sigaddset(&signals_, signal);
  }
  ::pthread_sigmask(SIG_BLOCK, &signals_, &original_mask_);
  // Block SIGCHLD before any thread starts, so that only Job::wait() receives it. Block SIGPIPE, so
  // that writing to a closed standard error does not kill this process.
  mask_signals(SIG_BLOCK, {SIGCHLD, SIGPIPE});
  std::signal(SIGCHLD, SIG_DFL);  // the kernel discards exit codes if SIGCHLD is ignored
}

int Interrupts::wait(BootClock::duration time) const {
  const timespec timeout = to_timespec(std::max(time, BootClock::duration(0)));
  return std::max(::sigtimedwait(&signals_, nullptr, &timeout), 0);
}

void Interrupts::die_of(int signal) {
  if (signal != SIGQUIT) {  // SIGQUIT would dump core
    mask_signals(SIG_UNBLOCK, {signal});
    ::raise(signal);
  }
  ::_exit(kExitBySignal + signal);
}

Job::~Job() {
  for (const int descriptor : {watchdog_.terminate_timer, watchdog_.kill_timer, socket_}) {
    if (descriptor >= 0) ::close(descriptor);
  }
  if (watchdog_.report != nullptr) ::munmap(watchdog_.report, sizeof(Watchdog::Report));
}

Status Job::start(std::vector<std::string> words, std::vector<std::string> variables,
                  const Deadlines& deadlines) {
  const auto failure = [](int error) {
    return Error{std::string("cannot start the watchdog: ") + std::strerror(error)};
  };
  void* const shared = ::mmap(nullptr, sizeof(Watchdog::Report), PROT_READ | PROT_WRITE,
                              MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (shared == MAP_FAILED) return failure(errno);
  watchdog_.report = new (shared) Watchdog::Report;
  watchdog_.terminate_timer = ::timerfd_create(BootClock::kId, TFD_CLOEXEC);
  watchdog_.kill_timer = ::timerfd_create(BootClock::kId, TFD_CLOEXEC);
  std::array<int, 2> ends{};
  if (watchdog_.terminate_timer < 0 || watchdog_.kill_timer < 0 ||
      ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) {
    return failure(errno);
  }
  socket_ = ends[0];
  watchdog_.socket = ends[1];
  set(deadlines);
  inherit_environment(variables);
  // Adopt the job if the watchdog is killed.
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  strangers_ = children_of(::getpid());
  watchdog_process_ = ::fork();
  if (watchdog_process_ == 0) {
    ::close(socket_);
    watchdog_.run(null_terminated(words).data(), null_terminated(variables).data(),
                  interrupts_.original_mask_);
  }
  const int error = errno;
  ::close(watchdog_.socket);
  return watchdog_process_ < 0 ? Status(failure(error)) : Status();
}

const Watchdog::Report& Job::wait() {
  Watchdog::Report& report = *watchdog_.report;
  sigset_t awaited = interrupts_.signals_;
  ::sigaddset(&awaited, SIGCHLD);
  int status = 0;
  while (::waitpid(watchdog_process_, &status, WNOHANG) == 0) {
    const int signal = ::sigwaitinfo(&awaited, nullptr);
    const auto byte = static_cast<unsigned char>(signal);
    if (signal > 0 && signal != SIGCHLD) ::send(socket_, &byte, 1, MSG_NOSIGNAL | MSG_DONTWAIT);
  }
  if (status == 0) return report;

  report.has_fired = true;
  JobProcesses job{.strangers = strangers_,
                   .daemons = {report.daemons.begin(), std::ranges::find(report.daemons, 0)}};
  const timespec interval = to_timespec(std::chrono::milliseconds(100));
  while (!job.roots().empty()) {
    for (const pid_t process : job.claim()) ::kill(process, SIGKILL);
    ::sigtimedwait(&awaited, nullptr, &interval);
    while (::waitpid(-1, nullptr, WNOHANG) > 0) {
    }
  }
  return report;
}

void Job::set(const Deadlines& deadlines) const {
  const auto set_timer = [](int timer, BootClock::time_point at) {
    const itimerspec once{{}, to_timespec(at.time_since_epoch())};
    ENSURE_EQ(::timerfd_settime(timer, TFD_TIMER_ABSTIME, &once, nullptr), 0);
  };
  set_timer(watchdog_.kill_timer, deadlines.kill);
  set_timer(watchdog_.terminate_timer, deadlines.terminate);
}

bool Job::has_fired() const {
  return watchdog_.report->has_fired || has_expired(watchdog_.terminate_timer);
}

}  // namespace ticketd::cli
