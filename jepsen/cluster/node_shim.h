// Controls the disk and the clocks of one node, through the shim that it preloads.
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "base/random.h"
#include "base/result.h"
#include "jepsen/cluster/power_cut.h"
#include "jepsen/shim/control.h"

namespace ticketd::jepsen {

/// Injects disk and clock faults into one node. Changes affect the running process immediately, and
/// stay in effect when the node restarts. Not thread-safe.
class NodeShim {
 public:
  using Nanoseconds = std::chrono::nanoseconds;

  /// `library` is libticketd-shim.so. Creates `directory`, and removes it in the destructor. `data`
  /// is the data directory of the processes that run with environment(). All paths must be
  /// absolute.
  static Result<std::unique_ptr<NodeShim>> create(std::filesystem::path library,
                                                  std::filesystem::path directory,
                                                  std::filesystem::path data);
  ~NodeShim();
  NodeShim(const NodeShim&) = delete;
  NodeShim& operator=(const NodeShim&) = delete;

  /// Environment variables for the processes, as NAME=VALUE.
  std::vector<std::string> environment() const;

  /// Makes calls of the kinds in `operations` fail with the errno `error`. The first `passes` calls
  /// still succeed, and the next `failures` calls fail. A negative `failures` means no limit.
  void fail(shim::Operations operations, int error, std::uint64_t passes = 0,
            std::int64_t failures = -1);
  /// Number of calls that have failed.
  std::uint64_t failed() const { return control_->disk.failed.load(); }
  std::uint64_t synced() const { return control_->disk.synced.load(); }
  /// Delays each sync by this long, but at most an hour.
  void slow_syncs(std::chrono::microseconds delay);
  /// Blocks calls of the kinds in `operations` until heal().
  void hang(shim::Operations operations = ~shim::kRead);
  std::uint32_t hanging() const { return control_->disk.hanging.load(); }
  /// Number of calls that hang() has ever blocked.
  std::uint64_t held() const { return control_->disk.held.load(); }
  /// Lets the first `count` of these calls continue.
  void release(std::uint64_t count) { control_->disk.released.store(count); }

  /// Makes CLOCK_REALTIME wrong by `offset`.
  void jump_real(Nanoseconds offset);
  /// Makes CLOCK_REALTIME alternate every `period` between `offset` ahead and `offset` behind.
  /// CLOCK_MONOTONIC advances only in steps of `period`.
  void strobe(Nanoseconds offset, Nanoseconds period);
  /// Moves CLOCK_MONOTONIC forward.
  void jump_monotonic(Nanoseconds forward);
  /// Changes the speed of both clocks. 1,000,000 is normal, and 1 the minimum.
  void drift(std::int64_t rate_ppm);

  /// Repairs the disk, and corrects CLOCK_REALTIME. CLOCK_MONOTONIC continues from its current
  /// value at normal speed.
  void heal();
  /// Returns true if the disk or a clock has a fault.
  bool is_faulty() const;

  /// Simulates a power cut (power_cut.h). Requires that no process is using the data.
  Result<Lost> cut_power(Random& random);
  /// Discards the shim's record of unsynced changes. Call this after deleting the data. Requires
  /// that no process is using the data.
  void forget() { forget_unsynced(directory_); }

 private:
  NodeShim(std::filesystem::path library, std::filesystem::path directory,
           std::filesystem::path data, shim::Control* control);

  std::filesystem::path library_, directory_, data_;
  shim::Control* control_;
};

}  // namespace ticketd::jepsen
