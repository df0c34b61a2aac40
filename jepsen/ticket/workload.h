// Clients that request tickets at a given rate, and record the results.
#pragma once

#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "base/random.h"
#include "base/result.h"
#include "jepsen/history/recorder.h"
#include "jepsen/history/tally.h"
#include "jepsen/ticket/ticket_client.h"

namespace ticketd::jepsen {

enum class WorkloadKind : std::uint8_t {
  kTickets,    ///< single tickets of the unnamed sequence
  kSequences,  ///< single tickets and reads of a few named sequences
  kRanges,     ///< ranges with idempotency keys; unknown outcomes are retried at the end
  kRetries,    ///< single tickets with idempotency keys; unknown outcomes are retried immediately
  /// Pipelined requests, some of them invalid. Each pipeline takes tickets from one sequence. If
  /// that sequence has a name, the pipeline also reads it.
  kPipelines,
};

struct WorkloadOptions {
  /// The workloads of the clients. If empty, there are no clients.
  std::vector<WorkloadKind> kinds;
  std::uint32_t clients = 10;
  /// Requests per second, for all clients together. Clients that fall behind do not catch up.
  double rate = 500;
  /// Timeout of a request.
  std::chrono::milliseconds timeout{3000};
  std::uint64_t seed = 1;
};

/// Runs all clients in one thread. Call the public functions from other threads.
class Workload {
 public:
  /// Creates the client with this number, counted from 0.
  using MakeClient = std::function<std::unique_ptr<TicketClient>(asio::io_context&, std::size_t)>;

  /// First calls `prepare` on the clients' thread, so that `prepare` can choose the thread's
  /// network. Nodes are numbered from 1 to `nodes`.
  Workload(WorkloadOptions options, std::uint32_t nodes, MakeClient make_client,
           std::function<Status()> prepare, Recorder& recorder);
  ~Workload();

  Status start();

  /// Lets the clients finish. Then spends at most `timeout` retrying the requests that have an
  /// idempotency key and an unknown outcome. Returns how many outcomes are still unknown.
  std::size_t finish(std::chrono::milliseconds timeout);

  Tally tally() const;

  /// Breaks the connections of randomly chosen clients. `share` is the probability that a client is
  /// chosen.
  void cut(double share);

  /// Describes each answer that a correct ticketd would never give.
  std::vector<std::string> malformed() const;

 private:
  class Client;

  std::uint32_t new_process() { return processes_++; }
  void count(EventType type);
  void note_malformed(const Reply& reply);
  void run(std::promise<Status> prepared);

  const WorkloadOptions options_;
  const std::uint32_t nodes_;
  const MakeClient make_client_;
  const std::function<Status()> prepare_;
  Recorder& recorder_;

  std::atomic<std::uint64_t> ok_ = 0, failed_ = 0, unknown_ = 0;
  mutable std::mutex mutex_;  // guards malformed_
  std::vector<std::string> malformed_;

  asio::io_context loop_;
  std::optional<asio::executor_work_guard<asio::io_context::executor_type>> work_;
  std::thread thread_;

  // Used by the clients' thread only.
  Random random_;
  std::uint32_t processes_ = 0;
  std::uint32_t pipelines_ = 0;
  std::uint64_t keys_ = 0;
  bool ending_ = false;
  TicketClient::Clock::time_point resolve_until_;
  std::deque<TicketRequest> unresolved_;
  std::vector<std::unique_ptr<Client>> clients_;
  std::size_t busy_ = 0;
  std::promise<std::size_t> finished_;
};

}  // namespace ticketd::jepsen
