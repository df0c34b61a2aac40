#include "services/series/changes/changes.h"

#include <optional>
#include <span>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>

#include "base/check.h"
#include "base/text/format.h"
#include "services/series/changes/edits.h"
#include "services/series/changes/insertion.h"
#include "services/series/changes/migration.h"
#include "services/series/changes/refusals.h"
#include "services/series/changes/replacement.h"
#include "services/series/changes/taking.h"
#include "services/series/text/words.h"

namespace ticketd::series {

namespace {

/// No time zone is further ahead of UTC.
constexpr std::uint64_t kZoneAheadMaxS = 14UL * 3'600;

/// Applies the requests of one entry.
class Execution {
 public:
  Execution(services::StateStore& state, const LogEntry& entry)
      : edits_(state, entry), state_(state), entry_(entry), totals_(edits_.totals()) {}

  Effects run() {
    Effects effects;
    effects.decisions.reserve(entry_.requests.size());
    for (const Request& request : entry_.requests) {
      effects.decisions.push_back(
          std::visit([&](const auto& typed) { return dispatch(typed, request); }, request));
    }
    effects.series = edits_.finish();
    effects.totals = totals_;
    effects.taken = edits_.taken();
    return effects;
  }

 private:
  template <class Typed>
  Decision dispatch(const Typed& request, const Request& untyped) {
    if constexpr (requires { this->apply(request); }) {
      return apply(request);
    } else if constexpr (requires(OpenSeries & series) { this->apply(series, request); }) {
      std::optional<OpenSeries>& series = edits_.series_named(request.series);
      if (!series) return no_series(request.series);
      if (auto refusal = refuse_generation(*series, totals_, untyped)) return *std::move(refusal);
      if constexpr (std::is_same_v<Typed, Take>) {
        if (auto refusal = series->refuse_period_of_take(request.period))
          return *std::move(refusal);
      } else if constexpr (!std::is_same_v<Typed, Close> && requires { request.period; }) {
        if (auto refusal = series->refuse_period(request.period)) return *std::move(refusal);
      }
      return apply(*series, request);
    } else {
      UNREACHABLE("a read in the log");
    }
  }

  Outcome with_summary(Verdict verdict, const OpenSeries& series) const {
    return {.verdict = verdict, .series = {series.summary(totals_)}};
  }
  Outcome paused(const OpenSeries& series) const { return series::paused(series.summary(totals_)); }
  Outcome list_required(const OpenSeries& series) const {
    return {Verdict::kListRequired, pause_text(series.summary(totals_))};
  }

  // --- Definitions -------------------------------------------------------------------------------

  Outcome apply(const Declare& declare) {
    std::optional<OpenSeries>& series = edits_.series_named(declare.series);
    if (series && series->has_had(declare)) return with_summary(Verdict::kRepeated, *series);
    if (series) {
      if (auto refusal = refuse_generation(*series, totals_, declare)) return *std::move(refusal);
    }
    if (auto refusal = refuse_declaration(series, declare)) return *std::move(refusal);
    if (!series) {
      series.emplace(declare.series, StoredSeries{.id = totals_.next_id++});
      ++totals_.series;
      if (series->stored.is_paused(totals_)) ++totals_.paused_series;
      const std::uint64_t ended_pauses = totals_.pauses - (totals_.is_paused ? 1 : 0);
      if (entry_.version > 3) series->stored.past.move = Move{.pauses_before = ended_pauses};
    }
    return define(*series, applied_to(series->stored.definition, declare));
  }

  Outcome apply(OpenSeries& series, const Reformat& request) {
    StoredSeries& stored = series.stored;
    Definition wanted = stored.definition;
    wanted.format = request.format;
    wanted.max = request.max.value_or(wanted.max);
    if (wanted == stored.definition && request.restart.value_or(wanted.restart) == wanted.restart) {
      return with_summary(Verdict::kRepeated, series);
    }
    if (auto refusal = refuse_reformat(series, wanted, request.restart)) {
      return *std::move(refusal);
    }
    if (auto collision = refuse_collision(edits_, series, series.numbering, wanted)) {
      if (!stored.past.is_format_unused) return *std::move(collision);
      // The new format takes the place of the current one, which has printed nothing.
      const Numbering used(stored.earlier.back(),
                           std::span(stored.earlier).first(stored.earlier.size() - 1));
      if (auto refusal = refuse_collision(edits_, series, used, wanted)) return *std::move(refusal);
    } else {
      stored.earlier.push_back(stored.definition);
    }
    stored.past.is_format_unused = entry_.version > 2;
    return define(series, wanted);
  }

  Outcome define(OpenSeries& series, const Definition& definition) {
    StoredSeries& stored = series.stored;
    if (stored.highest) {
      ENSURE_EQ(definition.start, stored.definition.start);
      ENSURE_EQ(definition.restart, stored.definition.restart);
      ENSURE_GE(definition.max, *stored.highest);
    }
    // Only a series without numbers gets another restart, so its first take need not list periods.
    if (entry_.version > 2 && definition.restart != stored.definition.restart) {
      stored.past = {.newest_continued = std::string(kNoneContinued),
                     .move = stored.past.move,
                     .awaited = stored.past.awaited};
      if (entry_.version > 3) stored.past.shut_before = kNoneContinued;
    }
    stored.definition = definition;
    series.numbering = Numbering(definition, stored.earlier);
    edits_.end_warnings(series, [&definition](const Place& full) {
      return !is_nearly_full(definition, full.number);
    });
    if (stored.highest && series.numbering.is_period(stored.last_period) &&
        !edits_.is_closed(series, stored.last_period)) {
      edits_.watch_range(series, {stored.last_period, stored.last});
    }
    return with_summary(Verdict::kDone, series);
  }

  /// The periods and links of the series stay, but nothing refers to their id anymore.
  Outcome apply(OpenSeries& series, const Delete& request) {
    if (!series.stored.counts.is_empty()) {
      return {Verdict::kSeriesInUse,
              name_of(series) + " has issued numbers, so it cannot be deleted"};
    }
    if (series.stored.has_closed) {
      return {Verdict::kSeriesInUse,
              name_of(series) + " has closed numbers, so it cannot be deleted"};
    }
    if (!series.stored.past.awaited.empty()) return list_required(series);
    --totals_.series;
    if (!series.stored.issues_numbers(totals_)) --totals_.paused_series;
    if (series.stored.is_paused_by_operator) --totals_.series_paused_by_operator;
    forget_nearly_full(series, "");
    edits_.remove_series(request.series);
    return {};
  }

  Outcome apply(OpenSeries& series, const BeginReplacement& request) {
    return begin_replacement(edits_, series, request);
  }

  Outcome apply(OpenSeries& series, const EndReplacement& /*request*/) {
    return end_replacement(edits_, series);
  }

  // --- Takes and voids ---------------------------------------------------------------------------

  Decision apply(OpenSeries& series, const Take& take) { return apply_take(edits_, series, take); }

  Outcome apply(OpenSeries& series, const TakeMany& request) {
    return apply_takes(edits_, series, request);
  }

  Outcome apply(OpenSeries& series, const Void& request) {
    if (auto decided = series.repeat(state_, request)) return *std::move(decided);
    if (const std::optional<Document> known = series.find(state_, request.reference)) {
      return make_void(series, {known->period, *known->number}, request.reason, request.user,
                       request.generation);
    }
    const std::optional<Place> place = series.number_like(request.reference);
    if (entry_.version > 1 && place) {
      const std::optional<StoredPeriod>& period = edits_.period_of(series, place->period);
      if (period && place->number <= period->last) {
        return number_is_no_reference(series, request.reference, place->period);
      }
    }
    // The reference may have a number that `resume` has yet to bring back.
    if (series.stored.is_paused(totals_)) return paused(series);
    edits_.insert_link(link_key(series.stored.id, request.reference),
                       {.reason = request.reason, .voided = edits_.stamp(request.user)});
    note_void(series, request.generation);
    return with_document(Verdict::kDone, series.find(state_, request.reference).value());
  }

  Outcome apply(OpenSeries& series, const VoidNumber& request) {
    const std::optional<PrintedNumber> printed = series.numbering.read(request.text);
    std::optional<Document> known =
        printed ? series.find_number(state_, edits_.period_of(series, printed->place.period),
                                     printed->place, request.text)
                : std::nullopt;
    if (!known) {
      if (series.stored.is_paused(totals_)) return paused(series);
      return {Verdict::kNoNumber, no_number_text(request.text, series.summary(totals_))};
    }
    if (known->state == State::kVoid) return with_document(Verdict::kRepeated, *std::move(known));
    if (known->reference.empty()) {
      return {Verdict::kNoDocument,
              known->text + " has no document in the register, so it cannot be voided"};
    }
    return make_void(series, printed->place, request.reason, request.user);
  }

  /// Requires that the number is issued.
  Outcome make_void(OpenSeries& series, const Place& place, const std::string& reason,
                    const std::string& user, std::uint64_t generation = 0) {
    if (edits_.is_closed(series, place.period)) return closed(series, place.period);
    const auto issued =
        find_record<Line>(state_, line_key(series.stored.id, place.period, place.number));
    Line line = issued.value();
    if (auto refusal = refuse_closed_date(series, line.date())) return *std::move(refusal);
    // The recovery may have lost a closing, and a void would keep the period from being restored.
    if (entry_.version > 2 && series.stored.is_paused(totals_)) return paused(series);
    line.state = State::kVoid;
    line.reason = reason;
    line.voided = edits_.stamp(user);
    edits_.put_line(series, place, line, issued);
    note_void(series, generation);
    return with_document(Verdict::kDone, series.document(place.period, place.number, line));
  }

  static void note_void(OpenSeries& series, std::uint64_t generation) {
    std::optional<Move>& move = series.stored.past.move;
    if (move && generation == 0) move->has_own_voids = true;
  }

  // --- Periods -----------------------------------------------------------------------------------

  Outcome apply(OpenSeries& series, const Continue& request) {
    return apply_continuation(edits_, series, request, std::nullopt);
  }

  Outcome apply(OpenSeries& series, const Correct& request) {
    return apply_continuation(edits_, series,
                              {request.series, request.period, request.last, request.user},
                              request.instead_of);
  }

  Outcome apply(OpenSeries& series, const LegacyInsert& add) {
    return apply_insertion(edits_, series, add);
  }

  Outcome apply(OpenSeries& series, const Insert& insert) {
    return apply_insertion(edits_, series, insert);
  }

  Outcome apply(OpenSeries& series, const Close& close) {
    std::optional<StoredPeriod>& period = edits_.period_of(series, close.period);
    const bool is_repeated = edits_.is_closed(series, close.period);
    // The register may still lack numbers and voids, which a closed period could never get.
    if (!is_repeated && !close.is_restored && series.stored.is_paused(totals_))
      return paused(series);
    if (auto refusal = refuse_closing(series, period, close)) return *std::move(refusal);
    if (!is_repeated) {
      (close.period.empty() ? series.stored.closed : period->closed) = edits_.stamp(close.user);
      series.stored.has_closed = true;
      forget_nearly_full(series, close.period);
    }
    Outcome outcome = with_summary(is_repeated ? Verdict::kRepeated : Verdict::kDone, series);
    if (close.last) outcome.periods.push_back(series.period(close.period, *period));
    return outcome;
  }

  Outcome apply(OpenSeries& series, const CloseUntil& close) {
    StoredSeries& stored = series.stored;
    if (close.date <= stored.closed_until()) return with_summary(Verdict::kRepeated, series);
    if (stored.closed) return closed(series, "");
    if (!close.may_wait && stored.is_paused(totals_)) return paused(series);
    if (close.date > Date::at(entry_.wall_clock_s + kZoneAheadMaxS)) {
      return {Verdict::kDateInFuture,
              formatted("the day {} has not begun, so it cannot be closed: the leader's date is {}",
                        close.date.text(), Date::at(entry_.wall_clock_s).text())};
    }
    stored.has_closed = true;
    const Closing closing{close.date, edits_.stamp(close.user)};
    // The pause blocks takes and voids, and `resume` must still add the lost documents.
    if (stored.is_paused(totals_)) {
      if (!stored.past.waiting_closing) ++totals_.unsettled;
      stored.past.waiting_closing = closing;
    } else {
      seal(series, closing);
    }
    return with_summary(Verdict::kDone, series);
  }

  void seal(OpenSeries& series, const Closing& closing) {
    series.stored.past.closed_until = closing.until;
    if (!series.numbering.restarts() || series.stored.closed) return;
    for (const auto& [label, period] : edits_.periods_of(series)) {
      if (period.closed || !series.numbering.ends_by(label, closing.until)) continue;
      StoredPeriod sealed = period;
      sealed.closed = closing.stamp;
      edits_.replace_period(series, label, period, sealed);
      forget_nearly_full(series, label);
    }
  }

  /// An empty label stands for all periods.
  void forget_nearly_full(OpenSeries& series, const std::string& label) {
    edits_.end_warnings(
        series, [&label](const Place& full) { return label.empty() || full.period == label; });
  }

  // --- Pauses ------------------------------------------------------------------------------------

  Outcome apply(OpenSeries& series, const SetOperatorPause& request) {
    if (series.stored.is_paused(totals_) && !request.is_paused) return list_required(series);
    std::optional<Move>& move = series.stored.past.move;
    if (move && !request.is_paused) move->is_incomplete = false;
    const bool is_new = edits_.set_operator_pause(series, request.is_paused);
    return with_summary(is_new ? Verdict::kDone : Verdict::kRepeated, series);
  }

  Outcome apply(OpenSeries& series, const AwaitNumbers& request) {
    if (!series.stored.is_paused(totals_))
      return {Verdict::kConflict, name_of(series) + " is not paused"};
    std::vector<LastNumber>& awaited = series.stored.past.awaited;
    if (awaited.empty() && !request.awaited.empty()) ++totals_.unsettled;
    for (const LastNumber& last : request.awaited) add_awaited(awaited, last);
    return {};
  }

  Outcome apply(OpenSeries& series, const EndRecoveryPause& resume) {
    if (!series.stored.is_paused(totals_)) return {Verdict::kRepeated};
    if (resume.awaited != series.stored.past.awaited) return list_required(series);
    if (!std::exchange(series.stored.past.awaited, {}).empty()) --totals_.unsettled;
    series.stored.resumed = totals_.pauses;
    if (series.stored.issues_numbers(totals_)) --totals_.paused_series;
    if (const auto closing = std::exchange(series.stored.past.waiting_closing, std::nullopt)) {
      --totals_.unsettled;
      seal(series, *closing);
    }
    return {};
  }

  Outcome apply(const EndAllRecoveryPauses& /*resume*/) {
    // One entry cannot seal the periods of any number of series.
    if (totals_.unsettled > 0) {
      return {Verdict::kListRequired,
              "a series was closed during the pause, or awaits the numbers of another cluster. "
              "Repeat this command"};
    }
    totals_.paused_series = totals_.series_paused_by_operator;
    return {std::exchange(totals_.is_paused, false) ? Verdict::kDone : Verdict::kRepeated};
  }

  Outcome apply(const BeginRecoveryPause& /*pause*/) {
    ++totals_.pauses;
    if (entry_.version > 1) totals_.paused_s = entry_.wall_clock_s;
    totals_.is_paused = true;
    totals_.paused_series = totals_.series;
    return {};
  }

  Edits edits_;
  const services::StateStore& state_;
  const LogEntry& entry_;
  Totals& totals_;
};

}  // namespace

Effects apply_entry(services::StateStore& state, const LogEntry& entry) {
  return Execution(state, entry).run();
}

Outcome outcome_of(const LogEntry& entry, const Effects& effects, std::size_t index) {
  const Decision& decision = effects.decisions.at(index);
  if (const auto* complete = std::get_if<Outcome>(&decision)) return *complete;
  const auto [number, format] = std::get<NewNumber>(decision);
  const auto& take = std::get<Take>(entry.requests[index]);
  // A series that has issued a number keeps its periods and all its formats.
  const OpenSeries& series = effects.series.at(take.series).value();
  Outcome outcome;
  Document& document = outcome.documents.emplace_back();
  document.reference = take.reference;
  document.period = series.period_of(take);
  document.number = number;
  document.text = series.numbering.text(document.period, number, {take.date, format});
  document.recorded = {entry.wall_clock_s, take.user};
  document.date = take.date;
  document.fingerprint = take.fingerprint;
  return outcome;
}

}  // namespace ticketd::series
