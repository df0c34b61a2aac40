#include "store/files/subprocess.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <limits>

#include "store/files/file.h"

namespace ticketd::store {
namespace {

constexpr std::size_t kReportBytesMax = 4096;
constexpr std::array kCrashSignals{SIGSEGV, SIGBUS, SIGABRT, SIGFPE, SIGILL, SIGTRAP};

void on_child_crash(int signal, siginfo_t* info, void*) {
  ::signal(signal, SIG_DFL);
  ::raise(info->si_code > 0 || info->si_pid == ::getpid() ? signal : SIGKILL);
}

/// Runs in the child process.
[[noreturn]] void work_and_exit(const std::function<Verdict()>& work, int report_to) {
  // The child must not inherit the directory's lock. It must also die with its parent, or it could
  // still be running when a new node process takes the lock.
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  const auto kept = static_cast<unsigned>(report_to);
  if (kept > STDERR_FILENO + 1) {
    ::close_range(STDERR_FILENO + 1, kept - 1, 0);
  }
  ::close_range(kept + 1, std::numeric_limits<unsigned>::max(), 0);
  struct sigaction crash {};
  crash.sa_sigaction = on_child_crash;
  crash.sa_flags = SA_SIGINFO;
  for (const int signal : kCrashSignals) ::sigaction(signal, &crash, nullptr);
  const Verdict verdict = work();
  const std::string report = verdict.report.substr(0, kReportBytesMax);
  if (::write(report_to, report.data(), report.size()) < 0) {
    ::_exit(EXIT_FAILURE);
  }
  // Do not call exit(), which would run the parent's exit handlers.
  ::_exit(verdict.exit_status);
}

std::string read_all(int descriptor) {
  std::string text;
  char buffer[512];
  while (true) {
    const ssize_t count = ::read(descriptor, buffer, sizeof buffer);
    if (count > 0) {
      text.append(buffer, static_cast<std::size_t>(count));
    } else if (count == 0 || errno != EINTR) {
      return text;
    }
  }
}

}  // namespace

Result<Ended> run_in_child(const std::function<Verdict()>& work, const std::string& path) {
  // A program can inherit an ignored SIGCHLD. The kernel would then discard the child's status.
  struct sigaction on_child {};
  ::sigaction(SIGCHLD, nullptr, &on_child);
  if (on_child.sa_handler == SIG_IGN) ::signal(SIGCHLD, SIG_DFL);
  int pipe_ends[2];
  if (::pipe2(pipe_ends, O_CLOEXEC) != 0) {
    return system_error("verify", path, errno);
  }
  // No other thread may be allocating memory during the fork. In a sanitizer build, the child would
  // inherit a locked allocator.
  const pid_t child = ::fork();
  if (child < 0) {
    const int error = errno;
    ::close(pipe_ends[0]);
    ::close(pipe_ends[1]);
    return system_error("start a process to check", path, error);
  }
  if (child == 0) {
    ::close(pipe_ends[0]);
    work_and_exit(work, pipe_ends[1]);
  }
  ::close(pipe_ends[1]);
  Ended ended;
  ended.report = read_all(pipe_ends[0]);
  ::close(pipe_ends[0]);
  while (::waitpid(child, &ended.status, 0) < 0) {
    if (errno != EINTR) return system_error("wait for the check of", path, errno);
  }
  return ended;
}

bool is_crash(int signal) { return std::ranges::count(kCrashSignals, signal) > 0; }

}  // namespace ticketd::store
