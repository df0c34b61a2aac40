// The interface between the harness and the workloads of one service.
//
// To add a service, follow jepsen/lock/:
//
// 1. Derive the clients from StepClients (jepsen/clients.h), which records their history. Give each
//    kind of request a StepFunction (jepsen/history/step.h, and its name in step.cpp).
// 2. Derive a class from Plugin. It names the promise and the workloads, creates the clients, and
//    rates a history.
// 3. Add it to jepsen/plugin.cpp and jepsen/CMakeLists.txt.
//
// The workloads then run by default, and the service gets its own verdict.
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "jepsen/clients.h"
#include "jepsen/cluster/cluster.h"
#include "jepsen/history/step_history.h"
#include "jepsen/report/run_facts.h"
#include "jepsen/run.h"

namespace CLI {
class App;
}  // namespace CLI

namespace ticketd::jepsen {

/// Decides where an option of `run` appears in the help, and in the parameters of the report.
enum class OptionGroup : std::uint8_t {
  kRequests,  ///< what the clients send
  kLoad,      ///< how much they send
};

/// The workloads of one service, with their clients and their checker. The command line owns one
/// plug-in of each kind, and calls it on the main thread. jepsen/lock/plugin.cpp is a short
/// example.
class Plugin {
 public:
  /// `workloads` are the names that --workload accepts for this service.
  Plugin(Subject subject, HistoryFormat format, std::vector<std::string_view> workloads)
      : subject_(subject), format_(format), workloads_(std::move(workloads)) {}
  virtual ~Plugin() = default;

  const Subject& subject() const { return subject_; }
  const HistoryFormat& format() const { return format_; }
  const std::vector<std::string_view>& workloads() const { return workloads_; }
  /// Adds a workload to the run. Returns false if this plug-in has no workload of that name.
  bool choose(std::string_view workload);

  /// Adds the ports, permissions and node options that the clients need. Called for every run.
  virtual void configure(const RunOptions& run, ClusterOptions& cluster) const = 0;
  /// Returns null if the run has no clients of this service.
  virtual std::unique_ptr<Clients> make_clients(const ClientSetup& setup) = 0;
  /// Checks a saved history, and adds the verdict to `result`. Returns an error if the file cannot
  /// be read.
  virtual Status check_file(const std::filesystem::path& file, RunResult& result) const = 0;

  // --- Optional: options, commands and files of its own ------------------------------------------

  virtual void add_run_options(CLI::App& /*run*/, OptionGroup /*group*/) {}
  /// Returns an error if the values of these options are invalid.
  virtual Status validate_options() const { return {}; }
  /// Adds the values of these options to `facts`.
  virtual void add_parameters(RunFacts& /*facts*/, OptionGroup /*group*/) const {}
  /// Adds commands to `program`, and options to `check`. A command stores its exit code in
  /// `exit_code`.
  virtual void add_commands(CLI::App& /*program*/, CLI::App& /*check*/, int& /*exit_code*/) {}
  /// Writes further files to the directory of a finished run.
  virtual Status write_results(const std::filesystem::path& /*directory*/,
                               const RunFacts& /*facts*/) const {
    return {};
  }

 protected:
  bool is_chosen() const { return !chosen_.empty(); }
  /// Returns the workloads of the run. The enumerators of `Kind` must be in the order of
  /// workloads().
  template <class Kind>
  std::vector<Kind> chosen() const {
    std::vector<Kind> kinds;
    kinds.reserve(chosen_.size());
    for (const std::ptrdiff_t index : chosen_) kinds.push_back(static_cast<Kind>(index));
    return kinds;
  }

 private:
  const Subject subject_;
  const HistoryFormat format_;
  const std::vector<std::string_view> workloads_;
  std::vector<std::ptrdiff_t> chosen_;
};

/// Returns all plug-ins, in the order of their output. The first one also checks the files that no
/// plug-in recognizes by their title.
Plugins make_plugins();

}  // namespace ticketd::jepsen
