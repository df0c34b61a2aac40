// When each fault of a run began and ended, and how soon clients got answers again.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "jepsen/history/history.h"
#include "jepsen/history/outage.h"

namespace ticketd::jepsen {

/// Prefixes of event names. For example, the fault "kill" records the events begin-kill, kill,
/// healed-kill and end-kill. The plain "kill" event says what the fault affected.
inline constexpr std::string_view kBeginFault = "begin-", kHealedFault = "healed-",
                                  kEndFault = "end-";
/// An event that says what became of a damaged node.
inline constexpr std::string_view kOutcomeEvent = "outcome";

struct FaultWindow {
  std::string fault;
  /// Description of what was affected.
  std::string what;
  std::int64_t begin_ns = 0;
  /// When all links and a majority of the nodes worked again. kNever if the history ends earlier.
  std::int64_t healed_ns = kNever;
  /// When all nodes were voters again. kNever if the history ends earlier.
  std::int64_t end_ns = kNever;
  /// Time from healing until the first successful answer to a request that was sent after healing.
  /// kNever if none of these requests succeeded. Unset if no request was sent after healing.
  /// A running node may find damage at any time, so that fault has the longest such time between
  /// its injection and its end.
  std::optional<std::int64_t> recovery_ns;
  /// The longest outage between the beginning and the end. It is often over before the healing,
  /// so `recovery_ns` says nothing about it.
  std::optional<Outage> outage;

  /// Returns the time from the beginning of the fault to its healing, or kNever if it was not
  /// healed.
  std::int64_t length_ns() const { return healed_ns == kNever ? kNever : healed_ns - begin_ns; }
};

/// Returns the faults in the order of the history.
std::vector<FaultWindow> fault_windows(const History& history);

/// Returns the first fault that overlaps the outage, or null if none does.
const FaultWindow* fault_during(const Outage& outage, const std::vector<FaultWindow>& windows);

/// Shortens the description of a fault to the part before its first semicolon.
inline std::string without_details(const std::string& what) {
  return what.substr(0, what.find(';'));
}

/// Returns all recovery times in ascending order. Infinity means that service never recovered.
std::vector<double> recoveries_ms(const std::vector<FaultWindow>& windows);

/// Returns the quantile by the nearest-rank method. `sorted` must not be empty, and `share` must be
/// between 0 and 1.
double quantile(const std::vector<double>& sorted, double share);

/// Returns an error message if the 99th percentile of the recovery times exceeds two election
/// timeouts.
std::optional<std::string> slow_recovery(const std::vector<FaultWindow>& windows,
                                         std::chrono::milliseconds election_timeout);

}  // namespace ticketd::jepsen
