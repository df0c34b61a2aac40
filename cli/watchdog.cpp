#include "cli/watchdog.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstdlib>
#include <set>
#include <utility>

#include "cli/job_processes.h"

namespace ticketd::cli {
namespace {

/// Interval for finding daemons. The kernel does not tell a subreaper that it has adopted one.
constexpr int kDaemonCheckMs = 100;

sigset_t only_signal(int signal) {
  sigset_t set;
  ::sigemptyset(&set);
  ::sigaddset(&set, signal);
  return set;
}

/// Like fork(), but the kernel kills the child if this process dies.
pid_t fork_dependent() {
  const pid_t parent = ::getpid();
  const pid_t child = ::fork();
  if (child == 0 && (::prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || ::getppid() != parent)) ::_exit(1);
  return child;
}

/// A process cannot tell whether a signal was sent to it alone or to its group. So a witness stays
/// in the group with all signals blocked, and its pending signals show what the group has received.
/// It discards the signal whose number comes with SIGRTMIN.
[[noreturn]] void be_witness() {
  ::prctl(PR_SET_NAME, "lock-witness");
  const sigset_t request = only_signal(SIGRTMIN);
  const timespec no_wait{};
  for (siginfo_t info{};;) {
    if (::sigwaitinfo(&request, &info) < 0) continue;
    const sigset_t handled = only_signal(info.si_value.sival_int);
    ::sigtimedwait(&handled, nullptr, &no_wait);
  }
}

std::uint64_t bit_of(int signal) { return std::uint64_t{1} << (signal - 1); }

std::uint64_t signals_in(pid_t process, const char* field) {
  return std::strtoull(status_field(process, field).c_str(), nullptr, 16);
}

/// Returns the signals that the witness's group has received. A signal that also reached the
/// watchdog was sent by name, as with `pkill -f`, and may have missed the command.
std::uint64_t group_signals(pid_t witness) {
  const std::uint64_t pending = signals_in(witness, "ShdPnd");
  return pending & ~signals_in(::getpid(), "ShdPnd");
}

/// Makes the witness discard the signal. Waits until it has done so or the timer expires, because
/// the next such signal would otherwise not be forwarded.
void discard(pid_t witness, int signal, int timer) {
  ::sigqueue(witness, SIGRTMIN, {.sival_int = signal});
  ::kill(witness, SIGCONT);
  while (status_field(witness, "State").starts_with('R') && !has_expired(timer)) ::usleep(1'000);
}

/// Sends the signal to the job's processes, except for those in the process group `skipped`.
void signal_job(JobProcesses& job, int signal, pid_t skipped = 0) {
  for (const pid_t process : job.claim()) {
    if (::getpgid(process) != skipped) ::kill(process, signal);
    ::kill(process, SIGCONT);  // a stopped process cannot handle the signal
  }
}

/// Reaps the children that have exited, and updates the job's daemons. Orphans do not become
/// daemons if one of the `fatal` signals may have killed their parents.
void update(JobProcesses& job, pid_t& witness, std::uint64_t fatal, Watchdog::Report& report) {
  // Look for daemons first, so that we see any signal that has turned a process into an orphan.
  std::set<pid_t> daemons = job.find_daemons();
  bool was_hit = daemons != job.daemons && (group_signals(witness) & fatal) != 0;
  int status = 0;
  for (pid_t child = 0; (child = ::waitpid(-1, &status, WNOHANG)) > 0;) {
    was_hit = was_hit || child == witness || (child == job.command && WIFSIGNALED(status));
    if (child == witness) witness = 0;
    if (child != job.command) continue;
    report.status = status;
    job.command = 0;
  }
  if (was_hit) {
    job.claim();
    return;
  }
  job.daemons = std::move(daemons);
  const auto count = std::min(std::ssize(job.daemons), std::ssize(report.daemons) - 1);
  *std::copy_n(job.daemons.begin(), count, report.daemons.begin()) = 0;
}

}  // namespace

bool has_expired(int timer) {
  pollfd expiry{timer, POLLIN, 0};
  return ::poll(&expiry, 1, 0) > 0;
}

void Watchdog::run(char* const* words, char* const* environment, const sigset_t& mask) const {
  const auto check = [this](int result) {
    if (result >= 0) return result;
    report->error = errno;
    ::_exit(0);
  };
  // `ticketd lock` blocks the signals that it forwards.
  const std::uint64_t fatal = signals_in(::getpid(), "SigBlk") | bit_of(SIGKILL);
  sigset_t all;
  ::sigfillset(&all);
  ::sigprocmask(SIG_SETMASK, &all, nullptr);
  ::prctl(PR_SET_NAME, kWatchdogName);
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  const sigset_t child_signal = only_signal(SIGCHLD);
  const int exits = check(::signalfd(-1, &child_signal, SFD_CLOEXEC | SFD_NONBLOCK));
  std::array<int, 2> gate{};
  check(::pipe2(gate.data(), O_CLOEXEC));
  const pid_t group = ::getpgrp();

  JobProcesses job{.command = check(fork_dependent()), .sessions = {::getsid(0)}};
  if (job.command == 0) {
    // Wait until the watchdog has left the process group.
    if (char go = 0; ::read(gate[0], &go, 1) != 1 || has_expired(terminate_timer)) ::_exit(0);
    report->has_run = true;
    ::sigprocmask(SIG_SETMASK, &mask, nullptr);
    ::execvpe(words[0], words, environment);
    report->error = errno;
    ::_exit(0);
  }
  pid_t witness = check(fork_dependent());
  if (witness == 0) be_witness();
  job.strangers = {witness};
  ::setsid();
  check(static_cast<int>(::write(gate[1], "!", 1)));

  const auto next_timer = [this] { return report->has_fired ? kill_timer : terminate_timer; };
  bool is_killing = false;
  while (true) {
    std::array<pollfd, 3> events{
        {{exits, POLLIN, 0}, {socket, POLLIN, 0}, {next_timer(), POLLIN, 0}}};
    ::poll(events.data(), is_killing ? 1 : events.size(), kDaemonCheckMs);
    for (signalfd_siginfo info; ::read(exits, &info, sizeof info) > 0;) {
    }
    update(job, witness, fatal, *report);
    if (job.roots().empty()) break;

    unsigned char signal = 0;
    const ssize_t received = ::recv(socket, &signal, 1, MSG_DONTWAIT);
    is_killing = is_killing || received == 0 || has_expired(kill_timer);
    if (is_killing) {
      report->has_fired = true;
      signal_job(job, SIGKILL);
    } else if (has_expired(terminate_timer) && !report->has_fired.exchange(true)) {
      signal_job(job, SIGTERM);
    }
    if (received == 1) {
      const bool was_for_group = (group_signals(witness) & bit_of(signal)) != 0;
      signal_job(job, signal, was_for_group ? group : 0);
      if (was_for_group) discard(witness, signal, next_timer());
    }
  }
  if (witness != 0 && ::kill(witness, SIGKILL) == 0) ::waitpid(witness, nullptr, 0);
  ::_exit(0);
}

}  // namespace ticketd::cli
