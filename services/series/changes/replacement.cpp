#include "services/series/changes/replacement.h"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

#include "base/text/format.h"
#include "services/series/changes/refusals.h"
#include "services/series/text/words.h"

namespace ticketd::series {
namespace {

constexpr std::size_t kExaminedLinksMax = 100'000;

std::uint64_t generation_of(const Request& change) {
  const auto in_typed = [](const auto& typed) -> std::uint64_t {
    if constexpr (requires { typed.generation; }) return typed.generation;
    return 0;
  };
  return std::visit(in_typed, change);
}

/// Records from before log format 9 do not say where a void came from, or whether the series is
/// newer than a recovery. Only the links show a void without a number.
Status check_older_series(Edits& edits, const StoredSeries& stored) {
  const std::string older = "it was created before log format 9, and ";
  if (stored.was_recovered(edits.totals())) {
    return Error{older + "a recovery or a restore may have lost numbers that it has issued"};
  }
  if (stored.counts.documents() > kExaminedLinksMax) {
    return Error{formatted("{}ticketd cannot rule out later voids among more than {} documents",
                           older, grouped(kExaminedLinksMax))};
  }
  if (edits.state().list(examined_links(stored.id)).size() == stored.counts.issued) return {};
  return Error{older + "its voids may have been made after the import"};
}

/// Fails if the register may have anything that did not come from another system.
Status check_unused(Edits& edits, const OpenSeries& series) {
  const StoredSeries& stored = series.stored;
  if (stored.has_closed) return Error{"it has closed numbers"};
  const LabeledPeriods periods = edits.periods_of(series);
  if (stored.counts.lost > 0 ||
      std::ranges::any_of(periods, [](const auto& each) { return each.second.has_own_numbers(); }))
    return Error{"ticketd has issued numbers in it"};
  // An interrupted replacement has admitted no take, and only another one can end its pause.
  if (periods.size() > kPeriodsReadMax && !stored.is_being_replaced(edits.totals()))
    return Error{formatted("it has more than {} periods", grouped(kPeriodsReadMax))};
  if (!stored.past.move) return check_older_series(edits, stored);
  if (stored.was_recovered(edits.totals())) {
    return Error{"a recovery or a restore has paused it, and may have lost numbers that it issued"};
  }
  if (stored.past.move->has_own_voids) return Error{"it has voids that no import has made"};
  return {};
}

StoredSeries successor_of(const StoredSeries& old, const Definition& definition,
                          const Totals& totals) {
  const bool takes_over = old.is_being_replaced(totals);
  StoredSeries next{.id = totals.next_id, .definition = definition, .is_paused_by_operator = true};
  if (definition == old.definition) next.earlier = old.earlier;
  next.past.move =
      Move{.pauses_before = totals.pauses,
           .is_incomplete = true,
           .stays_paused = takes_over ? old.past.move->stays_paused : old.is_paused_by_operator};
  return next;
}

}  // namespace

Outcome begin_replacement(Edits& edits, OpenSeries& series, const BeginReplacement& request) {
  if (const Status unused = check_unused(edits, series); !unused) {
    return {Verdict::kSeriesInUse, formatted("the import of {} cannot be replaced: {}. Add what is "
                                             "missing with a plain import, or use a new series",
                                             name_of(series), unused.error().message)};
  }
  OpenSeries next(series.name, successor_of(series.stored, request.definition, edits.totals()));
  Outcome outcome{.verdict = Verdict::kRepeated, .series = {next.summary(edits.totals())}};
  if (request.generation != 0) {
    edits.replace_series(series, std::move(next));
    outcome.verdict = Verdict::kDone;
  }
  outcome.details = {{kGenerationDetail, std::to_string(series.stored.generation())}};
  return outcome;
}

Outcome end_replacement(Edits& edits, OpenSeries& series) {
  StoredSeries& stored = series.stored;
  if (!stored.is_being_replaced(edits.totals())) {
    return {.verdict = Verdict::kRepeated, .series = {series.summary(edits.totals())}};
  }
  if (!stored.highest) {
    return {Verdict::kConflict, name_of(series) + " stays paused, because its import is empty"};
  }
  stored.past.move->is_incomplete = false;
  edits.set_operator_pause(series, stored.past.move->stays_paused);
  return {.series = {series.summary(edits.totals())}};
}

std::optional<Outcome> refuse_generation(const OpenSeries& series, const Totals& totals,
                                         const Request& change) {
  const std::uint64_t generation = generation_of(change);
  if (generation == series.stored.generation()) return std::nullopt;
  if (generation != 0) {
    return Outcome{Verdict::kConflict,
                   formatted("another command has replaced {} in the meantime", name_of(series))};
  }
  if (!series.stored.is_being_replaced(totals) || is_one_of<BeginReplacement>(change))
    return std::nullopt;
  const auto* declare = std::get_if<Declare>(&change);
  if (declare != nullptr && series.has_had(*declare)) return std::nullopt;
  Outcome refusal = paused(series.summary(totals));
  refusal.message =
      formatted("{} is paused while its import is replaced. If that was interrupted, repeat {}",
                name_of(series), command_for("import", series.name, " FILE", " --replace"));
  return refusal;
}

services::Range examined_links(std::uint64_t id) {
  return {std::string(Key(kLinkTag, id)), "", kExaminedLinksMax + 1};
}

}  // namespace ticketd::series
