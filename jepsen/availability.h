// Checks that while a majority of the machines is well, requests at each of them succeed.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "jepsen/clients.h"

namespace ticketd::jepsen {

/// Leaves room for several elections on a busy machine. slow_recovery() checks the speed.
inline constexpr int kOutageTimeoutsMax = 8;

/// Says when nodes were well, and when they served. Times count from the beginning of the run.
struct ServiceHistory {
  using Time = std::chrono::milliseconds;

  struct Period {
    /// The fault, for messages.
    std::string what;
    Time begin{}, end{};
    /// The nodes that had no fault for the whole period, and could reach each other.
    std::vector<std::uint32_t> well;
  };

  std::vector<Period> periods;
  /// For each node, starting with node 1, the times of its successful answers in ascending order.
  std::vector<std::vector<Time>> served;
};

/// Returns a message for each period and each node of a well majority that served no request for
/// longer than `limit`.
std::vector<std::string> find_outages(const ServiceHistory& history, ServiceHistory::Time limit);

/// One client for each node, which takes tickets only there, on its own thread. The clients of the
/// workloads cannot show an outage, because all of them may be waiting for a faulty node. The run
/// owns this object, and calls it on the main thread.
class Probes {
 public:
  explicit Probes(const ClientSetup& setup);
  ~Probes();
  Probes(const Probes&) = delete;
  Probes& operator=(const Probes&) = delete;

  ServiceHistory::Time now() const;

  /// If these nodes are a majority, waits until each has served once more, or has exceeded the
  /// limit. Call this before healing a fault, so that a short fault cannot hide an outage.
  void wait_served(const std::vector<std::uint32_t>& well);
  void add(ServiceHistory::Period period);
  std::vector<std::string> outages();

 private:
  void probe(std::uint32_t node, const Address& address, const Credentials& credentials);

  const ClientSetup setup_;
  const ServiceHistory::Time limit_;
  std::mutex mutex_;
  ServiceHistory history_;
  std::atomic<bool> is_ending_ = false;
  std::vector<std::thread> threads_;
};

}  // namespace ticketd::jepsen
