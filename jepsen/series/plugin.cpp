#include "jepsen/series/plugin.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <string>
#include <vector>

#include "base/text/format.h"
#include "jepsen/series/check.h"
#include "jepsen/series/operations.h"

namespace ticketd::jepsen::series {

namespace {

/// Adds room for the register to the --db-size that the ticket plug-in has chosen.
void enlarge_database(const RunOptions& run, std::vector<std::string>& options) {
  // Clients get up to 70 numbers per second, and the state may use only a quarter of the database.
  constexpr std::chrono::seconds kTimePerMegabyte(20);
  const auto option = std::ranges::find(options, "--db-size");
  if (option == options.end()) return;
  option[1] = std::to_string(std::stol(option[1]) + run.time / kTimePerMegabyte);
}

constexpr Subject kSubject = {"series",
                              "Each invoice gets one number, and the register has no gaps."};

class SeriesPlugin : public Plugin {
 public:
  SeriesPlugin() : Plugin(kSubject, kFormat, {"series"}) {}

  /// The ticket plug-in adds the other permissions that these clients need.
  void configure(const RunOptions& run, ClusterOptions& cluster) const override {
    if (is_chosen()) cluster.permissions.emplace_back("advance");
    if (std::ranges::count(operations_.disasters, kReturn) > 0) {
      cluster.permissions.emplace_back("lock");
    }
    if (is_chosen()) enlarge_database(run, cluster.options);
    if (!operations_.upgrade_from.empty()) cluster.program = install(operations_.upgrade_from, run);
  }

  std::unique_ptr<Clients> make_clients(const ClientSetup& setup) override {
    return is_chosen() ? std::make_unique<OperatedWorkload>(*this, setup, operations_) : nullptr;
  }

  Status check_file(const std::filesystem::path& file, RunResult& result) const override {
    const auto history = read_step_history(file, kFormat);
    if (!history.ok()) return history.error();
    const auto verdict = check(*history);
    if (!verdict.ok()) return Error{file.string() + ":" + verdict.error().message};
    result.summary += describe(*history, *verdict);
    result.totals.emplace_back("Batches", describe(verdict->batches));
    result.rate(kSubject, *history, verdict->findings,
                quantity(verdict->requests, "request") + ", " +
                    quantity(verdict->numbers, "number") + ", " + quantity(verdict->voids, "void"));
    return {};
  }

  void add_run_options(CLI::App& run, OptionGroup group) override {
    if (group != OptionGroup::kRequests) return;
    run_ = &run;
    run.add_option("--upgrade-from", operations_.upgrade_from,
                   "Start the cluster with this release, and upgrade it while the series "
                   "clients run");
    run.add_option(
           "--disasters", operations_.disasters,
           "recover, restore or return, separated by commas: after each fault, lose the end "
           "of the log in one of these ways, and resume the series. With return, the "
           "replaced nodes start again")
        ->delimiter(',');
  }

  Status validate_options() const override {
    if (!operations_.upgrade_from.empty() && !is_chosen()) {
      return Error{"--upgrade-from needs the workload series"};
    }
    for (const std::string& name : operations_.disasters) {
      if (name != kRecover && name != kRestore && name != kReturn) {
        return Error{formatted("unknown disaster {}; choose from: recover, restore, return", name)};
      }
      if (Status safe = validate_workloads_of_disasters(); !safe.ok()) return safe;
      if (name != kRestore && (given("--nodes") == "1" || given("--nodes") == "2")) {
        return Error{formatted("the disaster {} needs at least three nodes", name)};
      }
    }
    return {};
  }

  void add_parameters(RunFacts& facts, OptionGroup group) const override {
    if (group != OptionGroup::kRequests) return;
    if (!operations_.upgrade_from.empty()) {
      facts.parameters.emplace_back("Upgrade from", operations_.upgrade_from.string());
    }
    if (!operations_.disasters.empty()) {
      facts.parameters.emplace_back("Disasters", given("--disasters"));
    }
  }

 private:
  Status validate_workloads_of_disasters() const {
    const std::string workloads = given("--workload"), faults = "," + given("--nemesis") + ",";
    if (workloads == "series") return {};
    if (workloads != "series,timestamps" && workloads != "timestamps,series") {
      return Error{
          "--disasters needs --workload series or series,timestamps, because the others would "
          "lose data"};
    }
    if (!faults.contains(",clock-") && !faults.contains(",all,")) return {};
    return Error{"timestamps survive --disasters only with right clocks: choose no clock faults"};
  }

  /// Returns the values of an option of `run`, separated by commas.
  std::string given(const std::string& option) const {
    std::string values;
    for (const std::string& value : run_->get_option(option)->results()) {
      values += (values.empty() ? "" : ",") + value;
    }
    return values;
  }

  const CLI::App* run_ = nullptr;
  Operations operations_;
};

}  // namespace

std::unique_ptr<Plugin> make_plugin() { return std::make_unique<SeriesPlugin>(); }

}  // namespace ticketd::jepsen::series
