// Runs the tree clients.
#pragma once

#include <asio/awaitable.hpp>
#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>
#include <atomic>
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
#include "jepsen/history/step_recorder.h"
#include "jepsen/ticket/workload.h"
#include "jepsen/tree/clients.h"
#include "jepsen/tree/kind.h"
#include "jepsen/tree/session.h"

namespace ticketd::jepsen::tree {

/// Runs all clients in one thread. Call the public functions from other threads.
class Workload {
 public:
  /// `servers` are the IP addresses and ZooKeeper ports of the nodes, starting with node 1. First
  /// calls `prepare` on the clients' thread, so that `prepare` can choose the thread's network.
  Workload(std::vector<Kind> kinds, std::vector<Address> servers, Credentials credentials,
           std::uint64_t seed, std::function<Status()> prepare, StepRecorder& recorder);
  ~Workload();

  /// Creates the parent znodes, and starts the clients.
  Status start(std::chrono::milliseconds timeout);

  /// Lets all clients finish. Returns a message for each problem: clients that did not finish in
  /// time, and malformed answers.
  std::vector<std::string> finish(std::chrono::milliseconds timeout);

  Tally tally() const { return {ok_, failed_, unknown_}; }

  /// Breaks the connections of randomly chosen clients. `share` is the probability that a client is
  /// chosen.
  void cut(double share);

 private:
  void run(std::promise<Status> prepared);
  asio::awaitable<void> begin(std::promise<void> begun);
  asio::awaitable<void> run_client(asio::awaitable<void> client);
  void spawn(asio::awaitable<void> client);
  void abandon_all();

  const std::vector<Kind> kinds_;
  const std::vector<Address> servers_;
  const std::function<Status()> prepare_;
  std::atomic<std::uint64_t> ok_ = 0, failed_ = 0, unknown_ = 0;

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
