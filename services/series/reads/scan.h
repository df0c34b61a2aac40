// Reads that may have to go through millions of records.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "services/leader_service.h"
#include "services/series/open_series.h"
#include "services/state_store.h"

namespace ticketd::series {

/// Goes through a range of records in short steps, and collects one page of results. Each step
/// first reads the keys that the previous one has chosen, and then visits further records. The
/// state may change between two steps. Series::run() drives it:
///
///   do { load(scan.needs(state)); } while (scan.step(state, is_late));
class Scan {
 public:
  Scan(const Scan&) = delete;
  Scan& operator=(const Scan&) = delete;
  virtual ~Scan() = default;

  services::Needs needs(const services::StateStore& state) const;
  /// Returns false after the last step. If `is_late`, the page ends as soon as possible.
  bool step(const services::StateStore& state, bool is_late);

  /// Returns true if the page has ended before the range did.
  bool has_more() const { return has_more_; }
  /// Returns true if the scan is about one series, and that does not exist.
  bool lacks_series() const { return !name_.empty() && !series_; }
  /// Returns true if a recovery may have lost records of the scan, and they are not back yet.
  bool awaits_resume() const {
    return series_ ? series_->stored.is_paused(totals()) : totals().is_paused;
  }
  /// Requires that the scan is about one series, and has found it.
  Summary summary() const { return series().summary(totals()); }

 protected:
  /// If the scan is about a series that does not exist, it ends without calling begin().
  explicit Scan(std::string series = {}) : name_(std::move(series)) {}

  /// Called in the first step. The limit is the number of records for one step.
  virtual services::Range begin() = 0;
  /// Returns the keys that look_up() will read. May read cached records to find further
  /// ones.
  virtual std::vector<std::string> wanted(const services::StateStore& /*state*/) const {
    return {};
  }
  virtual void look_up(const services::StateStore& /*state*/) {}
  /// `key` is the part after the prefix. Calls end_page() if the record belongs to the next page.
  virtual void visit(std::string_view key, std::string_view value) = 0;
  /// Returns true if the next page could begin here.
  virtual bool may_end_page() const { return true; }

  void end_page();
  const Totals& totals() const { return totals_.value(); }
  const OpenSeries& series() const { return series_.value(); }

 private:
  /// Returns false if the series does not exist, or was deleted since the previous step.
  bool open_series(const services::StateStore& state);

  const std::string name_;
  /// Unset before the first step.
  std::optional<Totals> totals_;
  std::optional<OpenSeries> series_;
  /// The records that are left.
  std::optional<services::Range> range_;
  bool has_more_ = false;
};

/// A step takes a fraction of a millisecond, for which takes have to wait.
inline constexpr std::size_t kRecordsPerStep = 1'024;

}  // namespace ticketd::series
