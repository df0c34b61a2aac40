#include "tests/sim/series/series_model.h"

#include <type_traits>
#include <utility>
#include <variant>

#include "services/series/numbering/numbering.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

std::vector<series::Outcome> SeriesModel::apply(const series::LogEntry& entry,
                                                const std::vector<series::Outcome>& actual) {
  std::vector<series::Outcome> outcomes;
  outcomes.reserve(entry.requests.size());
  for (const series::Request& request : entry.requests) {
    outcomes.push_back(change(request, entry, actual.at(outcomes.size())));
  }
  return outcomes;
}

series::Outcome SeriesModel::change(const series::Request& request, const series::LogEntry& entry,
                                    const series::Outcome& actual) {
  using enum series::Verdict;
  if (auto outcome = read(request)) return *std::move(outcome);
  const auto* declare = std::get_if<series::Declare>(&request);
  if (declare != nullptr && !series_.contains(declare->series)) return create(*declare, entry);
  if (const auto* deletion = std::get_if<series::Delete>(&request)) return remove(deletion->series);
  if (std::holds_alternative<series::BeginRecoveryPause>(request)) return pause_all(entry);
  if (std::holds_alternative<series::EndAllRecoveryPauses>(request)) return resume_all();
  if (const auto* begin = std::get_if<series::BeginReplacement>(&request)) {
    if (!series_.contains(begin->series)) return {kNoSeries};
    return series_.at(begin->series).replace(*begin, generations_);
  }
  const auto change_one = [&]<class Typed>(const Typed& typed) -> series::Outcome {
    if constexpr (requires(OneSeriesModel one) { one.change(typed, entry); }) {
      if (!series_.contains(typed.series)) return {kNoSeries};
      OneSeriesModel& one = series_.at(typed.series);
      if constexpr (std::is_same_v<Typed, series::Reformat>) {
        if (actual.verdict == kUnfitFormat && one.may_refuse(typed)) return {kUnfitFormat};
        const bool has_dropped =
            !actual.series.empty() && actual.series.front().earlier == one.earlier;
        if (has_dropped && one.may_drop_format(typed)) return one.change(typed, entry, true);
      }
      constexpr bool kMayLackPeriod =
          std::is_same_v<Typed, series::Take> || std::is_same_v<Typed, series::Close>;
      if constexpr (!kMayLackPeriod && requires { typed.period; }) {
        if (!one.fits_period(typed.period)) return {kInvalidPeriod};
      }
      return one.change(typed, entry);
    }
    fail("the model of series has no rule for a request of kind ", request.index());
  };
  return std::visit(change_one, request);
}

std::optional<series::Outcome> SeriesModel::read(const series::Request& request) const {
  if (const auto* page = std::get_if<series::List>(&request)) return list(*page);
  if (const auto named = series_.find(series_of(request));
      named != series_.end() && is_change(request)) {
    const series::Verdict verdict = named->second.judge_generation(request);
    if (verdict != series::Verdict::kDone) return series::Outcome{verdict};
  }
  const auto read_one = [this](const auto& typed) -> std::optional<series::Outcome> {
    if constexpr (requires(OneSeriesModel one) { one.read(typed); }) {
      if (!series_.contains(typed.series)) return series::Outcome{series::Verdict::kNoSeries};
      return series_.at(typed.series).read(typed);
    } else if constexpr (requires(OneSeriesModel one) { one.decided(typed); }) {
      if (series_.contains(typed.series)) return series_.at(typed.series).decided(typed);
    }
    return std::nullopt;
  };
  return std::visit(read_one, request);
}

std::uint64_t SeriesModel::paused_series() const {
  std::uint64_t count = 0;
  for (const auto& [name, one] : series_) count += one.issues_numbers() ? 0U : 1U;
  return count;
}

std::uint64_t SeriesModel::nearly_full_series() const {
  std::uint64_t count = 0;
  for (const auto& [name, one] : series_) count += one.is_nearly_full() ? 1U : 0U;
  return count;
}

series::Outcome SeriesModel::create(const series::Declare& request, const series::LogEntry& entry) {
  OneSeriesModel one;
  one.name = request.series;
  one.is_paused = are_new_series_paused_;
  one.paused_s = paused_s_;
  one.is_old = entry.version < 4;
  one.is_import_final = one.is_old ? was_recovered_ : one.is_paused;
  series::Outcome outcome = one.create(request);
  if (outcome.is_refused()) return outcome;
  one.generation = ++generations_;
  series_.emplace(request.series, std::move(one));
  return outcome;
}

series::Outcome SeriesModel::remove(const std::string& name) {
  if (!series_.contains(name)) return {series::Verdict::kNoSeries};
  const OneSeriesModel& one = series_.at(name);
  if (one.has_issued() || one.has_closed()) return {series::Verdict::kSeriesInUse};
  if (!one.awaited.empty()) return {series::Verdict::kListRequired};
  series_.erase(name);
  return {};
}

series::Outcome SeriesModel::pause_all(const series::LogEntry& entry) {
  if (entry.version >= 2) paused_s_ = entry.wall_clock_s;
  are_new_series_paused_ = was_recovered_ = true;
  for (auto& [name, one] : series_) {
    one.is_paused = one.is_import_final = true;
    one.paused_s = paused_s_;
    one.is_being_replaced = false;
  }
  return {};
}

series::Outcome SeriesModel::resume_all() {
  using enum series::Verdict;
  for (const auto& [name, one] : series_) {
    if (one.waiting_closing || !one.awaited.empty()) return {kListRequired};
  }
  for (auto& [name, one] : series_) one.is_paused = false;
  return {std::exchange(are_new_series_paused_, false) ? kDone : kRepeated};
}

series::Outcome SeriesModel::list(const series::List& request) const {
  series::Outcome outcome;
  for (const auto& [name, one] : series_) {
    if (!name.starts_with(request.prefix) || name <= request.after) continue;
    add_to_page(one.summary(), request.limit, outcome.series, outcome.more);
  }
  return outcome;
}

series::Outcome comparable(series::Outcome outcome) {
  outcome.message.clear();
  std::erase_if(outcome.details, [](const series::Detail& each) { return each.name != "index"; });
  outcome.now_s = 0;
  if (outcome.runs.empty()) return outcome;
  for (const std::string& text : texts_of(outcome)) outcome.documents.push_back({.text = text});
  for (const series::NumberRun& run : std::exchange(outcome.runs, {})) {
    for (std::uint64_t i = 0; i < run.count; ++i) {
      outcome.runs.push_back({.period = run.period, .first = run.first + i, .is_new = run.is_new});
    }
  }
  return outcome;
}

}  // namespace ticketd::sim
