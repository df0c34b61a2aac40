// Clients that take, wait for, renew and release locks, and write to the protected resources.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "base/address.h"
#include "base/random.h"
#include "base/result.h"
#include "jepsen/cluster/security.h"
#include "jepsen/history/step_recorder.h"
#include "jepsen/resources.h"
#include "jepsen/ticket/workload.h"

namespace ticketd::jepsen::lock {

/// Runs a few clients, each in its own thread, with about 25 requests per second in total. Call the
/// public functions from one thread: start(), then wind_down() and finish() after the last fault.
class Workload {
 public:
  /// `nodes` are IP addresses and HTTP ports, starting with node 1. Each client first calls
  /// `prepare` on its thread, so that `prepare` can choose the thread's network.
  Workload(const std::vector<Address>& nodes, const Credentials& credentials, std::uint64_t seed,
           std::function<Status()> prepare, StepRecorder& recorder);
  ~Workload();

  Status start();

  /// Tells each client to take and release its lock once more, and then to stop. Does not wait.
  void wind_down() { stage_ = Stage::kEnding; }
  /// Waits for the clients. Call wind_down() first. Returns a message for each problem: clients
  /// that did not finish in time, and malformed answers.
  std::vector<std::string> finish(std::chrono::milliseconds timeout);

  Tally tally() const { return {ok_, failed_, unknown_}; }

  /// Breaks the connections of randomly chosen clients. `share` is the probability that a client is
  /// chosen.
  void cut(double share);

 private:
  class Client;
  enum class Stage : std::uint8_t { kRunning, kEnding, kAbandoned };

  /// Stops the clients in the middle of their work, and waits for their threads.
  void abandon();

  const std::function<Status()> prepare_;
  StepRecorder& recorder_;
  Random random_;
  std::vector<std::unique_ptr<Client>> clients_;
  std::vector<std::future<void>> threads_;

  std::atomic<Stage> stage_ = Stage::kRunning;
  std::atomic<std::uint64_t> ok_ = 0, failed_ = 0, unknown_ = 0;
  /// True once any client has got a lock.
  std::atomic<bool> has_granted_ = false;
  std::mutex mutex_;  // guards resources_ and malformed_
  Resources resources_;
  std::vector<std::string> malformed_;
};

}  // namespace ticketd::jepsen::lock
