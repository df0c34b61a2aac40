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

#include "base/random.h"
#include "base/result.h"
#include "jepsen/clients.h"
#include "jepsen/resources.h"

namespace ticketd::jepsen::lock {

/// Runs a few clients, each in its own thread, with about 25 requests per second in total.
class Workload : public StepClients {
 public:
  Workload(const Plugin& plugin, const ClientSetup& setup);
  ~Workload() override;

  Status start(std::chrono::milliseconds timeout) override;
  void cut(double share) override;
  /// Tells each client to take and release its lock once more, and then to stop.
  void wind_down() override { stage_ = Stage::kEnding; }
  std::vector<std::string> finish(std::chrono::milliseconds timeout) override;

 private:
  class Client;
  enum class Stage : std::uint8_t { kRunning, kEnding, kAbandoned };

  /// Stops the clients in the middle of their work, and waits for their threads.
  void abandon();

  const std::function<Status()> enter_network_;
  Random random_;
  std::vector<std::unique_ptr<Client>> clients_;
  std::vector<std::future<void>> threads_;

  std::atomic<Stage> stage_ = Stage::kRunning;
  std::mutex mutex_;  // guards resources_ and malformed_
  Resources resources_;
  std::vector<std::string> malformed_;
};

}  // namespace ticketd::jepsen::lock
