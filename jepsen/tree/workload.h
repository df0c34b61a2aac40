// Runs the tree clients.
#pragma once

#include <asio/awaitable.hpp>
#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "base/address.h"
#include "base/result.h"
#include "jepsen/clients.h"
#include "jepsen/tree/clients.h"
#include "jepsen/tree/session.h"

namespace ticketd::jepsen::tree {

enum class Kind : std::uint8_t { kOrder, kLocks, kWatches, kSessions };

/// Runs all clients in one thread.
class Workload : public StepClients {
 public:
  Workload(const Plugin& plugin, const ClientSetup& setup, std::vector<Kind> kinds);
  ~Workload() override;

  /// Creates the parent znodes, and starts the clients.
  Status start(std::chrono::milliseconds timeout) override;
  void cut(double share) override;
  std::vector<std::string> finish(std::chrono::milliseconds timeout) override;

 private:
  void run(std::promise<Status> prepared);
  asio::awaitable<void> begin(std::promise<void> begun);
  asio::awaitable<void> run_client(asio::awaitable<void> client);
  void spawn(asio::awaitable<void> client);
  void abandon_all();

  const std::vector<Kind> kinds_;
  const std::vector<Address> servers_;
  const std::function<Status()> enter_network_;

  asio::io_context loop_;
  std::optional<asio::executor_work_guard<asio::io_context::executor_type>> work_;
  std::thread thread_;

  // Used by the clients' thread only.
  ClientContext context_;
  Resources resources_;
  WriterState writer_;
  std::size_t running_ = 0;
  std::promise<void> ended_;
};

}  // namespace ticketd::jepsen::tree
