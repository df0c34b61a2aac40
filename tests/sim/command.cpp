#include "tests/sim/command.h"

#include <sys/resource.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <ctime>
#include <optional>
#include <string>
#include <thread>

#include "base/text/format.h"
#include "tests/sim/parallel.h"
#include "tests/sim/run.h"
#include "tests/sim/script/scenario.h"
#include "tests/sim/script/scenario_run.h"
#include "tests/sim/shrink.h"
#include "tests/sim/workload.h"

namespace ticketd::sim {

namespace {

using SteadyClock = std::chrono::steady_clock;

struct Given {
  std::optional<std::uint64_t> seed;
  std::string seeds;
  double minutes = 0;
  bool processor_time = false;
  std::optional<unsigned> jobs;
  std::string faults, without;
  Overrides overrides;
  Output output;
  std::vector<std::string> scenarios;
  bool rewrite = false;
  bool commands = false;
  bool founding = false;
  bool shrink = false;
  unsigned shrink_seeds = 4;
};

double since(SteadyClock::time_point start) {
  return std::chrono::duration<double>(SteadyClock::now() - start).count();
}

double processor_seconds() {
  return static_cast<double>(std::clock()) / static_cast<double>(CLOCKS_PER_SEC);
}

/// Returns the total CPU time that finished child processes have used.
double processor_seconds_of_others() {
  rusage used{};
  getrusage(RUSAGE_CHILDREN, &used);
  const auto seconds = [](const timeval& time) {
    return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
  };
  return seconds(used.ru_utime) + seconds(used.ru_stime);
}

std::optional<FaultSet> parse_faults(const std::string& names) {
  FaultSet faults;
  if (names == "all") return FaultSet::all();
  if (names == "none") return faults;
  std::string name;
  for (const char c : names + ",") {
    if (c != ',') {
      name += c;
      continue;
    }
    const auto fault = fault_named(name);
    if (!fault) {
      std::fprintf(stderr, "unknown fault \"%s\"; the faults are: %s\n", name.c_str(),
                   FaultSet::all().names().c_str());
      return std::nullopt;
    }
    faults.set(*fault, true);
    name.clear();
  }
  return faults;
}

bool parse_seeds(const std::string& text, std::uint64_t& first, std::uint64_t& last) {
  const std::size_t dots = text.find("..");
  try {
    first = std::stoull(text);
    last = dots == std::string::npos ? first : std::stoull(text.substr(dots + 2));
  } catch (const std::exception&) {
    return false;
  }
  return first <= last;
}

void describe_options(CLI::App& app, Given& given) {
  app.add_option("--seed", given.seed, "Run this seed (default 1)");
  app.add_option("--seeds", given.seeds, "Run these seeds, as FIRST..LAST");
  app.add_option("--minutes", given.minutes,
                 "Stop after this many minutes. Without --seeds, run new seeds until then");
  app.add_flag("--processor-time", given.processor_time,
               "Measure --minutes in CPU time per process instead of wall time");
  app.add_option("--jobs", given.jobs,
                 "Number of seeds to run at a time, each in its own process (default: one per "
                 "processor; 1 with --trace or --shrink)")
      ->check(CLI::Range(1, 1'000));
  app.add_option(
      "--faults", given.faults,
      "Faults to enable: comma-separated names, \"all\" or \"none\". By default, the seed "
      "chooses them. The faults are: " +
          FaultSet::all().names());
  app.add_option("--without", given.without, "Faults to disable: comma-separated names");
  app.add_option("--nodes", given.overrides.voters, "Number of voters")->check(CLI::Range(1, 9));
  app.add_option("--learners", given.overrides.learners, "Number of nodes that join later")
      ->check(CLI::Range(0, 4));
  app.add_option("--clients", given.overrides.clients, "Number of clients of the ticket service")
      ->check(CLI::Range(1, 1'000));
  app.add_option("--sequences", given.overrides.sequences, "Number of sequences")
      ->check(CLI::Range(1, 8));
  for (std::size_t i = 0; i < workload_types().size(); ++i) {
    const WorkloadType& type = workload_types()[i];
    app.add_option(type.option(), given.overrides.workload_clients[i],
                   formatted("Number of clients of the {} service", type.name))
        ->check(CLI::Range(0, 100));
  }
  app.add_option("--operations,--steps", given.overrides.operations,
                 "End the faults after this many successful requests");
  app.add_option("--time-ms", given.overrides.time_ms,
                 "End the faults after this many milliseconds of virtual time");
  app.add_flag("--calm", given.overrides.calm,
               "For benchmarks: run three nodes and one client, without faults. The nodes "
               "use the real server's timeouts");
  app.add_flag("--trace", given.output.trace, "Write a trace of the run to standard error");
  app.add_flag("--quiet", given.output.quiet, "Print nothing for seeds that succeed");
  app.add_option("--scenario", given.scenarios,
                 "Run these scenario files instead of seeds, and report unexpected output");
  app.add_flag("--rewrite", given.rewrite, "Write the new output into the scenario files");
  app.add_flag("--scenario-commands", given.commands, "Print the commands for scenario files");
  app.add_flag("--founding", given.founding,
               "Simulate the founding of a cluster from a --cluster list. The seed alone "
               "determines the nodes and faults");
  app.add_flag("--shrink", given.shrink,
               "Shrink the first failing run, and print the command that repeats it");
  app.add_option("--shrink-seeds", given.shrink_seeds,
                 "Number of seeds to try for each smaller plan (default 4)");
}

/// Returns true if the run succeeds. Otherwise prints the smallest plan that fails in the same way.
bool shrink_one(const Plan& plan, unsigned seeds) {
  constexpr unsigned kMaxSeconds = 60;
  const auto failure = run_in_child(plan, kMaxSeconds);
  if (!failure) return true;
  std::printf("the run fails: %s\n", failure->kind.c_str());
  const Plan least = shrink(
      plan, *failure, [](const Plan& smaller) { return run_in_child(smaller, kMaxSeconds); }, seeds,
      [](const Plan& smaller) { std::printf("  %s\n", command_line(smaller).c_str()); });
  std::printf("FAILED: %s\n", command_line(least).c_str());
  return false;
}

bool is_endless(const Given& given) { return given.minutes > 0 && given.seeds.empty(); }

/// Runs this process's share of the seeds. Returns false if a run failed.
bool run_some(const Given& given, std::uint64_t first, std::uint64_t last, const NextNumber& next,
              Statistics& total) {
  const auto start = SteadyClock::now();
  const double processor_start = processor_seconds();
  const bool endless = is_endless(given);
  for (std::uint64_t seed = first + next(); seed <= last || endless; seed = first + next()) {
    const double spent =
        given.processor_time ? processor_seconds() - processor_start : since(start);
    if (given.minutes > 0 && spent >= given.minutes * 60) break;
    if (given.founding) {
      if (!run_founding(seed, given.output)) return false;
      continue;
    }
    const Plan plan = draw_plan(seed, given.overrides);
    const bool passed =
        given.shrink ? shrink_one(plan, given.shrink_seeds) : run_one(plan, given.output, total);
    if (!passed) return false;
  }
  return true;
}

/// Returns the number of processes to use. It is 1 for traces and for shrinking, because the output
/// of several processes would mix.
unsigned jobs_for(const Given& given, std::uint64_t further_seeds) {
  if (given.jobs) return *given.jobs;
  if (given.output.trace || given.shrink) return 1;
  const std::uint64_t others = std::max(1U, std::thread::hardware_concurrency()) - 1;
  return 1 + static_cast<unsigned>(std::min(others, further_seeds));
}

int run_seeds(const Given& given, std::uint64_t first, std::uint64_t last) {
  const auto start = SteadyClock::now();
  const std::uint64_t further = is_endless(given) ? ~std::uint64_t{0} : last - first;
  const auto total =
      run_in_parallel(jobs_for(given, further), [&](const NextNumber& next, Statistics& mine) {
        watch_for_aborts();
        return run_some(given, first, last, next, mine);
      });
  if (!total) return 1;
  if (!given.shrink && !given.founding) {
    const double processor = processor_seconds() + processor_seconds_of_others();
    std::printf("%s", total->describe(since(start), processor).c_str());
  }
  return 0;
}

}  // namespace

int run_command(int count, char** arguments) {
  CLI::App app(
      "Simulates clusters of ticketd in virtual time, with random faults, and checks their "
      "invariants. A seed always gives the same run. If a run fails, prints a command that repeats "
      "it, and exits with code 1.",
      "ticketd-sim");
  Given given;
  describe_options(app, given);
  try {
    app.parse(count, arguments);
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? 0 : 2;
  }
  if (!given.faults.empty()) {
    given.overrides.faults = parse_faults(given.faults);
    if (!given.overrides.faults) return 2;
  }
  if (!given.without.empty()) {
    const auto without = parse_faults(given.without);
    if (!without) return 2;
    given.overrides.without = *without;
  }
  std::uint64_t first = given.seed.value_or(1), last = first;
  if (!given.seeds.empty() && !parse_seeds(given.seeds, first, last)) {
    std::fprintf(stderr, "--seeds must be FIRST..LAST\n");
    return 2;
  }
  if (given.commands) {
    std::printf("%s", Scenario::commands().c_str());
    return 0;
  }
  std::setvbuf(stdout, nullptr, _IOLBF, 0);
  if (!given.scenarios.empty()) {
    watch_for_aborts();
    return run_scenarios(given.scenarios, given.rewrite) ? 0 : 1;
  }
  return run_seeds(given, first, last);
}

}  // namespace ticketd::sim
