// The model tries a batch as single takes, on a copy of the series.
#include <algorithm>
#include <tuple>
#include <utility>
#include <variant>

#include "base/check.h"
#include "services/series/checks.h"
#include "tests/sim/series/one_series_model.h"

namespace ticketd::sim {

namespace {

/// Adds the outcome of the next take in the form of comparable(). Returns false for a refusal,
/// which replaces the outcome of the batch.
bool add_outcome(series::Outcome single, series::Outcome& all) {
  if (single.is_refused()) {
    single.details = {{"index", std::to_string(all.runs.size())}};
    all = std::move(single);
    return false;
  }
  const series::Document& line = single.documents.at(0);
  const bool is_new = single.verdict == series::Verdict::kDone;
  all.runs.push_back({.period = line.period, .first = line.number.value(), .is_new = is_new});
  all.documents.push_back({.text = line.text});
  if (is_new) all.verdict = series::Verdict::kDone;
  return true;
}

}  // namespace

std::optional<series::Outcome> OneSeriesModel::decided(const series::TakeMany& batch) const {
  series::Outcome all{.verdict = series::Verdict::kRepeated, .series = {summary()}};
  for (const series::Take& take : takes_of(batch)) {
    if (document_of(take.reference) == nullptr) return std::nullopt;
    if (!add_outcome(decided(take).value(), all)) break;
  }
  return all;
}

series::Outcome OneSeriesModel::change(const series::TakeMany& batch,
                                       const series::LogEntry& entry) {
  const std::vector<series::Take> takes = takes_of(batch);
  OneSeriesModel copy = *this;
  series::Outcome all{series::Verdict::kRepeated};
  for (const series::Take& take : takes) {
    std::optional<series::Outcome> single = copy.decided(take);
    const series::Take& first = *std::ranges::find(takes, take.reference, &series::Take::reference);
    const bool contradicts = std::tie(take.date, take.fingerprint, take.period) !=
                             std::tie(first.date, first.fingerprint, first.period);
    if (contradicts && document_of(take.reference) == nullptr) {
      single = series::Outcome{series::Verdict::kInvalidRequest};
    }
    if (!add_outcome(single ? *single : copy.change(take, entry), all)) return all;
  }
  *this = std::move(copy);
  all.series = {summary()};
  return all;
}

series::TakeMany batch_of(const std::vector<series::Take>& takes) {
  series::TakeMany batch{takes.at(0).series, {}, takes[0].user, takes[0].highest};
  for (const series::Take& take : takes) {
    const Result<bool> fits =
        series::add_take(batch.takes, take.reference, take.date, take.fingerprint, take.period);
    ENSURE(fits.value());
  }
  return batch;
}

std::vector<series::Take> takes_of(const series::Request& request) {
  if (const auto* take = std::get_if<series::Take>(&request)) return {*take};
  std::vector<series::Take> takes;
  if (const auto* batch = std::get_if<series::TakeMany>(&request)) {
    for (const auto& take : batch->takes.read()) takes.push_back(series::single_take(*batch, take));
  }
  return takes;
}

}  // namespace ticketd::sim
