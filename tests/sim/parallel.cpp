#include "tests/sim/parallel.h"

#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <csignal>
#include <cstdio>
#include <type_traits>
#include <vector>

#include "base/check.h"

namespace ticketd::sim {

namespace {

static_assert(std::atomic<std::uint64_t>::is_always_lock_free);
static_assert(std::is_trivially_copyable_v<Statistics>);

/// Allocates memory that all processes share.
template <class T>
T* shared(std::size_t count) {
  void* const memory =
      mmap(nullptr, count * sizeof(T), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  ENSURE_MSG(memory != MAP_FAILED, "mmap failed");
  return static_cast<T*>(memory);  // zeroed; freed when this process ends
}

/// Waits for all workers. If one fails, kills the others and returns false.
bool await(std::vector<pid_t> workers) {
  bool passed = true;
  while (!workers.empty()) {
    int status = 0;
    const pid_t ended = wait(&status);
    if (std::erase(workers, ended) == 0 || status == 0 || !passed) continue;
    passed = false;
    if (WIFSIGNALED(status)) std::printf("FAILED: signal %d ended a process\n", WTERMSIG(status));
    for (const pid_t worker : workers) kill(worker, SIGKILL);
  }
  return passed;
}

}  // namespace

std::optional<Statistics> run_in_parallel(unsigned processes, const Work& work) {
  auto* const taken = shared<std::atomic<std::uint64_t>>(1);
  const NextNumber next = [taken] { return taken->fetch_add(1); };
  Statistics all;
  if (processes == 1) return work(next, all) ? std::optional(all) : std::nullopt;

  auto* const totals = shared<Statistics>(processes);
  const pid_t parent = getpid();
  std::fflush(stdout);
  std::signal(SIGCHLD, SIG_DFL);  // if it was ignored, wait() would not report the workers
  std::vector<pid_t> workers;
  for (unsigned i = 0; i < processes; ++i) {
    const pid_t worker = fork();
    ENSURE_MSG(worker != -1, "fork failed");
    if (worker == 0) {
      prctl(PR_SET_PDEATHSIG, SIGKILL);
      const bool passed = getppid() == parent && work(next, totals[i]);
      std::fflush(stdout);
      _exit(passed ? 0 : 1);
    }
    workers.push_back(worker);
  }
  if (!await(std::move(workers))) return std::nullopt;
  for (unsigned i = 0; i < processes; ++i) all += totals[i];
  return all;
}

}  // namespace ticketd::sim
