#include "cli/daemon/daemon.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <cstdio>
#include <cstring>
#include <utility>

#include "base/text/format.h"
#include "cli/console.h"
#include "store/files/descriptor.h"

namespace ticketd::cli {
namespace {

using store::Descriptor;

/// Maximum number of bytes that repeat_log() copies. The last lines contain the cause of a failure.
constexpr off_t kRepeatedBytesMax = 64 << 10;

/// Process id of the child, for the signal handler.
volatile pid_t child_of_parent = 0;

void pass_on(int signal_number) {
  const int saved = errno;
  ::kill(child_of_parent, signal_number == SIGHUP ? SIGTERM : signal_number);
  errno = saved;
}

constexpr std::array<int, 3> kEndingSignals = {SIGINT, SIGTERM, SIGHUP};

sigset_t ending_signals() {
  sigset_t set;
  sigemptyset(&set);
  for (const int number : kEndingSignals) {
    sigaddset(&set, number);
  }
  return set;
}

/// Forwards termination signals to the child, except those that are ignored, as under nohup.
void pass_ending_signals_on() {
  for (const int number : kEndingSignals) {
    struct sigaction before {};
    ::sigaction(number, nullptr, &before);
    if (before.sa_handler != SIG_IGN) {
      struct sigaction action {};
      action.sa_handler = pass_on;
      action.sa_flags = SA_RESTART;
      ::sigaction(number, &action, nullptr);
    }
  }
}

Error system_error(const std::string& what, int code) {
  return Error{formatted("cannot {}: {}", what, std::strerror(code))};
}

Status detach(int log) {
  if (::setsid() < 0) return system_error("begin a session", errno);
  const Descriptor null(::open("/dev/null", O_RDWR | O_CLOEXEC));
  if (null.number() < 0) return system_error("open /dev/null", errno);
  for (const auto& [from, to] :
       {std::pair(null.number(), STDIN_FILENO), std::pair(null.number(), STDOUT_FILENO),
        std::pair(log, STDERR_FILENO)}) {
    if (::dup2(from, to) < 0) return system_error("redirect", errno);
  }
  return {};
}

[[noreturn]] void be_child(int log, Descriptor pipe, const DaemonBody& body) {
  int code = 1;
  if (Status detached = detach(log); !detached) {
    print_error(detached.error().message);
  } else {
    code = body([&pipe](const std::string& note) {
      // Ignore errors, because the parent may have exited. The write cannot raise SIGPIPE, because
      // this process still has the pipe's read end open.
      [[maybe_unused]] const ssize_t written = ::write(pipe.number(), note.c_str(), note.size() + 1);
      pipe.close();
    });
  }
  // Exit without destructors, because the objects belong to the parent.
  std::fflush(nullptr);
  ::_exit(code);
}

/// Copies the log from offset `from` to standard error.
void repeat_log(int log, off_t from) {
  struct stat now {};
  if (::fstat(log, &now) != 0) return;
  off_t at = std::max(from, now.st_size - kRepeatedBytesMax);
  std::array<char, 4096> bytes{};
  for (ssize_t count; (count = ::pread(log, bytes.data(), bytes.size(), at)) > 0; at += count) {
    std::fwrite(bytes.data(), 1, static_cast<std::size_t>(count), stderr);
  }
}

/// Waits for the child to report that it is serving requests. Returns true if the report arrives,
/// and false if the child exits first. Prints the report's note.
bool heard_serving(int pipe) {
  std::array<char, PIPE_BUF> note{};
  ssize_t count = 0;
  do {
    count = ::read(pipe, note.data(), note.size() - 1);
  } while (count < 0 && errno == EINTR);
  if (count > 1) print_note(note.data());
  return count > 0;
}

int be_parent(pid_t child, int pipe, int log, off_t log_from) {
  if (heard_serving(pipe)) return 0;
  int status = 0;
  while (::waitpid(child, &status, 0) < 0 && errno == EINTR) {
  }
  repeat_log(log, log_from);
  if (WIFSIGNALED(status)) {
    print_error(formatted("the background process was killed by signal {} ({})", WTERMSIG(status),
                          ::strsignal(WTERMSIG(status))));
    return 1;
  }
  if (WEXITSTATUS(status) == 0) {
    print_error("the background process was stopped before it was ready");
    return 1;
  }
  return WEXITSTATUS(status);
}

}  // namespace

int open_log(const std::string& path) {
  return ::open(path.c_str(), O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC | O_NOCTTY, 0640);
}

Result<int> run_in_background(const std::string& log_path, const DaemonBody& body) {
  const Descriptor log(open_log(log_path));
  struct stat before {};
  if (log.number() < 0 || ::fstat(log.number(), &before) != 0) {
    return system_error(formatted("open the log '{}'", log_path), errno);
  }
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return system_error("make a pipe", errno);
  Descriptor reading(ends[0]);
  Descriptor writing(ends[1]);
  // Block signals until the parent can forward them, so that none is lost.
  const sigset_t blocked = ending_signals();
  sigset_t usual;
  ::sigprocmask(SIG_BLOCK, &blocked, &usual);
  std::fflush(nullptr);
  const pid_t child = ::fork();
  if (child < 0) {
    const int code = errno;
    ::sigprocmask(SIG_SETMASK, &usual, nullptr);
    return system_error("start a process", code);
  }
  if (child == 0) {
    ::sigprocmask(SIG_SETMASK, &usual, nullptr);
    be_child(log.number(), std::move(writing), body);
  }
  writing.close();
  child_of_parent = child;
  pass_ending_signals_on();
  ::sigprocmask(SIG_SETMASK, &usual, nullptr);
  return be_parent(child, reading.number(), log.number(), before.st_size);
}

}  // namespace ticketd::cli
