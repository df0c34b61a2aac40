// The clients of one service during a run.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <future>
#include <mutex>
#include <string>
#include <vector>

#include "base/random.h"
#include "base/result.h"
#include "jepsen/cluster/cluster.h"
#include "jepsen/history/step_recorder.h"
#include "jepsen/history/tally.h"
#include "jepsen/run.h"

namespace ticketd::jepsen {

/// What clients need to know about their run. The options and the cluster outlive the clients.
struct ClientSetup {
  const RunOptions& options;
  /// Change the cluster only on the main thread, and only while no fault is active.
  Cluster& cluster;
  /// Moves the calling thread into the clients' network namespace. Call this first on each thread
  /// of the clients.
  std::function<Status()> enter_network;
  /// The times in all histories are relative to this.
  std::chrono::steady_clock::time_point begin;
};

/// Runs clients on threads of their own, and records their operations and the injected faults. The
/// run owns this object, and calls it on the main thread.
class Clients {
 public:
  virtual ~Clients() = default;

  virtual const Subject& subject() const = 0;
  virtual Status start(std::chrono::milliseconds timeout) = 0;

  virtual Tally tally() const = 0;
  /// Breaks the connections of randomly chosen clients. `share` is the probability that a client is
  /// chosen.
  virtual void cut(double share) = 0;
  /// Records a fault. `name` may contain only letters, digits and dashes.
  virtual void fault(const std::string& name, const std::string& what) = 0;
  /// Writes buffered events to the file, so that a crash of the harness does not lose them.
  virtual void flush() = 0;

  /// Announces the end of the run, without waiting. The clients of all services get this call
  /// before the first finish(), so that they can finish in parallel.
  virtual void wind_down() {}
  /// Lets the clients finish. Returns a message for each problem, such as a malformed answer.
  virtual std::vector<std::string> finish(std::chrono::milliseconds timeout) = 0;
  /// Closes and checks the history, and adds the verdict to `result`. Call this after finish().
  virtual Status check_history(RunResult& result) = 0;
};

/// Returns true with the probability `share`. Use this in Clients::cut().
bool is_in_share(double share, Random& random);

/// Base class of clients that record a StepHistory, which their plug-in then checks.
class StepClients : public Clients {
 public:
  StepClients(const Plugin& plugin, const ClientSetup& setup);

  const Subject& subject() const override;
  Tally tally() const override { return {ok_, failed_, unknown_}; }
  void fault(const std::string& name, const std::string& what) override {
    recorder_.fault(name, what);
  }
  void flush() override { recorder_.flush(); }
  Status check_history(RunResult& result) override;

 protected:
  StepRecorder& recorder() { return recorder_; }
  /// Counts the outcome of a request. Thread-safe.
  void count(EventType outcome) {
    ++(outcome == EventType::kOk ? ok_ : outcome == EventType::kFail ? failed_ : unknown_);
  }
  /// Runs `work` on a new thread in the clients' network.
  std::future<void> launch(std::function<void()> work);
  /// Adds a message to failures(), which keeps the first few. Thread-safe.
  void add_failure(std::string message);
  /// Requires that all threads have ended.
  const std::vector<std::string>& failures() const { return failures_; }

 private:
  const Plugin& plugin_;
  const std::filesystem::path file_;
  const std::function<Status()> enter_clients_network_;
  StepRecorder recorder_;
  std::atomic<std::uint64_t> ok_ = 0, failed_ = 0, unknown_ = 0;
  std::mutex failures_mutex_;
  std::vector<std::string> failures_;
};

}  // namespace ticketd::jepsen
