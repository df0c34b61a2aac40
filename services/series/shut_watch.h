// Tells operators about series that will refuse takes because a period is shut.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "services/series/changes/changes.h"
#include "services/series/reads/scan.h"

namespace ticketd::series {

/// Knows the series in which the current period or a coming one is shut (changes/shut_periods.h).
/// That takes the continuation or import of a future period, so they are few. Each member searches
/// its own records, one scan at a time, and then follows the log. Owned by Series.
class ShutWatch {
 public:
  /// Like BehindWatch::kSeriesStatusNumber.
  static constexpr std::uint8_t kStatusNumber = 'P';

  using RunScan = std::function<void(std::shared_ptr<Scan>, Done)>;
  ShutWatch(RunScan run, std::function<std::uint64_t()> wall_clock_ms)
      : run_(std::move(run)), wall_clock_ms_(std::move(wall_clock_ms)) {}

  /// Call this at the start, and after a snapshot has replaced the records.
  void search_again(const Totals& totals);
  /// Notes the series that the entry may have shut or opened.
  void follow(const LogEntry& entry, const Effects& effects);
  /// Starts the next scan, if one is due. Also repeats one that has failed.
  void proceed();

  /// Returns the first BehindWatch::kNamesMax names.
  std::vector<std::string> names() const;

 private:
  struct Finding {
    StoredSeries series;
    /// The finding is outdated from this day on.
    Date end;
  };
  class SuspectSearch;
  class PeriodScan;

  Date today() const { return Date::at(wall_clock_ms_() / 1'000); }
  bool is_suspect(const StoredSeries& series) const;
  void search();
  void examine(const std::string& name);

  const RunScan run_;
  const std::function<std::uint64_t()> wall_clock_ms_;
  bool is_search_due_ = false;
  bool is_scanning_ = false;
  std::set<std::string> suspects_;
  std::map<std::string, Finding, std::less<>> findings_;
};

}  // namespace ticketd::series
