// The part of OneSeriesModel that replaces an import.
#include <utility>
#include <variant>

#include "tests/sim/series/one_series_model.h"

namespace ticketd::sim {

series::Verdict OneSeriesModel::judge_generation(const series::Request& change) const {
  using enum series::Verdict;
  std::uint64_t named = 0;
  std::visit(
      [&](const auto& typed) {
        if constexpr (requires { typed.generation; }) named = typed.generation;
      },
      change);
  if (named != 0) return named == generation ? kDone : kConflict;
  const auto* declare = std::get_if<series::Declare>(&change);
  const bool changes_nothing = series::is_one_of<series::BeginReplacement>(change) ||
                               (declare != nullptr && decided(*declare));
  return is_being_replaced && !changes_nothing ? kPaused : kDone;
}

bool OneSeriesModel::is_replaceable() const {
  for (const auto& [label, period] : periods) {
    for (const series::Document& line : period.lines) {
      if (!line.is_imported && line.state != series::State::kGap) return false;
    }
  }
  const bool has_voids = summary().counts.voids > 0 || !early_voids.empty();
  return !is_import_final && !has_closed() && !(is_old && has_voids);
}

series::Outcome OneSeriesModel::replace(const series::BeginReplacement& request,
                                        std::uint64_t& generations) {
  using enum series::Verdict;
  if (!is_replaceable()) return {kSeriesInUse};
  OneSeriesModel fresh;
  fresh.name = name;
  fresh.paused_s = paused_s;
  fresh.definition = request.definition;
  if (fresh.definition == definition) fresh.earlier = earlier;
  fresh.is_being_replaced = true;
  fresh.is_paused_by_operator_ = true;
  fresh.was_paused_before_replacement_ =
      is_being_replaced ? was_paused_before_replacement_ : is_paused_by_operator_;
  if (request.generation == 0) return {.verdict = kRepeated, .series = {fresh.summary()}};
  fresh.generation = ++generations;
  *this = std::move(fresh);
  return {.series = {summary()}};
}

series::Outcome OneSeriesModel::change(const series::EndReplacement& /*request*/,
                                       const series::LogEntry& /*entry*/) {
  using enum series::Verdict;
  if (!is_being_replaced) return {.verdict = kRepeated, .series = {summary()}};
  if (periods.empty()) return {kConflict};
  is_being_replaced = false;
  is_paused_by_operator_ = was_paused_before_replacement_;
  return {.series = {summary()}};
}

}  // namespace ticketd::sim
