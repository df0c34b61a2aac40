#include "tests/sim/run.h"

#include <sys/time.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <cstring>
#include <memory>
#include <string>

#include "base/text/format.h"
#include "tests/sim/founding/founding.h"
#include "tests/sim/simulation.h"
#include "tests/sim/violation.h"

/// Defined only in builds with a sanitizer.
extern "C" [[gnu::weak]] void __sanitizer_set_death_callback(void (*callback)());

namespace ticketd::sim {

namespace {

/// Command that repeats the current run. Signal handlers print it.
char reproduction[1024];
/// The current run, or nullptr.
const Simulation* running = nullptr;

/// An event that takes more processor time than this is considered stuck. Even a scan of all disks
/// takes far less.
constexpr time_t kStuckSeconds = 60;
std::uint64_t events_before = 0;

void write_reproduction(const char* head) {
  (void)!write(STDOUT_FILENO, head, std::strlen(head));
  (void)!write(STDOUT_FILENO, reproduction, std::strlen(reproduction));
  (void)!write(STDOUT_FILENO, "\n", 1);
}

void on_abort(int number) {
  write_reproduction(number == SIGABRT ? "FAILED (aborted): " : "FAILED (signal): ");
  _exit(1);
}

void on_sanitizer_report() { write_reproduction("FAILED (sanitizer): "); }

void on_alarm(int) {
  const std::uint64_t events = running != nullptr ? running->steps() : 0;
  if (running != nullptr && events == events_before) {
    write_reproduction("FAILED (stuck in a single event): ");
    _exit(1);
  }
  events_before = events;
}

unsigned long long printed(std::uint64_t value) { return value; }

}  // namespace

void watch_for_aborts() {
  for (const int signal : {SIGABRT, SIGSEGV, SIGBUS, SIGFPE}) std::signal(signal, on_abort);
  if (__sanitizer_set_death_callback != nullptr) {
    __sanitizer_set_death_callback(on_sanitizer_report);
  }
  std::signal(SIGPROF, on_alarm);
  const itimerval often{{kStuckSeconds, 0}, {kStuckSeconds, 0}};
  (void)setitimer(ITIMER_PROF, &often, nullptr);
}

void set_reproduction(const std::string& command) {
  std::snprintf(reproduction, sizeof reproduction, "%s", command.c_str());
}

bool run_one(const Plan& plan, const Output& output, Statistics& total) {
  const std::string line = command_line(plan);
  set_reproduction(line);
  std::unique_ptr<Simulation> simulation;
  try {
    simulation = std::make_unique<Simulation>(plan);
    if (output.trace) simulation->log_to_stderr();
    running = simulation.get();
    simulation->run();
    running = nullptr;
  } catch (const Violation& violation) {
    running = nullptr;
    std::printf("seed %llu: %s\n", printed(plan.seed), violation.what());
    if (simulation) std::printf("%s", simulation->describe().c_str());
    std::printf("FAILED: %s\n", line.c_str());
    std::fflush(stdout);
    return false;
  }
  if (!output.quiet) {
    std::printf("seed %llu  trace %016llx\n", printed(plan.seed),
                printed(simulation->trace_hash()));
  }
  total += simulation->statistics;
  return true;
}

bool run_founding(std::uint64_t seed, const Output& output) {
  const std::string line = formatted("ticketd-sim --founding --seed {}", seed);
  set_reproduction(line);
  Founding founding(seed, output.trace);
  try {
    founding.run();
  } catch (const Violation& violation) {
    std::printf("seed %llu: %s\n%sFAILED: %s\n", printed(seed), violation.what(),
                founding.describe().c_str(), line.c_str());
    std::fflush(stdout);
    return false;
  }
  if (!output.quiet) std::printf("seed %llu\n", printed(seed));
  return true;
}

}  // namespace ticketd::sim
