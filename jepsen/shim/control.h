// Shared memory through which the harness controls the shim of one process. All zeros means no
// faults.
#pragma once

#include <atomic>
#include <cstdint>

namespace ticketd::jepsen::shim {

/// These environment variables name the shim's directory and the data directory. Both must be
/// absolute paths without symbolic links, on the same file system.
inline constexpr const char* kShimVariable = "TICKETD_SHIM_DIRECTORY";
inline constexpr const char* kDataVariable = "TICKETD_SHIM_DATA";

/// Name of the shared file in the shim's directory.
inline constexpr const char* kControlFile = "control";

/// What a call does, as a combination of the bits below.
using Operations = std::uint32_t;
inline constexpr Operations kRead = 1, kWrite = 2;
/// The call needs new space, because it creates a file or writes beyond the end.
inline constexpr Operations kGrow = 4;
inline constexpr Operations kSync = 8;
/// The call creates, renames or removes a file.
inline constexpr Operations kName = 16;
/// The call replaces the program. It can block, but not fail.
inline constexpr Operations kExecute = 32;

/// Faults of the simulated disk. Only one kind of failure can be active at a time. To change the
/// failure, the harness clears `failing`, writes the other fields, and then sets `failing`.
struct DiskControl {
  /// The kinds of calls that fail. The next `passes` such calls still succeed, and the `failures`
  /// calls after them fail. A negative `failures` means no limit.
  std::atomic<Operations> failing;
  std::atomic<std::int32_t> error;
  std::atomic<std::int64_t> passes;
  std::atomic<std::int64_t> failures;
  /// Operations that block.
  std::atomic<Operations> hung;
  /// Additional duration of each sync.
  std::atomic<std::uint32_t> sync_delay_us;

  /// Set by the shim: how many calls have failed, how many syncs have succeeded, and how many calls
  /// are blocked now.
  std::atomic<std::uint64_t> failed;
  std::atomic<std::uint64_t> synced;
  std::atomic<std::uint32_t> hanging;

  /// The shim numbers the calls that block from 0, and counts them in `held`. A call continues once
  /// its number is below `released`, so the harness can stop a node at each of its calls.
  std::atomic<std::uint64_t> held;
  std::atomic<std::uint64_t> released;
  /// Free space that the disk reports, or 0 for the real value.
  std::atomic<std::uint64_t> free_bytes;
};

/// A simulated clock. At the real time t, it shows shown_ns + (t - true_ns) * rate_ppm / 1,000,000,
/// rounded down to a multiple of step_ns. If strobe_period_ns is not 0, the clock also alternates
/// between strobe_ns ahead and strobe_ns behind, for strobe_period_ns each. If rate_ppm is 0, the
/// clock shows the real time.
struct ClockSetting {
  std::atomic<std::int64_t> true_ns;
  std::atomic<std::int64_t> shown_ns;
  std::atomic<std::int64_t> rate_ppm;
  std::atomic<std::int64_t> step_ns;
  std::atomic<std::int64_t> strobe_ns;
  std::atomic<std::int64_t> strobe_period_ns;
};

struct ClockControl {
  /// Odd while the harness changes the settings. A reader starts again if the version has changed
  /// in the meantime.
  std::atomic<std::uint32_t> version;
  ClockSetting real;
  /// The monotonic clock. Whatever these settings say, a process never sees it run backward.
  ClockSetting monotonic;
};

struct Control {
  DiskControl disk;
  ClockControl clock;
};

/// Returns the simulated clock's reading for the given real time.
inline std::int64_t shown_time_ns(const ClockSetting& setting, std::int64_t true_ns) {
  constexpr auto kRelaxed = std::memory_order_relaxed;
  const std::int64_t rate_ppm = setting.rate_ppm.load(kRelaxed);
  if (rate_ppm == 0) return true_ns;
  const std::int64_t since_ns = true_ns - setting.true_ns.load(kRelaxed);
  // Multiply in two parts, so that the product cannot overflow.
  std::int64_t shown_ns = setting.shown_ns.load(kRelaxed) + since_ns / 1'000'000 * rate_ppm +
                          since_ns % 1'000'000 * rate_ppm / 1'000'000;
  if (const std::int64_t step_ns = setting.step_ns.load(kRelaxed); step_ns > 0) {
    shown_ns -= shown_ns % step_ns;
  }
  if (const std::int64_t period_ns = setting.strobe_period_ns.load(kRelaxed); period_ns > 0) {
    const bool ahead = true_ns / period_ns % 2 == 0;
    shown_ns += ahead ? setting.strobe_ns.load(kRelaxed) : -setting.strobe_ns.load(kRelaxed);
  }
  return shown_ns;
}

static_assert(std::atomic<std::int64_t>::is_always_lock_free);

}  // namespace ticketd::jepsen::shim
