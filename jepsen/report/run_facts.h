// Reads and writes run.json: the parameters and results of a run. This file and the history are
// enough to write the report again.
#pragma once

#include <chrono>
#include <filesystem>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "jepsen/history/outage.h"
#include "jepsen/run_result.h"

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
  /// Empty for a run of version 1.1.0 or earlier.
  std::vector<Judgment> judgments;
  /// The faults that were asked for, but that this machine does not allow.
  std::string left_out;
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
  /// The longest outage during any of these faults.
  std::optional<Outage> outage;
};

/// `verdict` is the decision on the sequences, and `outage` the longest of the run. Replaces the
/// file if it exists.
Status write_run_facts(const std::filesystem::path& path, const RunFacts& facts,
                       const std::string& verdict, const std::vector<FaultSummary>& faults,
                       const std::optional<Outage>& outage);

/// Returns an error that begins with the path if the file is missing or malformed.
Result<RunFacts> read_run_facts(const std::filesystem::path& path);

}  // namespace ticketd::jepsen
