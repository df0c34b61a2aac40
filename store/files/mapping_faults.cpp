#include "store/files/mapping_faults.h"

#include <poll.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <array>

#include "base/text/format.h"
#include "store/files/durable.h"
#include "store/files/restart.h"
#include "store/files/seal.h"

namespace ticketd::store {

namespace {

/// An error message about the mapped file. Prepared in advance, because a signal handler may call
/// only a few functions.
struct Message {
  std::array<char, 4'608> text{};
  std::size_t bytes = 0;

  void set(const std::string& words) {
    bytes = std::min(words.size(), text.size());
    std::copy_n(words.begin(), bytes, text.begin());
  }
  void print() const {
    pollfd reader{STDERR_FILENO, POLLOUT, 0};
    ::poll(&reader, 1, 1000);  // a full pipe must not block the exit
    [[maybe_unused]] const ssize_t written = ::write(STDERR_FILENO, text.data(), bytes);
  }
};
Message unreadable;
Message crashed;

int users = 0;
struct sigaction bus_before {};
struct sigaction size_before {};
struct sigaction segment_before {};
struct sigaction abort_before {};

void on_bus_error(int, siginfo_t* info, void*) {
  break_seal();
  if (info->si_code == BUS_ADRERR) {
    unreadable.print();
    restart();
    ::_exit(kFatalExit);
  }
  // This SIGBUS was not caused by an unreadable page. Restore the default action, so that the
  // process ends when the fault repeats after this handler returns.
  ::signal(SIGBUS, SIG_DFL);
}

/// Breaks the seal after a crash. The fault repeats when this handler returns, and then ends the
/// process as usual.
void on_crash(int signal, siginfo_t* info, void*) {
  break_seal();
  crashed.print();
  if (RestartOnCrash::is_active() && (info->si_code > 0 || info->si_pid == ::getpid())) restart();
  ::sigaction(signal, signal == SIGSEGV ? &segment_before : &abort_before, nullptr);
  // A signal from abort() or from another process would not repeat by itself, so raise it again.
  if (info->si_code <= 0) ::raise(signal);
}

}  // namespace

MappingFaults::MappingFaults(const std::string& file) {
  unreadable.set(
      formatted("ticketd: the disk failed: cannot read a page of {}: the disk has an error there, "
                "or the file was truncated\n",
                file));
  crashed.set(
      formatted("ticketd: the program crashed. Damaged data may be the cause, so the next start "
                "checks all of {}\n",
                file));
  if (users++ > 0) {
    return;
  }
  struct sigaction bus {};
  bus.sa_sigaction = on_bus_error;
  bus.sa_flags = SA_SIGINFO;
  ::sigaction(SIGBUS, &bus, &bus_before);
  struct sigaction size {};
  size.sa_handler = SIG_IGN;
  ::sigaction(SIGXFSZ, &size, &size_before);
  struct sigaction crash {};
  crash.sa_sigaction = on_crash;
  crash.sa_flags = SA_SIGINFO;
  ::sigaction(SIGSEGV, &crash, &segment_before);
  ::sigaction(SIGABRT, &crash, &abort_before);
}

MappingFaults::~MappingFaults() {
  if (--users == 0) {
    ::sigaction(SIGBUS, &bus_before, nullptr);
    ::sigaction(SIGXFSZ, &size_before, nullptr);
    ::sigaction(SIGSEGV, &segment_before, nullptr);
    ::sigaction(SIGABRT, &abort_before, nullptr);
  }
}

}  // namespace ticketd::store
