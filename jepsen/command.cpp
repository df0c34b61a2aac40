#include "jepsen/command.h"

#include <unistd.h>

#include <CLI/CLI.hpp>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <ctime>
#include <filesystem>
#include <string>
#include <vector>

#include "base/escaped.h"
#include "jepsen/history/fault_window.h"
#include "jepsen/history/history_file.h"
#include "jepsen/nemesis/nemesis.h"
#include "jepsen/report/report_data.h"
#include "jepsen/report/report_page.h"
#include "jepsen/report/run_facts.h"
#include "jepsen/run.h"
#include "jepsen/ticket/check.h"
#include "jepsen/ticket/cross_check.h"

namespace ticketd::jepsen {

namespace {

using SteadyClock = std::chrono::steady_clock;

constexpr int kPassed = 0, kFailed = 1, kUsage = 2;
/// Maximum number of failures in a report.
constexpr std::size_t kFailuresMax = 50;

constexpr const char* kAllWorkloads =
    "tickets,sequences,ranges,retries,pipelines,tree-order,tree-locks,tree-watches,tree-sessions,"
    "locks";

struct RunArguments {
  RunOptions options;
  std::string nemeses, workloads = kAllWorkloads;
  std::string protocol = "both";
  std::string network = "hosts";
  std::string results = "results";
  /// The command line that repeats the run, including the seed.
  std::string command;
  unsigned seconds = 30, election_timeout_ms = 500;
};

struct Arguments {
  RunArguments run;
  std::string file;
  std::filesystem::path out;
  CheckOptions check;
  std::uint64_t seed = 1;
  std::uint64_t sequences = 1'000'000;
};

double since(SteadyClock::time_point start) {
  return std::chrono::duration<double>(SteadyClock::now() - start).count();
}

double share(std::uint64_t part, std::uint64_t all) {
  return all == 0 ? 0 : static_cast<double>(part) / static_cast<double>(all);
}

void print_tree_result(const StepHistory& history, const tree::Verdict& verdict) {
  std::printf("%llu tree requests in %llu sessions: %llu failed, %llu unknown (%.2f %%)\n",
              static_cast<unsigned long long>(verdict.requests),
              static_cast<unsigned long long>(verdict.sessions),
              static_cast<unsigned long long>(verdict.failed),
              static_cast<unsigned long long>(verdict.unknown),
              100 * share(verdict.unknown, verdict.requests));
  std::printf("%s", describe(history, verdict).c_str());
}

/// Checks a history of tree clients or of lock clients.
int run_step_check(const Arguments& arguments, const HistoryFormat& format) {
  const auto history = read_step_history(arguments.file, format);
  if (!history.ok()) {
    std::fprintf(stderr, "%s\n", history.error().message.c_str());
    return kUsage;
  }
  if (format.title == lock::kFormat.title) {
    const lock::Verdict verdict = lock::check(*history);
    std::printf("%s", describe(*history, verdict).c_str());
    return verdict.good() ? kPassed : kFailed;
  }
  const tree::Verdict verdict = tree::check(*history);
  print_tree_result(*history, verdict);
  return verdict.good() ? kPassed : kFailed;
}

int run_check(const Arguments& arguments) {
  for (const HistoryFormat& format : {tree::kFormat, lock::kFormat}) {
    if (has_format(arguments.file, format)) return run_step_check(arguments, format);
  }
  const auto began = SteadyClock::now();
  const auto history = read_history(arguments.file);
  if (!history.ok()) {
    std::fprintf(stderr, "%s\n", history.error().message.c_str());
    return kUsage;
  }
  const double read_s = since(began);
  const auto read = SteadyClock::now();
  const Verdict verdict = check(*history, arguments.check);
  const double check_s = since(read);
  const auto operations = static_cast<double>(verdict.operations);
  std::printf(
      "%llu operations on %llu sequences: %llu failed, %llu unknown (%.2f %%); %zu faults\n",
      static_cast<unsigned long long>(verdict.operations),
      static_cast<unsigned long long>(verdict.sequences),
      static_cast<unsigned long long>(verdict.failed),
      static_cast<unsigned long long>(verdict.unknown),
      100 * share(verdict.unknown, verdict.operations), history->faults.size());
  std::printf("read in %.3f s (%.0f operations/s), checked in %.3f s (%.0f operations/s)", read_s,
              operations / read_s, check_s, operations / check_s);
  std::printf(verdict.searched == 0 ? "\n" : "; %llu sequences needed the general checker\n",
              static_cast<unsigned long long>(verdict.searched));
  std::printf("%s", describe(*history, verdict).c_str());
  return verdict.decision == Decision::kValid ? kPassed : kFailed;
}

int run_cross_check(const Arguments& arguments) {
  const auto began = SteadyClock::now();
  const CrossCheck result = cross_check(arguments.seed, arguments.sequences);
  std::printf(
      "%llu random histories from seed %llu: %llu valid, %llu violated; %llu needed the"
      " general checker; %.0f histories per second\n",
      static_cast<unsigned long long>(result.sequences),
      static_cast<unsigned long long>(arguments.seed),
      static_cast<unsigned long long>(result.valid),
      static_cast<unsigned long long>(result.violated),
      static_cast<unsigned long long>(result.left_open),
      static_cast<double>(result.sequences) / since(began));
  if (result.difference.empty()) return kPassed;
  std::printf("%s", result.difference.c_str());
  return kFailed;
}

std::vector<std::string> split(const std::string& names) {
  std::vector<std::string> result(1);
  for (const char c : names) {
    if (c == ',') {
      result.emplace_back();
    } else {
      result.back() += c;
    }
  }
  return result;
}

std::string nemesis_names() {
  std::string names;
  for (const Nemesis& nemesis : all_nemeses()) {
    names += (names.empty() ? "" : ", ") + std::string(nemesis.name);
  }
  return names;
}

Status choose_workloads(RunArguments& arguments) {
  for (const std::string& name : split(arguments.workloads)) {
    if (const auto kind = workload_named(name)) {
      arguments.options.workload.kinds.push_back(*kind);
    } else if (const auto of_tree = tree::kind_named(name)) {
      arguments.options.tree.push_back(*of_tree);
    } else if (name == "locks") {
      arguments.options.locks = true;
    } else {
      return Error{"unknown workload " + name + "; choose from: " + kAllWorkloads};
    }
  }
  if (arguments.protocol != "http" && arguments.protocol != "redis" &&
      arguments.protocol != "both") {
    return Error{"--protocol must be http, redis or both"};
  }
  arguments.options.protocol = arguments.protocol == "http"    ? ClientProtocol::kHttp
                               : arguments.protocol == "redis" ? ClientProtocol::kRedis
                                                               : ClientProtocol::kBoth;
  return {};
}

Status choose_nemeses(RunArguments& arguments) {
  RunOptions& options = arguments.options;
  const char* const usual = options.loopback ? "kill,pause" : "kill,pause,partition";
  for (const std::string& name : split(arguments.nemeses.empty() ? usual : arguments.nemeses)) {
    if (name == "none") continue;
    for (const Nemesis& nemesis : all_nemeses()) {
      if (name == "all" && !(options.loopback && nemesis.needs_network)) {
        options.nemeses.push_back(&nemesis);
      }
    }
    const Nemesis* const nemesis = nemesis_named(name);
    if (name != "all" && nemesis == nullptr) {
      return Error{"unknown nemesis " + name + "; choose from: " + nemesis_names()};
    }
    if (nemesis == nullptr) continue;
    if (nemesis->needs_network && options.loopback) {
      return Error{"the nemesis " + name + " needs --network hosts"};
    }
    options.nemeses.push_back(nemesis);
  }
  return {};
}

/// Fills in `arguments.options` from the other arguments. Returns an error if they are invalid.
Status complete(RunArguments& arguments) {
  RunOptions& options = arguments.options;
  if (arguments.network != "hosts" && arguments.network != "loopback") {
    return Error{"--network must be hosts or loopback"};
  }
  options.loopback = arguments.network == "loopback";
  if (Status chosen = choose_workloads(arguments); !chosen.ok()) return chosen;
  if (Status chosen = choose_nemeses(arguments); !chosen.ok()) return chosen;
  const auto program_directory = std::filesystem::read_symlink("/proc/self/exe").parent_path();
  if (options.program.empty()) options.program = program_directory / "ticketd";
  options.shim = program_directory / "libticketd-shim.so";
  char name[64];
  const std::time_t now = std::time(nullptr);
  std::strftime(name, sizeof name, "%Y%m%dT%H%M%S", std::gmtime(&now));
  options.directory = std::filesystem::absolute(arguments.results) /
                      (std::string(name) + "-" + std::to_string(::getpid()));
  options.time = std::chrono::seconds(arguments.seconds);
  options.election_timeout = std::chrono::milliseconds(arguments.election_timeout_ms);
  options.workload.seed = options.seed;
  return {};
}

void print_result(const RunResult& result) {
  const Verdict& verdict = result.verdict;
  std::printf("%llu operations: %llu failed, %llu unknown (%.2f %%)\n",
              static_cast<unsigned long long>(verdict.operations),
              static_cast<unsigned long long>(verdict.failed),
              static_cast<unsigned long long>(verdict.unknown),
              100 * share(verdict.unknown, verdict.operations));
  const auto recoveries = recoveries_ms(fault_windows(result.history));
  if (!recoveries.empty()) {
    std::printf("%zu faults; service recovered after %.0f ms (p50), %.0f ms (p99), %.0f ms (max)\n",
                recoveries.size(), quantile(recoveries, 0.5), quantile(recoveries, 0.99),
                recoveries.back());
  }
  std::printf("%s", describe(result.history, verdict).c_str());
  if (result.tree_verdict.requests > 0) print_tree_result(result.tree, result.tree_verdict);
  const lock::Verdict& locks = result.lock_verdict;
  if (locks.requests > 0) std::printf("%s", describe(result.locks, locks).c_str());
  for (const std::string& failure : result.failures) std::printf("FAILED: %s\n", failure.c_str());
}

RunFacts facts_of(const RunArguments& arguments, const RunResult& result) {
  const RunOptions& options = arguments.options;
  RunFacts facts;
  std::string nemeses;
  for (const Nemesis* const nemesis : options.nemeses) {
    nemeses += (nemeses.empty() ? "" : ", ") + std::string(nemesis->name);
  }
  facts.parameters = {
      {"Seed", std::to_string(options.seed)},
      {"Nodes", std::to_string(options.nodes)},
      {"Nemeses", nemeses.empty() ? "none" : nemeses},
      {"Order", options.in_turn ? "as listed" : "random"},
      {"Workloads", arguments.workloads},
      {"Protocol", arguments.protocol},
      {"Time with faults", std::to_string(options.time.count()) + " s"},
      {"Clients", std::to_string(options.workload.clients)},
      {"Requests per second", std::to_string(static_cast<long>(options.workload.rate))},
      {"Election timeout", std::to_string(options.election_timeout.count()) + " ms"},
      {"Network", arguments.network},
      {"TLS", options.tls ? "yes" : "no"},
      {"Access file", options.access ? "yes" : "no"},
      {"Program", options.program.string()},
      {"Results", options.directory.string()},
  };
  facts.command = arguments.command;
  facts.election_timeout = options.election_timeout;
  facts.failures = result.failures;
  const auto add = [&facts](const std::string& failure) {
    if (facts.failures.size() < kFailuresMax) facts.failures.push_back(failure);
  };
  for (const Finding& finding : result.tree_verdict.findings) add("the tree: " + finding.what);
  for (const Finding& finding : result.lock_verdict.findings) add("the locks: " + finding.what);
  return facts;
}

/// Writes report.html and run.json next to the history.
Status write_results(const RunArguments& arguments, const RunResult& result) {
  const RunFacts facts = facts_of(arguments, result);
  const auto& directory = arguments.options.directory;
  const auto faults = summarize_faults(result.history, fault_windows(result.history));
  const std::string verdict = name_of(result.verdict.decision);
  if (Status done = write_run_facts(directory / "run.json", facts, verdict, faults); !done.ok()) {
    return done;
  }
  return write_report(directory / "report.html", result.history, result.verdict, facts);
}

/// Writes the report of a recorded history, with the parameters from run.json next to it.
int run_report(const Arguments& arguments) {
  const auto history = read_history(arguments.file);
  if (!history.ok()) {
    std::fprintf(stderr, "%s\n", history.error().message.c_str());
    return kUsage;
  }
  const auto directory = std::filesystem::path(arguments.file).parent_path();
  auto facts = read_run_facts(directory / "run.json");
  if (!facts.ok()) {
    std::printf("without the run's parameters: %s\n", facts.error().message.c_str());
    facts = RunFacts{};
  }
  const auto out = arguments.out.empty() ? directory / "report.html" : arguments.out;
  const Verdict verdict = check(*history);
  if (Status done = write_report(out, *history, verdict, *facts); !done.ok()) {
    std::fprintf(stderr, "%s\n", done.error().message.c_str());
    return kUsage;
  }
  std::printf("%s\n", out.c_str());
  return verdict.decision == Decision::kValid && facts->failures.empty() ? kPassed : kFailed;
}

int execute_run(RunArguments& arguments) {
  if (const Status done = complete(arguments); !done.ok()) {
    std::fprintf(stderr, "%s\n", done.error().message.c_str());
    return kUsage;
  }
  std::printf("seed %llu, results in %s\n", static_cast<unsigned long long>(arguments.options.seed),
              arguments.options.directory.c_str());
  const auto result = run(arguments.options);
  if (!result.ok()) {
    std::fprintf(stderr, "%s\n", result.error().message.c_str());
    return kFailed;
  }
  print_result(*result);
  if (Status left = write_results(arguments, *result); !left.ok()) {
    std::fprintf(stderr, "%s\n", left.error().message.c_str());
    return kFailed;
  }
  std::printf("%s: %s\n", result->good() ? "VALID" : "FAILED",
              (arguments.options.directory / "report.html").c_str());
  return result->good() ? kPassed : kFailed;
}

void describe_run(CLI::App& command, RunArguments& arguments) {
  command.add_option(
      "--nemesis", arguments.nemeses,
      "Faults to inject, separated by commas; also accepts all or none. The default is "
      "kill,pause,partition, or kill,pause with --network loopback. Available faults: " +
          nemesis_names());
  command.add_flag("--in-turn", arguments.options.in_turn,
                   "Inject the faults in the given order instead of at random. The run continues "
                   "until each fault has been injected, even if that exceeds --time");
  command.add_option(
      "--workload", arguments.workloads,
      std::string("Workloads, separated by commas (default all: ") + kAllWorkloads + ")");
  command.add_option(
      "--protocol", arguments.protocol,
      "Protocol of the ticket clients: http, redis, or an even mix of both (default both)");
  command
      .add_option("--time", arguments.seconds, "How long to inject faults, in seconds (default 30)")
      ->check(CLI::PositiveNumber);
  command.add_option("--nodes", arguments.options.nodes, "Number of nodes (default 3)")
      ->check(CLI::Range(1, 9));
  command
      .add_option("--clients", arguments.options.workload.clients,
                  "Number of ticket clients (default 10)")
      ->check(CLI::Range(1, 10'000));
  command
      .add_option("--rate", arguments.options.workload.rate,
                  "Requests per second, for all ticket clients together (default 500)")
      ->check(CLI::PositiveNumber);
  command.add_option("--seed", arguments.options.seed, "Seed for faults and requests (default 1)");
  command
      .add_option("--election-timeout", arguments.election_timeout_ms,
                  "Election timeout of the nodes in milliseconds (default 500); a fault lasts 1 to "
                  "8 election timeouts")
      ->check(CLI::Range(50, 60'000));
  command.add_option("--network", arguments.network,
                     "hosts (default) runs each node on its own virtual host; loopback runs all "
                     "nodes on the loopback interface, without network faults");
  command.add_flag("--tls", arguments.options.tls,
                   "Use TLS between nodes and for clients (requires openssl)");
  command.add_flag("--access", arguments.options.access,
                   "Nodes have an access file, and clients use a token");
  command.add_option("--ticketd", arguments.options.program,
                     "Path of ticketd (default: next to this program)");
  command.add_option("--results", arguments.results,
                     "Parent directory for the output of each run (default results)");
}

void describe_check(CLI::App& command, Arguments& arguments) {
  command.add_option("FILE", arguments.file, "The history: history.edn, tree.edn or locks.edn")
      ->required();
  command.add_flag("--both", arguments.check.both,
                   "Also run the general checker on every sequence");
  command
      .add_option("--budget", arguments.check.budget.states,
                  "Maximum number of states to search before reporting a history as undecided")
      ->check(CLI::PositiveNumber);
}

void describe_cross_check(CLI::App& command, Arguments& arguments) {
  command.add_option("--histories", arguments.sequences, "Number of histories (default 1000000)")
      ->check(CLI::PositiveNumber);
  command.add_option("--seed", arguments.seed, "Random seed (default 1)");
}

}  // namespace

int run_command(int argc, char** argv) {
  CLI::App app(
      "Runs real ticketd processes under faults, records what clients see, and checks that this "
      "history is linearizable. Exit codes: 0 = linearizable, 1 = violated or undecided, "
      "2 = invalid options or files.",
      "ticketd-jepsen");
  Arguments arguments;
  auto* run =
      app.add_subcommand("run", "Inject faults into a cluster, and check what its clients saw");
  auto* check = app.add_subcommand("check", "Check a recorded history");
  auto* report = app.add_subcommand("report", "Write report.html again from a recorded history");
  report
      ->add_option("HISTORY", arguments.file,
                   "The history.edn of a run; its parameters are read from run.json next to it")
      ->required();
  report->add_option("--out", arguments.out,
                     "Path of the report (default: report.html next to the history)");
  auto* cross = app.add_subcommand(
      "cross-check", "Compare the fast checker with the general one on random histories");
  describe_run(*run, arguments.run);
  describe_check(*check, arguments);
  describe_cross_check(*cross, arguments);
  app.require_subcommand(1);
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? kPassed : kUsage;
  }
  std::setvbuf(stdout, nullptr, _IOLBF, 0);
  if (run->parsed()) {
    arguments.run.command = "ticketd-jepsen";
    for (int at = 1; at < argc; ++at) arguments.run.command += " " + shell_quoted(argv[at]);
    if (run->count("--seed") == 0) {
      arguments.run.command += " --seed " + std::to_string(arguments.run.options.seed);
    }
    return execute_run(arguments.run);
  }
  if (report->parsed()) return run_report(arguments);
  return check->parsed() ? run_check(arguments) : run_cross_check(arguments);
}

}  // namespace ticketd::jepsen
