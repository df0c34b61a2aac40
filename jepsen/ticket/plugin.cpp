#include "jepsen/ticket/plugin.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdint>
#include <string>

#include "jepsen/history/fault_window.h"
#include "jepsen/report/report_data.h"
#include "jepsen/report/report_page.h"
#include "jepsen/ticket/clients.h"
#include "jepsen/ticket/commands.h"

namespace ticketd::jepsen {

namespace {

/// Returns the smallest database size that is enough for the run. With a small database, nodes
/// compact their logs early, so a node that falls behind needs a snapshot.
std::uint64_t database_megabytes(const RunOptions& options, double rate) {
  constexpr double kMinimum = 32, kSecondsPerFault = 10;
  // Megabytes per request. Each request adds about 100 bytes to the state, mostly for its
  // idempotency key, and the state may use only a quarter of the database.
  constexpr double kPerRequest = 4 * 100e-6;
  double seconds = static_cast<double>(options.time.count());
  if (options.in_turn) {
    seconds = std::max(seconds, kSecondsPerFault * static_cast<double>(options.nemeses.size()));
  }
  return static_cast<std::uint64_t>(kMinimum + kPerRequest * rate * seconds);
}

/// Takes part in every run, even without clients, because the report is drawn from its history.
class TicketPlugin : public Plugin {
 public:
  // The history has no title. The names are in the order of WorkloadKind.
  TicketPlugin()
      : Plugin(kSequencesSubject, {"history.edn", "", "ticket"},
               {"tickets", "sequences", "ranges", "retries", "pipelines"}) {}

  void configure(const RunOptions& run, ClusterOptions& cluster) const override {
    cluster.permissions.insert(cluster.permissions.end(), {"take", "read"});
    // Clients retry at the end of the run, so keys must not expire even if clocks run fast.
    cluster.options.insert(cluster.options.end(),
                           {"--idempotency-age", "30d", "--db-size",
                            std::to_string(database_megabytes(run, options_.rate))});
  }

  std::unique_ptr<Clients> make_clients(const ClientSetup& setup) override {
    options_.kinds = chosen<WorkloadKind>();
    options_.seed = setup.options.seed;
    // Only with a long election timeout do clients wait until a node's own time limit ends.
    options_.timeout = std::max(options_.timeout, 3 * setup.options.election_timeout);
    return std::make_unique<TicketClients>(setup, setup.options.directory / format().file, options_,
                                           protocol_, checked_);
  }

  Status check_file(const std::filesystem::path& file, RunResult& result) const override {
    return check_ticket_file(file, check_options_, result);
  }

  void add_run_options(CLI::App& run, OptionGroup group) override {
    if (group == OptionGroup::kRequests) {
      run.add_option(
          "--protocol", protocol_,
          "Protocol of the ticket clients: http, redis, or an even mix of both (default both)");
      return;
    }
    run.add_option("--clients", options_.clients, "Number of ticket clients (default 10)")
        ->check(CLI::Range(1, 10'000));
    run.add_option("--rate", options_.rate,
                   "Requests per second, for all ticket clients together (default 500)")
        ->check(CLI::PositiveNumber);
  }

  Status validate_options() const override {
    if (protocol_ == "http" || protocol_ == "redis" || protocol_ == "both") return {};
    return Error{"--protocol must be http, redis or both"};
  }

  void add_parameters(RunFacts& facts, OptionGroup group) const override {
    if (group == OptionGroup::kRequests) {
      facts.parameters.emplace_back("Protocol", protocol_);
      return;
    }
    facts.parameters.emplace_back("Clients", std::to_string(options_.clients));
    facts.parameters.emplace_back("Requests per second",
                                  std::to_string(static_cast<long>(options_.rate)));
  }

  void add_commands(CLI::App& program, CLI::App& check, int& exit_code) override {
    check.add_flag("--both", check_options_.both, "Also run the general checker on every sequence");
    check
        .add_option("--budget", check_options_.budget.states,
                    "Maximum number of states to search before reporting a history as undecided")
        ->check(CLI::PositiveNumber);

    auto* report =
        program.add_subcommand("report", "Write report.html again from a recorded history");
    report
        ->add_option("HISTORY", report_history_,
                     "The history.edn of a run; its parameters are read from run.json next to it")
        ->required();
    report->add_option("--out", report_path_,
                       "Path of the report (default: report.html next to the history)");
    report->callback([this, &exit_code] { exit_code = run_report(report_history_, report_path_); });

    auto* cross = program.add_subcommand(
        "cross-check", "Compare the fast checker with the general one on random histories");
    cross
        ->add_option("--histories", cross_check_histories_, "Number of histories (default 1000000)")
        ->check(CLI::PositiveNumber);
    cross->add_option("--seed", cross_check_seed_, "Random seed (default 1)");
    cross->callback([this, &exit_code] {
      exit_code = run_cross_check(cross_check_seed_, cross_check_histories_);
    });
  }

  /// Writes run.json and report.html.
  Status write_results(const std::filesystem::path& directory,
                       const RunFacts& facts) const override {
    const auto& [history, verdict] = checked_;
    Status written = write_run_facts(directory / "run.json", facts, name_of(verdict.decision),
                                     summarize_faults(history, fault_windows(history)),
                                     longest_outage(outages_of(history)));
    if (!written.ok()) return written;
    return write_report(directory / "report.html", history, verdict, facts);
  }

 private:
  WorkloadOptions options_;
  std::string protocol_ = "both";
  CheckedHistory checked_;

  CheckOptions check_options_;
  std::string report_history_;
  std::filesystem::path report_path_;
  std::uint64_t cross_check_seed_ = 1, cross_check_histories_ = 1'000'000;
};

}  // namespace

std::unique_ptr<Plugin> make_ticket_plugin() { return std::make_unique<TicketPlugin>(); }

}  // namespace ticketd::jepsen
