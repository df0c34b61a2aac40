// Clients that take ids and locks while a site is replaced and returns.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "jepsen/clients.h"

namespace ticketd::jepsen::series {

/// Two clients for each node, which ask only that node: one for ids of one sequence, and one for
/// one lock. So a silent site delays no request to the other. Each client runs on its own thread
/// for as long as this object exists. Use the object on the main thread.
class SiteClients {
 public:
  /// Gets a message for each malformed answer, on any thread.
  using OnFailure = std::function<void(std::string)>;

  /// `recorder` must outlive the clients.
  SiteClients(const ClientSetup& setup, StepRecorder& recorder, OnFailure on_failure);
  ~SiteClients();
  SiteClients(const SiteClients&) = delete;
  SiteClients& operator=(const SiteClients&) = delete;

  /// Returns a function that returns true once each client of these nodes has got two more answers
  /// with a number or a fence. The second one belongs to a request that was sent after this call.
  std::function<bool()> expect_answers(const std::vector<std::uint32_t>& nodes) const;

 private:
  struct Client;

  void run(Client& client);

  const ClientSetup setup_;
  StepRecorder& recorder_;
  const OnFailure on_failure_;
  std::atomic<bool> is_ending_ = false;
  std::vector<std::unique_ptr<Client>> clients_;
};

}  // namespace ticketd::jepsen::series
