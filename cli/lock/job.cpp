#include "cli/lock/job.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <new>
#include <utility>

#include "cli/lock/job_processes.h"

namespace ticketd::cli {
namespace {

/// Interval for finding daemons. The kernel does not tell a subreaper that it has adopted one.
constexpr BootClock::duration kTick = std::chrono::milliseconds(100);
/// Interval for JobProcesses::survey(). A daemon forks twice in much less time.
constexpr std::chrono::milliseconds kSurveyInterval{250};

sigset_t set_of(std::initializer_list<int> signals) {
  sigset_t set;
  ::sigemptyset(&set);
  for (const int signal : signals) ::sigaddset(&set, signal);
  return set;
}

void mask_signals(int how, const sigset_t& signals) { ::pthread_sigmask(how, &signals, nullptr); }

/// Returns the next of these blocked signals, or 0 if none arrives within `time`.
int take_signal(const sigset_t& signals, BootClock::duration time, siginfo_t* info = nullptr) {
  const timespec timeout = to_timespec(std::max(time, BootClock::duration(0)));
  return std::max(::sigtimedwait(&signals, info, &timeout), 0);
}

std::uint64_t bit_of(int signal) { return std::uint64_t{1} << (signal - 1); }

std::uint64_t signals_in(pid_t process, const char* field) {
  return std::strtoull(status_field(process, field).c_str(), nullptr, 16);
}

/// Like fork(), but the kernel sends `signal` to the child if this process dies.
pid_t fork_dependent(int signal) {
  const pid_t parent = ::getpid();
  const pid_t child = ::fork();
  if (child == 0 && (::prctl(PR_SET_PDEATHSIG, signal) != 0 || ::getppid() != parent)) ::_exit(1);
  return child;
}

/// A process cannot tell whether a signal was sent to it alone or to its group. So a witness stays
/// in the group with all signals blocked, and its pending signals show what the group has received.
/// It discards the signal whose number comes with SIGRTMIN.
[[noreturn]] void be_witness() {
  ::prctl(PR_SET_NAME, "lock-witness");
  const sigset_t request = set_of({SIGRTMIN});
  for (siginfo_t info{};;) {
    if (::sigwaitinfo(&request, &info) > 0) take_signal(set_of({info.si_value.sival_int}), {});
  }
}

/// The process between `ticketd lock` and its command. It adopts the command's orphans, and exits
/// when the whole job has exited. The command stays in the process group of `ticketd lock`, so
/// terminals and shells treat it like any other command. The watchdog moves to its own session, so
/// it keeps working if that group is stopped or killed. It forwards the signal whose number comes
/// with SIGRTMIN. SIGCHLD makes it check its children, its deadlines and its parent.
class Watchdog {
 public:
  Watchdog(Job::Report& report, pid_t parent) : report_(report), parent_(parent) {}

  void start(std::vector<std::string>& words, const sigset_t& mask) {
    sigset_t all;
    ::sigfillset(&all);
    mask_signals(SIG_SETMASK, all);
    ::prctl(PR_SET_NAME, kWatchdogName);
    ::prctl(PR_SET_CHILD_SUBREAPER, 1);
    std::array<int, 2> gate{};
    check(::pipe2(gate.data(), O_CLOEXEC));
    job_.command = check(fork_dependent(SIGKILL));
    if (job_.command == 0) {
      // Wait until the watchdog has left the process group.
      if (char go = 0; ::read(gate[0], &go, 1) != 1 || time_left().count() <= 0) ::_exit(0);
      std::vector<char*> pointers(words.size() + 1);
      std::ranges::transform(words, pointers.begin(), [](auto& word) { return word.data(); });
      report_.has_run = true;
      mask_signals(SIG_SETMASK, mask);
      check(::execvp(words.front().c_str(), pointers.data()));
    }
    witness_ = check(fork_dependent(SIGKILL));
    if (witness_ == 0) be_witness();
    job_.other_children = {witness_};
    ::setsid();
    check(static_cast<int>(::write(gate[1], "!", 1)));
  }

  [[noreturn]] void watch() {
    for (bool is_killing = false;;) {
      siginfo_t info{};
      const auto timeout = is_killing ? kTick : std::min(kTick, time_left());
      const int received = take_signal(set_of({SIGCHLD, SIGRTMIN}), timeout, &info);
      update();
      if (job_.roots().empty()) break;
      is_killing = ::getppid() != parent_ || BootClock::now() >= report_.kill_at.load();
      if (is_killing) {
        report_.has_fired = true;
        job_.signal(SIGKILL);
      } else if (time_left().count() <= 0 && !report_.has_fired.exchange(true)) {
        job_.signal(SIGTERM);
      }
      // SIGCHLD has priority, so check again. Frequent exits must not block a request.
      if (received == SIGRTMIN || take_signal(set_of({SIGRTMIN}), {}, &info) != 0) {
        forward(info.si_value.sival_int);
      }
    }
    if (witness_ != 0 && ::kill(witness_, SIGKILL) == 0) ::waitpid(witness_, nullptr, 0);
    ::_exit(0);
  }

 private:
  /// Reports errno and exits if a system call has failed.
  int check(int result) {
    if (result >= 0) return result;
    report_.error = errno;
    ::_exit(0);
  }

  BootClock::duration time_left() const {
    return (report_.has_fired ? report_.kill_at : report_.terminate_at).load() - BootClock::now();
  }

  void forward(int signal) {
    const bool was_seen = (signals_in(witness_, "ShdPnd") & bit_of(signal)) != 0;
    // A signal that also reached the watchdog came from `pkill -f`, and may have missed the job.
    const bool was_for_group = was_seen && take_signal(set_of({signal}), {}) == 0;
    job_.signal(signal, was_for_group ? std::optional(group_) : std::nullopt);
    forwarded_ = signal;
    if (!was_seen) return;
    // Wait until the witness has discarded the signal, or the next one would not be forwarded.
    ::sigqueue(witness_, SIGRTMIN, {.sival_int = signal});
    ::kill(witness_, SIGCONT);
    while (status_field(witness_, "State")[0] == 'R' && time_left().count() > 0) ::usleep(1'000);
  }

  /// Reaps the children that have exited, and updates the job's daemons. Orphans do not become
  /// daemons if a signal to the job may have killed their parents.
  void update() {
    // Look for daemons first, so that we see any signal that has turned a process into an orphan.
    std::set<pid_t> daemons = job_.find_daemons();
    bool was_hit = daemons != job_.daemons &&
                   (signals_in(witness_, "ShdPnd") & fatal_ & ~signals_in(::getpid(), "ShdPnd"));
    int status = 0;
    for (pid_t child = 0; (child = ::waitpid(-1, &status, WNOHANG)) > 0;) {
      if (child == witness_) {
        witness_ = 0;
        was_hit = true;
      } else if (child == job_.command) {
        job_.command = 0;
        report_.status = status;
        if (!WIFSIGNALED(status) || WTERMSIG(status) == forwarded_) continue;
        was_hit = was_hit || (bit_of(WTERMSIG(status)) & fatal_) != 0;
      }
    }
    if (was_hit) return job_.claim();
    job_.daemons = std::move(daemons);
    const auto count = std::min(std::ssize(job_.daemons), std::ssize(report_.daemons) - 1);
    *std::copy_n(job_.daemons.begin(), count, report_.daemons.begin()) = 0;
    if (BootClock::now() < next_survey_) return;
    job_.survey();
    next_survey_ = BootClock::now() + kSurveyInterval;
  }

  Job::Report& report_;
  const pid_t parent_;
  const pid_t group_ = ::getpgrp();
  /// SIGKILL, and the signals that `ticketd lock` has blocked in order to forward them.
  const std::uint64_t fatal_ =
      bit_of(SIGKILL) |
      (signals_in(::getpid(), "SigBlk") & ~(bit_of(SIGCHLD) | bit_of(SIGPIPE) | bit_of(SIGRTMIN)));
  JobProcesses job_{.claimed = {::getsid(0)}};
  pid_t witness_ = 0;
  /// The last forwarded signal. The job's sessions were claimed before it could kill anything.
  int forwarded_ = 0;
  BootClock::time_point next_survey_;
};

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
  // that a closed standard error does not kill this process. Block SIGRTMIN for the watchdog.
  mask_signals(SIG_BLOCK, set_of({SIGCHLD, SIGPIPE, SIGRTMIN}));
  std::signal(SIGCHLD, SIG_DFL);  // the kernel discards exit codes if SIGCHLD is ignored
}

int Interrupts::wait(BootClock::duration time) const { return take_signal(signals_, time); }

void Interrupts::die_of(int signal) {
  if (signal != SIGQUIT) {  // SIGQUIT would dump core
    mask_signals(SIG_UNBLOCK, set_of({signal}));
    ::raise(signal);
  }
  ::_exit(kExitBySignal + signal);
}

Status Job::start(std::vector<std::string> words, const Variables& variables,
                  const Deadlines& deadlines) {
  const auto failure = [] {
    return Error{std::string("cannot start the watchdog: ") + std::strerror(errno)};
  };
  void* const shared =
      ::mmap(nullptr, sizeof(Report), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (shared == MAP_FAILED) return failure();
  report_ = new (shared) Report{deadlines.terminate, deadlines.kill};
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);  // adopt the job if the watchdog is killed
  const pid_t parent = ::getpid();
  other_children_ = children_of(parent);
  watchdog_ = fork_dependent(SIGCHLD);
  if (watchdog_ != 0) return watchdog_ < 0 ? Status(failure()) : Status();
  // No other thread changes the environment, so none can have held its lock during the fork.
  for (const auto& [name, value] : variables) ::setenv(name.c_str(), value.c_str(), 1);
  Watchdog watchdog(*report_, parent);
  watchdog.start(words, interrupts_.original_mask_);
  watchdog.watch();
}

const Job::Report& Job::wait() {
  sigset_t awaited = interrupts_.signals_;
  ::sigaddset(&awaited, SIGCHLD);
  int status = 0;
  // Reap other children too, because process 1 of a container adopts all of its orphans.
  for (pid_t child = 0; (child = ::waitpid(-1, &status, WNOHANG)) >= 0 && child != watchdog_;) {
    if (child != 0) continue;
    const int signal = ::sigwaitinfo(&awaited, nullptr);
    if (signal > 0 && signal != SIGCHLD) ::sigqueue(watchdog_, SIGRTMIN, {.sival_int = signal});
  }
  if (status == 0) return *report_;

  report_->has_fired = true;
  JobProcesses job{.other_children = other_children_,
                   .daemons = {report_->daemons.begin(), std::ranges::find(report_->daemons, 0)}};
  while (!job.roots().empty()) {
    job.signal(SIGKILL);
    take_signal(awaited, kTick);
    while (::waitpid(-1, nullptr, WNOHANG) > 0) {
    }
  }
  return *report_;
}

void Job::set(const Deadlines& deadlines) const {
  report_->kill_at = deadlines.kill;
  report_->terminate_at = deadlines.terminate;
  ::kill(watchdog_, SIGCHLD);
}

bool Job::has_fired() const {
  return report_->has_fired || BootClock::now() >= report_->terminate_at.load();
}

}  // namespace ticketd::cli
