#include "cli/watchdog.h"

#include <poll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <string>

#include "base/check.h"

namespace ticketd::cli {
namespace {

/// Returns true if one of the descriptors is readable or closed. A timeout of -1 waits forever.
bool is_either_ready(int first, int second, int timeout_ms) {
  std::array<pollfd, 2> both{{{first, POLLIN, 0}, {second, POLLIN, 0}}};
  int ready = 0;
  do {
    ready = ::poll(both.data(), both.size(), timeout_ms);
  } while (ready < 0 && errno == EINTR);
  return ready != 0;
}

void set_timer(int timer, BootClock::time_point at) {
  const itimerspec once{{}, to_timespec(at.time_since_epoch())};
  ENSURE_EQ(::timerfd_settime(timer, TFD_TIMER_ABSTIME, &once, nullptr), 0);
}

}  // namespace

Watchdog::~Watchdog() {
  if (process_ > 0) {
    ::kill(process_, SIGKILL);
    ::waitpid(process_, nullptr, 0);
  }
  for (const int descriptor : {terminate_timer_, kill_timer_, socket_}) {
    if (descriptor >= 0) ::close(descriptor);
  }
}

Status Watchdog::start(const JobProcesses& job, const Deadlines& deadlines) {
  const auto failure = [](int error) {
    return Error{std::string("cannot start the watchdog: ") + std::strerror(error)};
  };
  terminate_timer_ = ::timerfd_create(BootClock::kId, TFD_CLOEXEC);
  kill_timer_ = ::timerfd_create(BootClock::kId, TFD_CLOEXEC);
  std::array<int, 2> ends{};
  if (terminate_timer_ < 0 || kill_timer_ < 0 ||
      ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) {
    return failure(errno);
  }
  socket_ = ends[0];
  set(deadlines);
  process_ = ::fork();
  if (process_ == 0) watch(job, ends[1]);
  const int error = errno;
  ::close(ends[1]);
  if (process_ < 0) return failure(error);
  return {};
}

void Watchdog::set(const Deadlines& deadlines) const {
  set_timer(kill_timer_, deadlines.kill);
  set_timer(terminate_timer_, deadlines.terminate);
}

bool Watchdog::has_fired() const { return is_either_ready(socket_, terminate_timer_, 0); }

bool Watchdog::note_exit(pid_t child) {
  if (child != process_) return false;
  process_ = 0;
  return true;
}

/// Runs after fork(), and never returns to the caller's code.
void Watchdog::watch(const JobProcesses& job, int socket) const {
  // Start a new session, so that the watchdog survives if a shell stops or kills `ticketd lock`.
  ::setsid();
  sigset_t all;
  ::sigfillset(&all);
  ::sigprocmask(SIG_SETMASK, &all, nullptr);
  ::prctl(PR_SET_NAME, "lock-watchdog");  // so that it survives `killall -9 ticketd`
  ::close(socket_);

  is_either_ready(socket, terminate_timer_, -1);
  ::send(socket, "!", 1, MSG_NOSIGNAL);
  if (!is_either_ready(socket, kill_timer_, 0)) {
    job.signal(SIGTERM);
    job.signal(SIGCONT);  // a stopped process cannot handle SIGTERM
    is_either_ready(socket, kill_timer_, -1);
  }
  // Send SIGKILL repeatedly, because a process outside the group may fork while we are killing.
  constexpr int kRoundsMax = 10;
  for (int round = 0; round < kRoundsMax && job.signal(SIGKILL);) ++round;
  ::_exit(0);
}

}  // namespace ticketd::cli
