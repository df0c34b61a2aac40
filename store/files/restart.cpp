#include "store/files/restart.h"

#include <signal.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <cstdlib>
#include <fstream>
#include <limits>
#include <string>
#include <vector>

namespace ticketd::store {
namespace {

/// The variable that marks a restarted program. Its value is the name of the process, which would
/// otherwise become "exe".
constexpr const char* kRestarted = "_TICKETD_RESTARTED";

/// Everything that restart() needs, prepared because a signal handler must not allocate.
struct Prepared {
  std::vector<std::string> words;
  std::string mark;
  std::vector<char*> arguments;
  std::vector<char*> environment;
  sigset_t signal_mask{};
  int parent_death_signal = 0;
};
Prepared prepared;
/// The process that may restart, or 0. A child process must not.
std::atomic<pid_t> restarts = 0;

enum class NextStep { kUndecided, kRestart, kStop };
std::atomic<NextStep> next_step = NextStep::kUndecided;

/// Returns false if the other step was chosen first.
bool choose(NextStep wanted) {
  NextStep chosen = NextStep::kUndecided;
  return next_step.compare_exchange_strong(chosen, wanted) || chosen == wanted;
}

}  // namespace

void prepare_restart() {
  std::ifstream command_line("/proc/self/cmdline");
  for (std::string word; std::getline(command_line, word, '\0');) prepared.words.push_back(word);
  for (std::string& word : prepared.words) prepared.arguments.push_back(word.data());
  prepared.arguments.push_back(nullptr);
  for (char** variable = environ; *variable != nullptr; ++variable) {
    prepared.environment.push_back(*variable);
  }
  if (const char* name = std::getenv(kRestarted)) {
    ::prctl(PR_SET_NAME, name);
  } else {
    std::array<char, 17> own_name{};
    ::prctl(PR_GET_NAME, own_name.data());
    prepared.mark = std::string(kRestarted) + "=" + own_name.data();
    prepared.environment.push_back(prepared.mark.data());
  }
  prepared.environment.push_back(nullptr);
  ::pthread_sigmask(SIG_BLOCK, nullptr, &prepared.signal_mask);
  ::prctl(PR_GET_PDEATHSIG, &prepared.parent_death_signal);
}

void allow_restart(bool allowed) { restarts = allowed ? ::getpid() : 0; }

bool rule_out_restart() { return choose(NextStep::kStop); }

void restart() noexcept {
  if (restarts != ::getpid() || !choose(NextStep::kRestart)) return;
  // Sockets and locks must not outlive this program.
  constexpr unsigned kAll = std::numeric_limits<unsigned>::max();
  if (::close_range(STDERR_FILENO + 1, kAll, CLOSE_RANGE_CLOEXEC) != 0) return;
  // The new program inherits these two from the calling thread.
  ::pthread_sigmask(SIG_SETMASK, &prepared.signal_mask, nullptr);
  ::prctl(PR_SET_PDEATHSIG, prepared.parent_death_signal);
  // This is the running program even if an upgrade has replaced its file.
  ::execve("/proc/self/exe", prepared.arguments.data(), prepared.environment.data());
}

bool was_restarted() { return std::getenv(kRestarted) != nullptr; }

}  // namespace ticketd::store
