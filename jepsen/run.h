// A complete run: starts a cluster and its clients, injects faults, and checks the result.
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "base/result.h"
#include "jepsen/history/history.h"
#include "jepsen/lock/check.h"
#include "jepsen/nemesis/nemesis.h"
#include "jepsen/ticket/check.h"
#include "jepsen/ticket/workload.h"
#include "jepsen/tree/check.h"
#include "jepsen/tree/kind.h"

namespace ticketd::jepsen {

/// Protocol of the ticket clients. With kBoth, every second client uses the Redis protocol.
enum class ClientProtocol : std::uint8_t { kHttp, kRedis, kBoth };

struct RunOptions {
  std::filesystem::path program;
  /// Path of libticketd-shim.so, which the nodes preload if one of the faults needs it.
  std::filesystem::path shim;
  /// Directory for the histories, and for the nodes' data and logs. Must not exist.
  std::filesystem::path directory;
  std::uint32_t nodes = 3;
  WorkloadOptions workload;
  ClientProtocol protocol = ClientProtocol::kBoth;
  /// Workloads of the tree clients, in addition to `workload`. Empty for none.
  std::vector<tree::Kind> tree;
  /// True if lock clients run as well.
  bool locks = false;
  /// Faults to inject. Empty for a run without faults.
  std::vector<const Nemesis*> nemeses;
  /// If true, the faults are injected in the given order instead of at random. Each fault is
  /// injected at least once, even if the run then exceeds `time`.
  bool in_turn = false;
  std::chrono::seconds time{30};
  std::uint64_t seed = 1;
  std::chrono::milliseconds election_timeout{500};
  bool loopback = false;
  /// True if members have a cluster key, and clients use TLS.
  bool tls = false;
  /// True if nodes have an access file, so that clients need a token.
  bool access = false;
};

struct RunResult {
  History history;
  Verdict verdict;
  /// Empty without tree clients.
  StepHistory tree;
  tree::Verdict tree_verdict;
  /// Empty without lock clients.
  StepHistory locks;
  lock::Verdict lock_verdict;
  /// Failures that the verdicts do not cover, such as a slow recovery.
  std::vector<std::string> failures;

  bool good() const {
    return verdict.decision == Decision::kValid && tree_verdict.good() && lock_verdict.good() &&
           failures.empty();
  }
};

/// Performs a run, and prints a progress line every second. Returns an error if the run could not
/// be completed. Call this on the main thread, before starting other threads.
Result<RunResult> run(const RunOptions& options);

}  // namespace ticketd::jepsen
