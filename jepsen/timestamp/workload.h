// Clients that take timestamps at all nodes, with counts and with `highest`.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <future>
#include <memory>
#include <string>
#include <vector>

#include "base/random.h"
#include "base/result.h"
#include "jepsen/clients.h"

namespace ticketd::jepsen::timestamp {

/// Runs a few clients, each in its own thread, with about 100 requests per second in total.
class Workload : public StepClients {
 public:
  Workload(const Plugin& plugin, const ClientSetup& setup);
  ~Workload() override;

  Status start(std::chrono::milliseconds timeout) override;
  void cut(double share) override;
  /// Tells each client to get one more timestamp, and then to stop.
  void wind_down() override { stage_ = Stage::kEnding; }
  std::vector<std::string> finish(std::chrono::milliseconds timeout) override;

 private:
  class Client;
  enum class Stage : std::uint8_t { kRunning, kEnding, kAbandoned };

  /// Stops the clients, and waits for their threads.
  void abandon();

  Random random_;
  std::vector<std::unique_ptr<Client>> clients_;
  std::vector<std::future<void>> threads_;

  std::atomic<Stage> stage_ = Stage::kRunning;
  /// The last timestamp of the most recent answer to any client.
  std::atomic<std::int64_t> latest_ = 0;
};

}  // namespace ticketd::jepsen::timestamp
