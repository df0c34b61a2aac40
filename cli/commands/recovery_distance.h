// Estimates how far `recover` and `restore` must move the sequences. Both use the rule of
// replica::forward_after(): one with the traffic in a node's log, the other with that in a backup.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "base/result.h"
#include "services/ticket/peak_rate.h"
#include "store/snapshot/backup_format.h"

namespace ticketd::cli {

struct Distance {
  std::uint64_t numbers = 0;
  /// Lines that say what the estimate assumes. Empty if the user gave the number.
  std::string reason;
};

/// Measures the traffic in a log. A node keeps its own statistics only in memory.
class LogTraffic {
 public:
  /// Call this for each command of the log, in order. `time_us` is its replicated time.
  void add(std::uint64_t time_us, std::uint64_t numbers);
  /// The log may end in the middle of a burst, so its last takes count as if they had gone on for
  /// a whole minute.
  std::uint64_t busiest_minute() const;
  std::uint64_t counted_s() const;

 private:
  struct Take {
    std::uint64_t time_us = 0;
    std::uint64_t numbers = 0;
  };

  ticket::PeakRateMeter meter_;
  std::deque<Take> last_minute_;
  std::optional<std::uint64_t> first_us_;
  std::uint64_t last_us_ = 0;
};

/// What a stopped node or a backup knows of the traffic.
struct KnownTraffic {
  std::uint64_t busiest_minute = 0;
  /// Length of the period in which the busiest minute was found.
  std::uint64_t counted_s = 0;
  /// Unix time after which numbers may be missing.
  std::uint64_t until_s = 0;
};

/// Reads the log of a verified data directory that is not open. Skips the applied entries if
/// `has_log_damage`. A log that cannot be read shows no traffic.
KnownTraffic traffic_in_directory(const std::string& path, bool has_log_damage);

/// Fails only if the estimate would use up all sequences.
Result<Distance> distance_to_recover(const KnownTraffic& traffic, std::uint64_t time_s);

/// Also fails if the backup has sequences, and either has less than a day of statistics or is newer
/// than `time_s`. The error says what to do instead.
Result<Distance> distance_to_restore(const store::BackupPreface& preface, bool uses_sequences,
                                     std::uint64_t time_s);

}  // namespace ticketd::cli
