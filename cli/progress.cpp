#include "cli/progress.h"

#include <unistd.h>

#include <csignal>

#include "base/text/format.h"
#include "cli/console.h"

namespace ticketd::cli {
namespace {

constexpr std::chrono::milliseconds kInterval{500};

std::atomic<bool> signalled{false};
static_assert(std::atomic<bool>::is_always_lock_free);

void note_signal(int) { signalled = true; }

}  // namespace

Progress::Progress()
    : on_terminal_(::isatty(STDERR_FILENO) == 1),
      next_(std::chrono::steady_clock::now() + kInterval) {}

Progress::~Progress() {
  // Always clear the line, because a child process may have written to it.
  if (on_terminal_) print_part(kClearLine);
}

void Progress::show(std::string_view verb, std::uint64_t done, std::uint64_t all,
                    std::string_view what) {
  const auto now = std::chrono::steady_clock::now();
  if (!on_terminal_ || now < next_) return;
  next_ = now + kInterval;
  print_part(formatted("{}{} {} of {} {}", kClearLine, verb, done, all, what));
}

const std::atomic<bool>& interrupted() {
  static const bool handled = [] {
    struct sigaction action {};
    action.sa_handler = note_signal;
    action.sa_flags = static_cast<int>(SA_RESETHAND);
    return ::sigaction(SIGINT, &action, nullptr) == 0 &&
           ::sigaction(SIGTERM, &action, nullptr) == 0;
  }();
  static_cast<void>(handled);
  return signalled;
}

}  // namespace ticketd::cli
