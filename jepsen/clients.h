// Runs the clients, and records their operations and the injected faults.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "jepsen/cluster/cluster.h"
#include "jepsen/history/recorder.h"
#include "jepsen/history/step_recorder.h"
#include "jepsen/lock/workload.h"
#include "jepsen/run.h"
#include "jepsen/ticket/workload.h"
#include "jepsen/tree/workload.h"

namespace ticketd::jepsen {

class Clients {
 public:
  /// `enter` is a callback that moves its thread into the clients' network namespace. `cluster`
  /// must outlive this object.
  Clients(const RunOptions& options, const Cluster& cluster, std::function<Status()> enter);

  Status start(std::chrono::milliseconds timeout);

  /// Returns the number of operations by outcome, for all clients together.
  Tally tally() const;
  /// Breaks the connections of randomly chosen clients. `share` is the probability that a client is
  /// chosen.
  void cut(double share);

  /// Records a fault in all histories. `name` may contain only letters, digits and dashes.
  void fault(const std::string& name, const std::string& what);
  /// Writes buffered events to the files, so that a crash of the harness does not lose them.
  void flush();

  /// Lets the clients finish. Returns a description of each failure.
  std::vector<std::string> finish(std::chrono::milliseconds timeout);

  /// Stores the histories and their verdicts in `result`. Call this after finish().
  Status check_histories(RunResult& result);

 private:
  const std::filesystem::path directory_;
  Recorder recorder_;
  Workload tickets_;
  std::optional<StepRecorder> tree_recorder_;
  std::optional<tree::Workload> tree_;
  std::optional<StepRecorder> lock_recorder_;
  std::optional<lock::Workload> locks_;
};

}  // namespace ticketd::jepsen
