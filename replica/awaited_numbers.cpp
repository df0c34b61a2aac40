#include "replica/awaited_numbers.h"

#include <algorithm>
#include <map>
#include <utility>

#include "services/series/encoding.h"
#include "services/series/open_series.h"

namespace ticketd::replica {
namespace {

/// Keeps an entry below services::kMaxCallBytes.
constexpr std::size_t kSeriesRequestsPerEntry = 64;

std::map<std::string, series::StoredSeries> series_in(const RecoveryPlan& plan) {
  std::map<std::string, series::StoredSeries> all;
  for (const services::Record& record : plan.records) {
    if (record.key.front() != series::kSeriesTag) continue;
    all[record.key.substr(1)] = series::decode_record<series::StoredSeries>(record.value).value();
  }
  return all;
}

/// Returns the last number of each period, and the numbers that the series itself awaits.
std::vector<series::LastNumber> last_numbers(const RecoveryPlan& plan, const std::string& name,
                                             const series::StoredSeries& stored) {
  const series::OpenSeries open(name, stored);
  const std::string prefix = series::period_key(stored.id, "");
  std::vector<series::LastNumber> all;
  for (auto at = plan.periods.lower_bound(prefix);
       at != plan.periods.end() && at->first.starts_with(prefix); ++at) {
    const series::Period period =
        open.period(at->first.substr(prefix.size()),
                    series::decode_record<series::StoredPeriod>(at->second).value());
    all.push_back({period.label, period.last, period.last_text});
  }
  all.insert(all.end(), stored.past.awaited.begin(), stored.past.awaited.end());
  return all;
}

/// Returns true if the series has issued the number, or awaits it already.
bool knows(const RecoveryPlan& plan, const series::StoredSeries& stored,
           const series::LastNumber& last) {
  const auto covers = [&last](const series::LastNumber& each) {
    return each.period == last.period && each.number >= last.number;
  };
  if (std::ranges::any_of(stored.past.awaited, covers)) return true;
  const auto period = plan.periods.find(series::period_key(stored.id, last.period));
  return period != plan.periods.end() &&
         series::decode_record<series::StoredPeriod>(period->second).value().last >= last.number;
}

}  // namespace

bool await_numbers_of(const RecoveryPlan& other, RecoveryPlan& plan) {
  std::map<std::string, series::StoredSeries> own = series_in(plan);
  // The record of a missing series comes from a copy, so its id means nothing here.
  for (const auto& [name, awaited] : plan.awaited) {
    if (awaited.missing) own.erase(name);
  }
  bool is_ahead = false;
  for (const auto& [name, there] : series_in(other)) {
    const auto here = own.find(name);
    if (here == own.end()) plan.awaited[name].missing = there.definition;
    for (const series::LastNumber& last : last_numbers(other, name, there)) {
      if (here != own.end() && knows(plan, here->second, last)) continue;
      series::add_awaited(plan.awaited[name].numbers, last);
      is_ahead = true;
    }
  }
  return is_ahead;
}

std::vector<std::string> commands_to_await(const RecoveryPlan& plan) {
  std::vector<std::string> commands;
  series::LogEntry entry{plan.stamp_us, plan.clock_ms / 1'000, {}};
  const auto end_entry = [&] {
    commands.push_back(series::encode(entry));
    entry.requests.clear();
  };
  for (const auto& [name, awaited] : plan.awaited) {
    if (awaited.numbers.empty()) continue;
    if (awaited.missing) {
      entry.requests.emplace_back(series::Declare{.series = name,
                                                  .definition = *awaited.missing,
                                                  .names_restart = true,
                                                  .names_dates = true});
    }
    entry.requests.emplace_back(series::AwaitNumbers{name, awaited.numbers});
    if (entry.requests.size() >= kSeriesRequestsPerEntry) end_entry();
  }
  if (!entry.requests.empty()) end_entry();
  return commands;
}

}  // namespace ticketd::replica
