#include "cli/job.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <initializer_list>
#include <string_view>

namespace ticketd::cli {
namespace {

// Exit codes, as in a shell.
constexpr int kExitNotExecutable = 126;
constexpr int kExitNotFound = 127;
constexpr int kExitBySignal = 128;

/// Interval for polling whether the job still has processes. Polling is needed because no signal is
/// sent when a process leaves the job.
constexpr std::chrono::milliseconds kGroupCheck{100};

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

// --- Interrupts ----------------------------------------------------------------------------------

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
  mask_signals(SIG_BLOCK, {SIGCHLD, SIGCONT, SIGPIPE});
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

// --- Starting and ending -------------------------------------------------------------------------

Job::~Job() {
  if (group_ > 0) {
    processes_.signal(SIGKILL);
    take_terminal_back();
  }
  if (terminal_ >= 0) ::close(terminal_);
}

Status Job::start(std::vector<std::string> words, std::vector<std::string> variables,
                  const Watchdog::Deadlines& deadlines) {
  const auto failure = [](int error) {
    return Error{std::string("cannot start a process: ") + std::strerror(error)};
  };
  inherit_environment(variables);
  const std::vector<char*> arguments = null_terminated(words);
  const std::vector<char*> environment = null_terminated(variables);
  // Block SIGTTOU, so that this process can reclaim the terminal while it is in the background.
  mask_signals(SIG_BLOCK, {SIGTSTP, SIGTTOU});
  // Adopt the command's orphaned processes, so that we see them exit and can reap them.
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  terminal_ = ::open("/dev/tty", O_RDWR | O_CLOEXEC);
  // In a pipeline, another process such as a pager may need the terminal. So in that case, the
  // command gets the terminal only once it tries to use it.
  wants_terminal_ = ::isatty(STDIN_FILENO) != 0 && ::isatty(STDOUT_FILENO) != 0;

  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) return failure(errno);
  group_ = ::fork();
  if (group_ == 0) {
    ::close(ends[0]);
    execute(arguments.data(), environment.data(), ends[1]);
  }
  Status status = group_ < 0 ? Status(failure(errno)) : Status();
  ::close(ends[1]);
  if (status) {
    ::setpgid(group_, group_);
    processes_ = {group_, ::getsid(0), variables.front()};
    status = watchdog_.start(processes_, deadlines);
  }
  // The child waits for a byte from us before it runs the command. This ensures that the watchdog
  // is running first.
  if (status && !watchdog_.has_fired()) {
    resume();
    ::send(ends[0], "!", 1, MSG_NOSIGNAL);
    ::recv(ends[0], &exec_error_, sizeof exec_error_, MSG_WAITALL);
    has_run_ = exec_error_ == 0;
  }
  ::shutdown(ends[0], SHUT_RDWR);  // close() is not enough, because the watchdog has a copy
  ::close(ends[0]);
  return status;
}

/// Runs after fork(), so it may only make system calls.
void Job::execute(char* const* words, char* const* environment, int socket) const {
  // Have the kernel kill the command if the parent dies. Normally the watchdog does that, but it
  // may be killed together with the parent.
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  char go = 0;
  if (::recv(socket, &go, 1, 0) != 1) ::_exit(kExitNotExecutable);
  ::sigprocmask(SIG_SETMASK, &interrupts_.original_mask_, nullptr);
  ::execvpe(words[0], words, environment);
  const int error = errno;
  ::send(socket, &error, sizeof error, MSG_NOSIGNAL);
  ::_exit(error == ENOENT ? kExitNotFound : kExitNotExecutable);
}

Job::Ending Job::wait() {
  sigset_t awaited = interrupts_.signals_;
  for (const int signal : {SIGCHLD, SIGCONT, SIGTSTP}) ::sigaddset(&awaited, signal);
  const timespec check = to_timespec(kGroupCheck);
  while (true) {
    reap();
    if (ending_ && !processes_.signal(0)) {
      take_terminal_back();
      group_ = 0;
      return *ending_;
    }
    const int signal = ::sigtimedwait(&awaited, nullptr, ending_ ? &check : nullptr);
    if (signal == SIGCONT) {
      resume();
    } else if (signal > 0 && signal != SIGCHLD) {
      has_forwarded_sigint_ = has_forwarded_sigint_ || signal == SIGINT;
      processes_.signal(signal);
      if (signal != SIGTSTP) processes_.signal(SIGCONT);  // wake stopped processes to handle it
    }
  }
}

void Job::reap() {
  int status = 0;
  for (pid_t child = 0; (child = ::waitpid(-1, &status, WNOHANG | WUNTRACED)) > 0;) {
    if (WIFSTOPPED(status)) {
      if (::getpgid(child) == group_) on_stop(WSTOPSIG(status));
    } else if (watchdog_.note_exit(child)) {
      processes_.signal(SIGKILL);
    } else if (child == group_ && WIFEXITED(status)) {
      ending_ = Ending{WEXITSTATUS(status)};
    } else if (child == group_) {
      const bool is_sigint = WTERMSIG(status) == SIGINT;
      ending_ = Ending{kExitBySignal + WTERMSIG(status), is_sigint,
                       is_sigint && !has_forwarded_sigint_ && is_foreground(group_)};
    }
  }
}

// --- The terminal --------------------------------------------------------------------------------

/// If the command was stopped from the terminal (as with Ctrl-Z), also stops our own process group,
/// so that the shell shows its prompt. The lock is not renewed until the shell continues the job.
void Job::on_stop(int signal) {
  if (terminal_ < 0 || (signal == SIGSTOP && !is_foreground(group_))) return;
  const bool needs_terminal = signal == SIGTTIN || signal == SIGTTOU;
  wants_terminal_ = wants_terminal_ || needs_terminal;
  if (needs_terminal && is_foreground(::getpgrp())) return resume();
  take_terminal_back();
  ::kill(0, SIGTSTP);
  mask_signals(SIG_UNBLOCK, {SIGTSTP});  // the process stops here
  mask_signals(SIG_BLOCK, {SIGTSTP});
  // Resume the command now, because without a parent shell nobody would send us SIGCONT. But leave
  // it stopped if it is waiting for the terminal, because it would just stop again.
  if (!needs_terminal) resume();
}

void Job::resume() {
  if (wants_terminal_ && is_foreground(::getpgrp())) ::tcsetpgrp(terminal_, group_);
  if (!watchdog_.has_fired()) processes_.signal(SIGCONT);
}

bool Job::is_foreground(pid_t group) const {
  return terminal_ >= 0 && ::tcgetpgrp(terminal_) == group;
}

void Job::take_terminal_back() const {
  if (is_foreground(group_)) ::tcsetpgrp(terminal_, ::getpgrp());
}

}  // namespace ticketd::cli
