// Reads and writes run.json: the parameters and results of a run. This file and the history are
// enough to write the report again.
#pragma once

#include <chrono>
#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"

namespace ticketd::jepsen {

struct RunFacts {
  /// Names and values of the run's parameters, in the order in which the report shows them.
  std::vector<std::pair<std::string, std::string>> parameters;
  /// Command that repeats the run. Empty if unknown.
  std::string command;
  /// Election timeout of the nodes. 0 if unknown.
  std::chrono::milliseconds election_timeout{0};
  /// Copy of RunResult::failures.
  std::vector<std::string> failures;
};

/// Summary of one kind of fault.
struct FaultSummary {
  std::string fault;
  std::uint64_t count = 0;
  /// How many requests were sent during these faults, how many of them were answered, and how many
  /// have an unknown outcome.
  std::uint64_t operations = 0, ok = 0, unknown = 0;
  /// The recovery times, in ascending order.
  std::vector<double> recoveries_ms;
};

/// `verdict` is the text of the decision. Replaces the file if it exists.
Status write_run_facts(const std::filesystem::path& path, const RunFacts& facts,
                       const std::string& verdict, const std::vector<FaultSummary>& faults);

/// Returns an error that begins with the path if the file is missing or malformed.
Result<RunFacts> read_run_facts(const std::filesystem::path& path);

}  // namespace ticketd::jepsen
