#include "replica/awaited_numbers.h"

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

bool has_reached(const RecoveryPlan& plan, const series::StoredSeries& stored,
                 const series::LastNumber& last) {
  const auto period = plan.periods.find(series::period_key(stored.id, last.period));
  return period != plan.periods.end() &&
         series::decode_record<series::StoredPeriod>(period->second).value().last >= last.number;
}

}  // namespace

std::vector<std::string> commands_to_await(const RecoveryPlan& own, const RecoveryPlan& other,
                                           std::uint64_t clock_ms) {
  const std::map<std::string, series::StoredSeries> here = series_in(own);
  std::vector<std::string> commands;
  series::LogEntry entry{own.stamp_us, clock_ms / 1'000, {}};
  const auto end_entry = [&] {
    commands.push_back(series::encode(entry));
    entry.requests.clear();
  };
  for (const auto& [name, there] : series_in(other)) {
    const auto known = here.find(name);
    series::AwaitNumbers request{name};
    for (const series::LastNumber& last : last_numbers(other, name, there)) {
      if (known != here.end() && has_reached(own, known->second, last)) continue;
      series::add_awaited(request.awaited, last);
    }
    if (request.awaited.empty()) continue;
    if (known == here.end()) entry.requests.emplace_back(series::Declare{name, there.definition});
    entry.requests.emplace_back(std::move(request));
    if (entry.requests.size() >= kSeriesRequestsPerEntry) end_entry();
  }
  if (!entry.requests.empty()) end_entry();
  return commands;
}

}  // namespace ticketd::replica
