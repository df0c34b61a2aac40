#include "services/series/shut_watch.h"

#include <algorithm>
#include <variant>

#include "services/behind_watch.h"
#include "services/series/changes/shut_periods.h"

namespace ticketd::series {

/// Goes through all series, without reading their periods.
class ShutWatch::SuspectSearch final : public Scan {
 public:
  explicit SuspectSearch(ShutWatch& watch) : watch_(watch) {}

 private:
  services::Range begin() override { return {series_key(""), "", kRecordsPerStep}; }
  void visit(std::string_view name, std::string_view record) override {
    if (watch_.is_suspect(decode_record<StoredSeries>(record).value()))
      watch_.suspects_.emplace(name);
  }
  bool may_end_page() const override { return false; }

  ShutWatch& watch_;
};

class ShutWatch::PeriodScan final : public Scan {
 public:
  explicit PeriodScan(const std::string& name) : Scan(name) {}

  /// Tries the first period from today on that a take would begin. If that is open, so are later
  /// ones.
  std::optional<Finding> finding(Date today) {
    if (lacks_series() || !series().numbering.restarts() || series().stored.closed) return {};
    const StoredSeries& stored = series().stored;
    // The later a Past is completed, the more it shuts. The next take may be a late invoice.
    const auto first_open = [&](std::uint8_t version, Date day) -> std::string {
      return completed_past(stored, periods_, version, day).first_open();
    };
    const std::string end = first_open(kVersionThatShutsAll, today);
    const Restart restart = stored.definition.restart;
    for (auto label = period_of(today, restart); label < end;
         label = period_after(label, restart)) {
      if (has_record(label) || stored.past.is_continued_empty(label)) continue;
      const Date latest = first_day_of(end);
      if (label >= first_open(kEntryVersion, latest)) break;
      return Finding{stored, latest};
    }
    return {};
  }

 private:
  /// Entries of this version shut all older periods, so no version shuts more.
  static constexpr std::uint8_t kVersionThatShutsAll = 3;

  services::Range begin() override {
    return {period_key(series().stored.id, ""), "", kRecordsPerStep};
  }
  void visit(std::string_view label, std::string_view record) override {
    periods_.emplace_back(label, decode_record<StoredPeriod>(record).value());
  }
  bool may_end_page() const override { return false; }
  bool has_record(const std::string& label) const {
    return std::ranges::binary_search(periods_, label, {}, &LabeledPeriods::value_type::first);
  }

  LabeledPeriods periods_;
};

bool ShutWatch::is_suspect(const StoredSeries& series) const {
  const Restart restart = series.definition.restart;
  const std::string& first_open = series.past.first_open();
  return restart != Restart::kNever &&
         (first_open.empty() || first_open > period_of(today(), restart));
}

void ShutWatch::search_again(const Totals& totals) {
  for (const auto& [name, finding] : findings_) suspects_.insert(name);
  is_search_due_ = totals.series > 0;
  proceed();
}

void ShutWatch::follow(const LogEntry& entry, const Effects& effects) {
  const bool only_takes = std::ranges::all_of(entry.requests, is_one_of<Take, TakeMany>);
  for (const auto& [name, series] : effects.series) {
    const auto known = findings_.find(name);
    if (known == findings_.end()) {
      if (!only_takes && series && is_suspect(series->stored)) suspects_.emplace(name);
    } else if (!only_takes || !series || series->stored.past != known->second.series.past ||
               series->stored.last_period != known->second.series.last_period) {
      suspects_.emplace(name);
    }
  }
}

void ShutWatch::proceed() {
  if (is_scanning_) return;
  if (std::exchange(is_search_due_, false)) return search();
  if (!suspects_.empty()) examine(suspects_.extract(suspects_.begin()).value());
}

void ShutWatch::search() {
  is_scanning_ = true;
  run_(std::make_shared<SuspectSearch>(*this), [this](const Answer& answer) {
    is_scanning_ = false;
    if (std::holds_alternative<Outcome>(answer)) return proceed();
    is_search_due_ = true;
  });
}

void ShutWatch::examine(const std::string& name) {
  is_scanning_ = true;
  const auto scan = std::make_shared<PeriodScan>(name);
  run_(scan, [this, scan, name](const Answer& answer) {
    is_scanning_ = false;
    if (!std::holds_alternative<Outcome>(answer)) return void(suspects_.insert(name));
    findings_.erase(name);
    if (auto finding = scan->finding(today())) findings_.emplace(name, *std::move(finding));
    proceed();
  });
}

std::vector<std::string> ShutWatch::names() const {
  std::vector<std::string> found;
  for (const auto& [name, finding] : findings_) {
    if (found.size() == services::BehindWatch::kNamesMax) break;
    if (today() < finding.end) found.push_back(name);
  }
  return found;
}

}  // namespace ticketd::series
