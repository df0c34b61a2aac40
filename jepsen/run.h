// A complete run: starts a cluster and its clients, injects faults, and checks the result.
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <vector>

#include "base/result.h"
#include "jepsen/nemesis/nemesis.h"
#include "jepsen/run_result.h"

namespace ticketd::jepsen {

class Plugin;
using Plugins = std::vector<std::unique_ptr<Plugin>>;

struct RunOptions {
  std::filesystem::path program;
  /// Path of libticketd-shim.so, which the nodes preload if one of the faults needs it.
  std::filesystem::path shim;
  /// Directory for the histories, and for the nodes' data and logs. Must not exist.
  std::filesystem::path directory;
  std::uint32_t nodes = 3;
  /// Faults to inject. Empty for a run without faults.
  std::vector<const Nemesis*> nemeses;
  /// If true, the faults are injected in the given order instead of at random. Each fault is
  /// injected at least once, even if the run then exceeds `time`.
  bool in_turn = false;
  std::chrono::seconds time{30};
  std::uint64_t seed = 1;
  std::chrono::milliseconds election_timeout{500};
  /// Share of the database that is filled before the clients start.
  std::uint32_t fill_percent = 0;
  bool loopback = false;
  /// True if members have a cluster key, and clients use TLS.
  bool tls = false;
  /// True if nodes have an access file, so that clients need a token.
  bool access = false;
};

/// Returns true if this process can create virtual hosts, and otherwise prints why not. Call this
/// before starting other threads.
bool can_create_hosts();

/// Performs a run, and prints a progress line every second. Returns an error if the run could not
/// be completed. Call this on the main thread, before starting other threads.
Result<RunResult> run(const RunOptions& options, const Plugins& plugins);

}  // namespace ticketd::jepsen
