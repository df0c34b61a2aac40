#include "services/series/changes.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "base/check.h"
#include "services/series/reads.h"
#include "services/series/refusals.h"
#include "services/series/words.h"

namespace ticketd::series {

namespace {

constexpr std::uint64_t kSampleAgeS = 86'400;
/// What LMDB adds to a record, and how full its pages are. Lines are appended, but links arrive in
/// random order.
constexpr std::uint64_t kRecordOverheadBytes = 11;
constexpr std::uint64_t kLinkPagePercent = 69;

/// Applies one batch. Links and lines are written at once. Many requests share the totals, a series
/// and a period, so these are decoded once, and written at the end.
class Execution {
 public:
  Execution(services::StateStore& state, const Batch& batch)
      : state_(state), batch_(batch), totals_(totals_of(state)) {}

  Effects run() {
    const std::uint64_t bytes_before = totals_.bytes;
    Effects effects;
    effects.decisions.reserve(batch_.requests.size());
    for (const Request& request : batch_.requests) {
      effects.decisions.push_back(
          std::visit([this](const auto& typed) { return dispatch(typed); }, request));
    }
    if (totals_.bytes != bytes_before) take_sample(bytes_before);
    for (const auto& [name, series] : series_) {
      write(series_key(name), series ? std::optional(encode(series->stored)) : std::nullopt);
      // The format of a series that has issued a number never changes.
      if (series) effects.formats.emplace(name, series->format);
    }
    for (const auto& [key, period] : periods_) {
      write(key, period ? std::optional(encode(*period)) : std::nullopt);
    }
    write(kTotalsKey, encode(totals_));
    effects.totals = totals_;
    effects.taken = taken_;
    return effects;
  }

 private:
  // --- Records -----------------------------------------------------------------------------------

  std::optional<OpenSeries>& series_named(const std::string& name) {
    const auto [at, is_new] = series_.try_emplace(name);
    if (!is_new) return at->second;
    auto stored = find_record<StoredSeries>(state_, series_key(name));
    if (stored) at->second.emplace(name, *std::move(stored));
    return at->second;
  }

  std::optional<StoredPeriod>& period_of(const OpenSeries& series, std::string_view label) {
    const std::uint64_t id = series.stored.id;
    if (recent_.period == nullptr || recent_.id != id || recent_.label != label) {
      const auto [at, is_new] = periods_.try_emplace(period_key(id, label));
      if (is_new) at->second = find_record<StoredPeriod>(state_, at->first);
      recent_ = {id, std::string(label), &at->second};
    }
    return *recent_.period;
  }

  std::uint64_t next_number(const OpenSeries& series, std::string_view label) {
    const std::optional<StoredPeriod>& period = period_of(series, label);
    return period ? period->last + 1 : series.stored.definition.start;
  }

  void write(std::string_view key, std::optional<std::string> value) {
    const std::optional<std::string> before = state_.find(key);
    if (before != value) state_.change(key, before, std::move(value));
  }

  /// Writes a record that is known not to exist.
  void insert(std::string_view key, std::string value, std::uint64_t page_percent = 100) {
    totals_.bytes += (key.size() + value.size() + kRecordOverheadBytes) * 100 / page_percent;
    state_.change(key, std::nullopt, std::move(value));
  }

  void insert_link(std::string_view key, const Link& link) {
    insert(key, encode(link), kLinkPagePercent);
  }

  /// Calls `change` with the counts of the period, of the series and of all series.
  template <class Change>
  void count(OpenSeries& series, std::string_view period, Change change) {
    change(period_of(series, period)->counts);
    change(series.stored.counts);
    change(totals_.counts);
  }

  /// `is_current` is false for numbers that were issued earlier, perhaps in a past period.
  StoredPeriod& set_last(OpenSeries& series, const std::string& label, std::uint64_t last,
                         bool is_current) {
    std::optional<StoredPeriod>& period = period_of(series, label);
    if (!period) period.emplace();
    period->last = last;
    StoredSeries& stored = series.stored;
    if (is_current || !stored.highest || label >= stored.last_period) {
      stored.last_period = label;
      stored.last = last;
    }
    stored.highest = std::max(stored.highest.value_or(0), last);
    return *period;
  }

  /// Adds the next number of the period to the register. `link` is the key for its reference.
  void append(OpenSeries& series, const std::string& period, std::uint64_t number, const Key& link,
              const Line& line) {
    ENSURE_EQ(number, next_number(series, period));
    set_last(series, period, number, !line.is_recovered);
    insert(line_key(series.stored.id, period, number), encode(line));
    const bool is_lost = line.state == State::kLost;
    if (!is_lost) insert_link(link, {number, period});
    count(series, period, [is_lost](Counts& counts) { ++(is_lost ? counts.lost : counts.issued); });
  }

  void take_sample(std::uint64_t bytes) {
    const Sample now{batch_.wall_clock_s, bytes};
    if (bytes == 0 || now.time_s < totals_.older.time_s) totals_.older = totals_.newer = now;
    if (now.time_s >= totals_.newer.time_s + kSampleAgeS) {
      totals_.older = std::exchange(totals_.newer, now);
    }
  }

  // --- Requests ----------------------------------------------------------------------------------

  template <class Typed>
  Decision dispatch(const Typed& request) {
    if constexpr (requires { this->apply(request); }) {
      return apply(request);
    } else if constexpr (requires(OpenSeries & series) { this->apply(series, request); }) {
      std::optional<OpenSeries>& series = series_named(request.series);
      if (!series) return no_series(request.series);
      if constexpr (requires { request.period; }) {
        if (auto refusal = series->refuse_period(request.period)) return *std::move(refusal);
      }
      return apply(*series, request);
    } else {
      UNREACHABLE("a read in the log");
    }
  }

  Stamp stamp(const std::string& user) const { return {batch_.wall_clock_s, user}; }
  Outcome with_summary(Verdict verdict, const OpenSeries& series) const {
    return {.verdict = verdict, .series = {series.summary(totals_)}};
  }

  Outcome apply(const Declare& declare) {
    std::optional<OpenSeries>& series = series_named(declare.series);
    const Definition wanted =
        series ? declare.applied_to(series->stored.definition) : declare.definition;
    if (series && series->stored.definition == wanted) {
      return with_summary(Verdict::kRepeated, *series);
    }
    if (auto refusal = refuse_declaration(series, declare)) return *std::move(refusal);
    StoredSeries stored = series ? series->stored : StoredSeries{.id = totals_.next_id++};
    stored.definition = wanted;
    if (!series) {
      ++totals_.series;
      if (stored.is_paused(totals_)) ++totals_.paused_series;
    }
    return with_summary(Verdict::kDone, series.emplace(declare.series, std::move(stored)));
  }

  /// The periods and links of the series stay, but nothing refers to their id anymore.
  Outcome apply(OpenSeries& series, const Delete& request) {
    if (!series.stored.counts.is_empty()) {
      return conflict(name_of(series) + " has issued numbers, so it cannot be deleted");
    }
    --totals_.series;
    if (series.stored.is_paused(totals_)) --totals_.paused_series;
    series_named(request.series).reset();
    return {};
  }

  Decision apply(OpenSeries& series, const Take& take) {
    const Key link = link_key(series.stored.id, take.reference);
    if (state_.find(link)) return series.repeat(state_, take).value();
    if (series.stored.is_paused(totals_)) {
      return Outcome{Verdict::kPaused, pause_text(series.summary(totals_))};
    }
    const std::uint64_t number = next_number(series, take.period);
    if (number > series.stored.definition.max) return reached_max(series, take.period);
    append(series, take.period, number, link,
           {.packed_reference = std::string(link.rest()), .recorded = stamp(take.user)});
    ++taken_;
    return number;
  }

  Outcome apply(OpenSeries& series, const Void& request) {
    std::optional<Document> known = series.find(state_, request.reference);
    if (known && known->state == State::kVoid) {
      return with_document(Verdict::kRepeated, *std::move(known));
    }
    if (known) {
      const Key key = line_key(series.stored.id, known->period, *known->number);
      Line line = find_record<Line>(state_, key).value();
      line.state = State::kVoid;
      line.reason = request.reason;
      line.voided = stamp(request.user);
      write(key, encode(line));
      count(series, known->period, [](Counts& counts) {
        --counts.issued;
        ++counts.voids;
      });
    } else {
      const std::optional<Place> place = series.number_like(request.reference);
      if (batch_.version > 1 && place) {
        const std::optional<StoredPeriod>& period = period_of(series, place->period);
        if (period && place->number <= period->last) return number_is_no_reference(series, *place);
      }
      // The reference may have a number that Add has yet to bring back.
      if (series.stored.is_paused(totals_))
        return {Verdict::kPaused, pause_text(series.summary(totals_))};
      insert_link(link_key(series.stored.id, request.reference),
                  {.reason = request.reason, .voided = stamp(request.user)});
    }
    return with_document(Verdict::kDone, series.find(state_, request.reference).value());
  }

  Outcome apply(OpenSeries& series, const Continue& request) {
    return continue_after(series, request, std::nullopt);
  }

  Outcome apply(OpenSeries& series, const Correct& request) {
    return continue_after(series, {request.series, request.period, request.last, request.user},
                          request.instead_of);
  }

  Outcome continue_after(OpenSeries& series, const Continue& request,
                         std::optional<std::uint64_t> instead_of) {
    std::optional<StoredPeriod>& period = period_of(series, request.period);
    StoredSeries& stored = series.stored;
    const bool is_at_start = request.last + 1 == stored.definition.start;
    const bool is_known = period && period->before ? period->before == request.last : is_at_start;
    if (!is_known) {
      auto refusal = refuse_continuation(series, period, request, instead_of);
      if (refusal) return *std::move(refusal);
      if (!series.format.has_period()) stored.highest.reset();
      if (is_at_start) {  // the period has no number anymore
        period.reset();
        if (stored.last_period == request.period) stored.last_period.clear();
      } else {
        StoredPeriod& continued = set_last(series, request.period, request.last, false);
        continued.before = request.last;
        continued.continued = stamp(request.user);
      }
    }
    Outcome outcome = with_summary(is_known ? Verdict::kRepeated : Verdict::kDone, series);
    Summary& summary = outcome.series.front();
    summary.last_period = request.period;
    summary.last_text = period ? series.format.text(request.period, period->last) : "";
    return outcome;
  }

  Outcome apply(OpenSeries& series, const Add& add) {
    if (std::string why = contradiction(series, add); !why.empty()) return conflict(std::move(why));
    for (const Used& used : add.numbers) {
      const Line line{.state = used.reference.empty() ? State::kLost : State::kIssued,
                      .packed_reference = packed(used.reference),
                      .recorded = stamp(add.user),
                      .is_recovered = true};
      const Key key = line_key(series.stored.id, add.period, used.number);
      const std::optional<Line> known = find_record<Line>(state_, key);
      const Key link = link_key(series.stored.id, used.reference);
      if (!known) {
        append(series, add.period, used.number, link, line);
      } else if (known->state == State::kLost && line.state != State::kLost) {
        write(key, encode(line));
        insert_link(link, {used.number, add.period});
        count(series, add.period, [](Counts& counts) {
          --counts.lost;
          ++counts.issued;
        });
      }
    }
    return {};
  }

  /// Returns why the numbers cannot be added, or an empty string.
  std::string contradiction(const OpenSeries& series, const Add& add) {
    std::uint64_t next = next_number(series, add.period);
    for (const Used& used : add.numbers) {
      const std::string text = series.format.text(add.period, used.number);
      const auto line =
          find_record<Line>(state_, line_key(series.stored.id, add.period, used.number));
      if (!line && (used.number != next++ || used.number > series.stored.definition.max)) {
        return text + " is not the next number of " + name_of(series, add.period);
      }
      if (used.reference.empty()) continue;
      if (line && line->state != State::kLost) {
        if (line->packed_reference == packed(used.reference)) continue;
        return text + " belongs to " + in_single_quotes(unpacked(line->packed_reference)) +
               ", not to " + in_single_quotes(used.reference);
      }
      if (const auto known = series.find(state_, used.reference)) {
        return in_single_quotes(used.reference) + " cannot have " + text + ", because it " +
               (known->number ? "has " + known->text : "is void");
      }
    }
    return {};
  }

  Outcome apply(OpenSeries& series, const Resume& /*resume*/) {
    if (!series.stored.is_paused(totals_)) return {Verdict::kRepeated};
    series.stored.resumed = totals_.pauses;
    --totals_.paused_series;
    return {};
  }

  Outcome apply(const ResumeAll& /*resume*/) {
    totals_.paused_series = 0;
    return {std::exchange(totals_.is_paused, false) ? Verdict::kDone : Verdict::kRepeated};
  }

  Outcome apply(const Pause& /*pause*/) {
    ++totals_.pauses;
    if (batch_.version > 1) totals_.paused_s = batch_.wall_clock_s;
    totals_.is_paused = true;
    totals_.paused_series = totals_.series;
    return {};
  }

  services::StateStore& state_;
  const Batch& batch_;
  Totals totals_;
  std::uint64_t taken_ = 0;
  /// The keys point into batch_. A value is unset if the record does not exist.
  std::map<std::string_view, std::optional<OpenSeries>> series_;
  std::map<std::string, std::optional<StoredPeriod>> periods_;
  /// The last result of period_of(), which a take calls several times.
  struct {
    std::uint64_t id = 0;
    std::string label;
    std::optional<StoredPeriod>* period = nullptr;
  } recent_;
};

}  // namespace

Effects apply_batch(services::StateStore& state, const Batch& batch) {
  return Execution(state, batch).run();
}

Outcome outcome_of(const Batch& batch, const Effects& effects, std::size_t index) {
  const Decision& decision = effects.decisions.at(index);
  if (const auto* complete = std::get_if<Outcome>(&decision)) return *complete;
  const std::uint64_t number = std::get<std::uint64_t>(decision);
  const auto& take = std::get<Take>(batch.requests[index]);
  Outcome outcome;
  Document& document = outcome.documents.emplace_back();
  document.reference = take.reference;
  document.period = take.period;
  document.number = number;
  document.text = effects.formats.at(take.series).text(take.period, number);
  document.recorded = {batch.wall_clock_s, take.user};
  return outcome;
}

}  // namespace ticketd::series
