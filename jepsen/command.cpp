#include "jepsen/command.h"

#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdio>
#include <filesystem>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/text/escaped.h"
#include "base/text/format.h"
#include "base/text/times.h"
#include "jepsen/history/step_history.h"
#include "jepsen/nemesis/nemesis.h"
#include "jepsen/plugin.h"
#include "jepsen/report/run_facts.h"
#include "jepsen/run.h"

namespace ticketd::jepsen {

namespace {

/// Maximum number of failures in a report.
constexpr std::size_t kFailuresMax = 50;

struct RunArguments {
  RunOptions options;
  std::string nemeses, workloads;
  std::string network = "hosts";
  /// The faults that --network auto had to leave out.
  std::string left_out;
  std::string results = "results";
  /// The command line that repeats the run, including the seed.
  std::string command;
  unsigned seconds = 30, election_timeout_ms = 500;
};

int run_check(const std::string& file, const Plugins& plugins) {
  const Plugin* checker = plugins.front().get();
  for (const auto& plugin : plugins) {
    if (has_format(file, plugin->format())) checker = plugin.get();
  }
  RunResult result;
  if (const Status checked = checker->check_file(file, result); !checked.ok()) {
    std::fprintf(stderr, "%s\n", checked.error().message.c_str());
    return kExitUsage;
  }
  std::printf("%s", result.summary.c_str());
  return result.good() ? kExitPassed : kExitFailed;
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

std::string fault_list() {
  std::string text = "Faults:";
  for (const Nemesis& nemesis : all_nemeses()) {
    text += "\n  " + std::string(nemesis.name) + ": " + std::string(nemesis.meaning);
  }
  return text;
}

std::string workload_names(const Plugins& plugins) {
  std::string names;
  for (const auto& plugin : plugins) {
    for (const std::string_view name : plugin->workloads()) {
      names += (names.empty() ? "" : ",") + std::string(name);
    }
  }
  return names;
}

/// Returns text such as "a.edn, b.edn or c.edn".
std::string history_names(const Plugins& plugins) {
  std::string names;
  for (const auto& plugin : plugins) {
    if (!names.empty()) names += plugin == plugins.back() ? " or " : ", ";
    names += plugin->format().file;
  }
  return names;
}

Status choose_workloads(const RunArguments& arguments, const Plugins& plugins) {
  for (const std::string& name : split(arguments.workloads)) {
    if (std::ranges::none_of(plugins, [&](const auto& plugin) { return plugin->choose(name); })) {
      return Error{
          formatted("unknown workload {}; choose from: {}", name, workload_names(plugins))};
    }
  }
  for (const auto& plugin : plugins) {
    if (Status valid = plugin->validate_options(); !valid.ok()) return valid;
  }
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
      return Error{formatted("unknown nemesis {}; choose from: {}", name, nemesis_names())};
    }
    if (nemesis == nullptr) continue;
    if (nemesis->needs_network && options.loopback) {
      return Error{formatted("the nemesis {} needs --network hosts", name)};
    }
    options.nemeses.push_back(nemesis);
  }
  return {};
}

/// Resolves --network auto. Without virtual hosts, leaves out the faults that need them.
Status choose_network(RunArguments& arguments) {
  RunOptions& options = arguments.options;
  options.loopback = !can_create_hosts();
  arguments.network = options.loopback ? "loopback" : "hosts";
  if (!options.loopback) return {};
  for (const Nemesis* const nemesis : std::exchange(options.nemeses, {})) {
    if (nemesis->needs_network) {
      arguments.left_out += (arguments.left_out.empty() ? "" : ", ") + std::string(nemesis->name);
    } else {
      options.nemeses.push_back(nemesis);
    }
  }
  if (arguments.left_out.empty() || !options.nemeses.empty()) return {};
  return Error{"all of these faults need virtual hosts: run this as root, or choose other faults"};
}

/// Fills in `arguments.options` from the other arguments. Returns an error if they are invalid.
Status complete(RunArguments& arguments, const Plugins& plugins) {
  RunOptions& options = arguments.options;
  if (arguments.network != "hosts" && arguments.network != "loopback" &&
      arguments.network != "auto") {
    return Error{"--network must be hosts or loopback, or auto to use hosts where possible"};
  }
  options.loopback = arguments.network == "loopback";
  if (Status chosen = choose_workloads(arguments, plugins); !chosen.ok()) return chosen;
  if (Status chosen = choose_nemeses(arguments); !chosen.ok()) return chosen;
  if (arguments.network == "auto") {
    if (Status chosen = choose_network(arguments); !chosen.ok()) return chosen;
  }
  const auto program_directory = std::filesystem::read_symlink("/proc/self/exe").parent_path();
  if (options.program.empty()) options.program = program_directory / "ticketd";
  options.shim = program_directory / "libticketd-shim.so";
  const auto now = std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now());
  options.directory = std::filesystem::absolute(arguments.results) /
                      formatted("{}-{}", utc_as("%Y%m%dT%H%M%S", now), ::getpid());
  options.time = std::chrono::seconds(arguments.seconds);
  options.election_timeout = std::chrono::milliseconds(arguments.election_timeout_ms);
  return {};
}

RunFacts facts_of(const RunArguments& arguments, const Plugins& plugins, const RunResult& result) {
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
  };
  for (const auto& plugin : plugins) plugin->add_parameters(facts, OptionGroup::kRequests);
  facts.parameters.emplace_back("Time with faults", std::to_string(options.time.count()) + " s");
  for (const auto& plugin : plugins) plugin->add_parameters(facts, OptionGroup::kLoad);
  facts.parameters.insert(
      facts.parameters.end(),
      {{"Election timeout", formatted("{} ms", options.election_timeout.count())},
       {"Network", arguments.network},
       {"TLS", options.tls ? "yes" : "no"},
       {"Access file", options.access ? "yes" : "no"},
       {"Program", options.program.string()},
       {"Results", options.directory.string()}});
  facts.parameters.insert(facts.parameters.end(), result.totals.begin(), result.totals.end());
  facts.command = arguments.command;
  facts.election_timeout = options.election_timeout;
  facts.left_out = arguments.left_out;
  facts.judgments = result.judgments;
  facts.failures = result.failures;
  for (const std::string& finding : result.findings) {
    if (facts.failures.size() < kFailuresMax) facts.failures.push_back(finding);
  }
  return facts;
}

void print_result(const RunResult& result, const std::string& left_out) {
  std::printf("%s", result.summary.c_str());
  for (const std::string& failure : result.failures) std::printf("FAILED: %s\n", failure.c_str());
  std::printf("\n%s\nlongest time without an answer: %s\n", describe(result.judgments).c_str(),
              result.outage.c_str());
  if (left_out.empty()) return;
  std::printf("left out, because they need root or namespaces: %s\n", left_out.c_str());
}

int execute_run(RunArguments& arguments, const Plugins& plugins) {
  if (const Status done = complete(arguments, plugins); !done.ok()) {
    std::fprintf(stderr, "%s\n", done.error().message.c_str());
    return kExitUsage;
  }
  std::printf("seed %llu, results in %s\n", static_cast<unsigned long long>(arguments.options.seed),
              arguments.options.directory.c_str());
  const auto result = run(arguments.options, plugins);
  if (!result.ok()) {
    std::fprintf(stderr, "%s\n", result.error().message.c_str());
    return kExitFailed;
  }
  print_result(*result, arguments.left_out);
  const RunFacts facts = facts_of(arguments, plugins, *result);
  for (const auto& plugin : plugins) {
    if (Status written = plugin->write_results(arguments.options.directory, facts); !written.ok()) {
      std::fprintf(stderr, "%s\n", written.error().message.c_str());
      return kExitFailed;
    }
  }
  std::printf("%s: %s\n", result->good() ? "VALID" : "FAILED",
              (arguments.options.directory / "report.html").c_str());
  return result->good() ? kExitPassed : kExitFailed;
}

void describe_run(CLI::App& command, RunArguments& arguments, const Plugins& plugins) {
  command.add_option(
      "--nemesis", arguments.nemeses,
      "Faults from the list below, separated by commas; also accepts all or none. The default is "
      "kill,pause,partition, or kill,pause with --network loopback");
  command.footer(fault_list());
  command.add_flag("--in-turn", arguments.options.in_turn,
                   "Inject the faults in the given order instead of at random. The run continues "
                   "until each fault has been injected, even if that exceeds --time");
  arguments.workloads = workload_names(plugins);
  command.add_option(
      "--workload", arguments.workloads,
      formatted("Workloads, separated by commas (default all: {})", arguments.workloads));
  for (const auto& plugin : plugins) plugin->add_run_options(command, OptionGroup::kRequests);
  command
      .add_option("--time", arguments.seconds, "How long to inject faults, in seconds (default 30)")
      ->check(CLI::PositiveNumber);
  command.add_option("--nodes", arguments.options.nodes, "Number of nodes (default 3)")
      ->check(CLI::Range(1, 9));
  for (const auto& plugin : plugins) plugin->add_run_options(command, OptionGroup::kLoad);
  command
      .add_option("--fill", arguments.options.fill_percent,
                  "Percentage of the database to fill before the clients start (default 0)")
      ->check(CLI::Range(0, 85));
  command.add_option("--seed", arguments.options.seed, "Seed for faults and requests (default 1)");
  command
      .add_option("--election-timeout", arguments.election_timeout_ms,
                  "Election timeout of the nodes in milliseconds (default 500); a fault lasts 1 to "
                  "8 election timeouts")
      ->check(CLI::Range(50, 60'000));
  command.add_option("--network", arguments.network,
                     "hosts (default) runs each node on its own virtual host; loopback runs all "
                     "nodes on the loopback interface, without network faults; auto uses hosts "
                     "where possible, and otherwise leaves those faults out");
  command.add_flag("--tls", arguments.options.tls,
                   "Use TLS between nodes and for clients (requires openssl)");
  command
      .add_flag("--access", arguments.options.access,
                "Nodes have an access file, and clients use a token")
      ->needs("--tls");
  command.add_option("--ticketd", arguments.options.program,
                     "Path of ticketd (default: next to this program)");
  command.add_option("--results", arguments.results,
                     "Parent directory for the output of each run (default results)");
}

}  // namespace

int run_command(int argc, char** argv) {
  CLI::App app(
      "Runs real ticketd processes under faults, records what clients see, and checks that this "
      "history is linearizable. Exit codes: 0 = linearizable, 1 = violated or undecided, "
      "2 = invalid options or files.",
      "ticketd-jepsen");
  const Plugins plugins = make_plugins();
  RunArguments arguments;
  std::string file;
  int exit_code = kExitPassed;
  auto* run =
      app.add_subcommand("run", "Inject faults into a cluster, and check what its clients saw");
  describe_run(*run, arguments, plugins);
  auto* check = app.add_subcommand("check", "Check a recorded history");
  check->add_option("FILE", file, "The history: " + history_names(plugins))->required();
  for (const auto& plugin : plugins) plugin->add_commands(app, *check, exit_code);
  app.require_subcommand(1);
  std::setvbuf(stdout, nullptr, _IOLBF, 0);
  try {
    app.parse(argc, argv);  // also runs a command of a plug-in
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? kExitPassed : kExitUsage;
  }
  if (run->parsed()) {
    arguments.command = "ticketd-jepsen";
    for (int at = 1; at < argc; ++at) arguments.command += " " + shell_quoted(argv[at]);
    if (run->count("--seed") == 0) {
      arguments.command += formatted(" --seed {}", arguments.options.seed);
    }
    return execute_run(arguments, plugins);
  }
  return check->parsed() ? run_check(file, plugins) : exit_code;
}

}  // namespace ticketd::jepsen
