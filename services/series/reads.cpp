#include "services/series/reads.h"

#include <type_traits>
#include <utility>
#include <variant>

#include "base/check.h"
#include "services/series/words.h"

namespace ticketd::series {

namespace {

/// The element of Position::counters that holds the first number of new sequences.
constexpr std::size_t kBeginningCounter = 3;

/// Follows requests to their records, as far as these are cached.
class MissingRecords {
 public:
  MissingRecords(const services::StateStore& state, std::vector<std::string>& keys)
      : state_(state), keys_(keys) {
    is_cached(kTotalsKey);
  }

  template <class Typed>
  void add(const Typed& request) {
    if constexpr (requires { request.series; }) {
      if (!open(request.series)) return;
    }
    if constexpr (requires { request.period; }) {
      if (period_ != request.period) is_cached(period_key(*id_, request.period));
      period_ = request.period;
    }
    if constexpr (requires { request.reference; }) add_reference(request.reference);
    if constexpr (std::is_same_v<Typed, Void>) {
      const OpenSeries series(name_, cached<StoredSeries>(series_key(name_)).value());
      const std::optional<Place> place = series.number_like(request.reference);
      if (place) is_cached(period_key(*id_, place->period));
    }
    if constexpr (requires { request.references; }) {
      for (const std::string& reference : request.references) add_reference(reference);
    }
    if constexpr (requires { request.numbers; }) {
      for (const Used& used : request.numbers) {
        is_cached(line_key(*id_, request.period, used.number));
        if (!used.reference.empty()) add_reference(used.reference);
      }
    }
  }

 private:
  bool is_cached(std::string_view key) {
    if (state_.is_cached(key)) return true;
    keys_.emplace_back(key);
    return false;
  }
  template <class Record>
  std::optional<Record> cached(std::string_view key) {
    return is_cached(key) ? find_record<Record>(state_, key) : std::nullopt;
  }

  bool open(std::string_view name) {
    if (std::exchange(name_, name) != name) {
      const auto series = cached<StoredSeries>(series_key(name));
      id_ = series ? std::optional(series->id) : std::nullopt;
      period_.reset();
    }
    return id_.has_value();
  }

  void add_reference(std::string_view reference) {
    const auto link = cached<Link>(link_key(*id_, reference));
    if (!link || !link->number) return;
    is_cached(line_key(*id_, link->period, *link->number));
    is_cached(period_key(*id_, link->period));
  }

  const services::StateStore& state_;
  std::vector<std::string>& keys_;
  /// The series and the period of the previous request.
  std::string_view name_;
  std::optional<std::uint64_t> id_;
  std::optional<std::string_view> period_;
};

// Each range has one record more than its page, to find out whether another page follows.

services::Range page_of(const List& list) {
  return {series_key(list.prefix), series_key(list.after), list.limit + 1};
}

services::Range page_of(const Show& show, std::uint64_t id) {
  return {period_key(id, ""), show.after.empty() ? "" : period_key(id, show.after), show.limit + 1};
}

services::Range page_of(const Numbers& numbers, std::uint64_t id) {
  return {std::string(lines_prefix(id, numbers.period)),
          numbers.from == 0 ? "" : std::string(line_key(id, numbers.period, numbers.from - 1)),
          numbers.limit + 1};
}

template <class T>
void end_page(std::vector<T>& all, std::uint64_t limit, Outcome& outcome) {
  outcome.more = all.size() > limit;
  if (outcome.more) all.resize(limit);
}

Outcome answer_with(const services::StateStore& state, const OpenSeries& series, const Find& find) {
  Outcome outcome;
  for (const std::string& reference : find.references) {
    if (auto found = series.find(state, reference)) outcome.documents.push_back(*std::move(found));
  }
  return outcome;
}

Outcome answer_with(const services::StateStore& state, const OpenSeries& series,
                    const Numbers& numbers) {
  if (auto refusal = series.refuse_period(numbers.period)) return *std::move(refusal);
  Outcome outcome;
  const auto period =
      find_record<StoredPeriod>(state, period_key(series.stored.id, numbers.period));
  if (period && period->before >= numbers.from) {
    outcome.documents.push_back(series.document(
        numbers.period, *period->before, {.state = State::kBefore, .recorded = period->continued}));
  }
  const services::Range range = page_of(numbers, series.stored.id);
  for (const auto& [key, value] : state.list(range)) {
    const std::uint64_t number = number_in_key(std::string_view(key).substr(range.prefix.size()));
    outcome.documents.push_back(
        series.document(numbers.period, number, decode_record<Line>(value).value()));
  }
  end_page(outcome.documents, numbers.limit, outcome);
  return outcome;
}

Outcome answer_with(const services::StateStore& state, const OpenSeries& series, const Show& show) {
  Outcome outcome;
  const services::Range range = page_of(show, series.stored.id);
  for (const auto& [key, value] : state.list(range)) {
    const std::string label = key.substr(range.prefix.size());
    const StoredPeriod period = decode_record<StoredPeriod>(value).value();
    outcome.periods.push_back(
        {label, period.last, series.format.text(label, period.last), period.counts});
  }
  end_page(outcome.periods, show.limit, outcome);
  return outcome;
}

Outcome answer_with(const services::StateStore& state, const OpenSeries& /*series*/,
                    const ShowPause& /*show*/) {
  return {.paused_s = totals_of(state).paused_s};
}

template <class Read>
Outcome answer_in_series(const services::StateStore& state, const Read& read) {
  auto stored = find_record<StoredSeries>(state, series_key(read.series));
  if (!stored) return no_series(read.series);
  const OpenSeries series(read.series, *std::move(stored));
  Outcome outcome = answer_with(state, series, read);
  outcome.series.push_back(series.summary(totals_of(state)));
  return outcome;
}

template <class Read>
std::optional<services::Range> range_in_series(const services::StateStore& state,
                                               const Read& read) {
  const auto series = find_record<StoredSeries>(state, series_key(read.series));
  return series ? std::optional(page_of(read, series->id)) : std::nullopt;
}

}  // namespace

void add_missing(const services::StateStore& state, std::span<const Request> requests,
                 std::vector<std::string>& keys) {
  MissingRecords missing(state, keys);
  for (const Request& request : requests) {
    std::visit([&missing](const auto& typed) { missing.add(typed); }, request);
  }
}

std::optional<services::Range> range_of(const services::StateStore& state, const Request& read) {
  if (const auto* list = std::get_if<List>(&read)) return page_of(*list);
  if (const auto* show = std::get_if<Show>(&read)) return range_in_series(state, *show);
  if (const auto* numbers = std::get_if<Numbers>(&read)) return range_in_series(state, *numbers);
  return std::nullopt;
}

Outcome answer_read(const services::StateStore& state, const Request& read) {
  if (const auto* find = std::get_if<Find>(&read)) return answer_in_series(state, *find);
  if (const auto* show = std::get_if<Show>(&read)) return answer_in_series(state, *show);
  if (const auto* numbers = std::get_if<Numbers>(&read)) return answer_in_series(state, *numbers);
  if (const auto* show = std::get_if<ShowPause>(&read)) return answer_in_series(state, *show);
  const auto& list = std::get<List>(read);
  const Totals totals = totals_of(state);
  Outcome outcome;
  for (const auto& [key, value] : state.list(page_of(list))) {
    const OpenSeries series(std::string_view(key).substr(1),
                            decode_record<StoredSeries>(value).value());
    outcome.series.push_back(series.summary(totals));
  }
  end_page(outcome.series, list.limit, outcome);
  return outcome;
}

std::optional<Outcome> answer_repetition(const services::StateStore& state, const Request& change) {
  const auto* declare = std::get_if<Declare>(&change);
  const auto* take = std::get_if<Take>(&change);
  const std::string& name = declare != nullptr ? declare->series
                            : take != nullptr  ? take->series
                                               : std::get<Void>(change).series;
  auto stored = find_record<StoredSeries>(state, series_key(name));
  if (!stored) return std::nullopt;
  const OpenSeries series(name, *std::move(stored));
  if (take != nullptr) {
    auto refusal = series.refuse_period(take->period);
    return refusal ? refusal : series.repeat(state, *take);
  }
  if (declare != nullptr) {
    const Definition& current = series.stored.definition;
    if (declare->applied_to(current) != current) return std::nullopt;
    return Outcome{.verdict = Verdict::kRepeated, .series = {series.summary(totals_of(state))}};
  }
  auto known = series.find(state, std::get<Void>(change).reference);
  if (!known || known->state != State::kVoid) return std::nullopt;
  return with_document(Verdict::kRepeated, *std::move(known));
}

/// A recovery cannot write a Pause if its data has an older log format, although series may have
/// existed in the lost time. But it raises the first number of new sequences, so that pauses too.
Totals totals_of(const services::StateStore& state) {
  if (auto stored = find_record<Totals>(state, kTotalsKey)) return *stored;
  const bool was_recovered = state.position().counters[kBeginningCounter] != 0;
  return {.pauses = was_recovered ? 1U : 0U, .is_paused = was_recovered};
}

OpenSeries::OpenSeries(std::string_view its_name, StoredSeries record)
    : name(its_name),
      stored(std::move(record)),
      format(Format::parse(stored.definition.format).value()) {}

Summary OpenSeries::summary(const Totals& totals) const {
  const bool has_last = stored.highest && stored.last_period.empty() != format.has_period();
  return {std::string(name),
          stored.definition,
          stored.counts,
          stored.last_period,
          has_last ? format.text(stored.last_period, stored.last) : "",
          stored.is_paused(totals)};
}

Document OpenSeries::document(std::string_view period, std::uint64_t number, Line line) const {
  return {.state = line.state,
          .reference = unpacked(line.packed_reference),
          .period = std::string(period),
          .number = number,
          .text = format.text(period, number),
          .recorded = std::move(line.recorded),
          .is_recovered = line.is_recovered,
          .reason = std::move(line.reason),
          .voided = std::move(line.voided)};
}

std::optional<Document> OpenSeries::find(const services::StateStore& state,
                                         std::string_view reference) const {
  const auto link = find_record<Link>(state, link_key(stored.id, reference));
  if (!link) return std::nullopt;
  if (!link->number) {
    return Document{.state = State::kVoid,
                    .reference = std::string(reference),
                    .recorded = link->voided,
                    .reason = link->reason,
                    .voided = link->voided};
  }
  auto line = find_record<Line>(state, line_key(stored.id, link->period, *link->number));
  ENSURE(line.has_value());
  return document(link->period, *link->number, *std::move(line));
}

std::optional<Place> OpenSeries::number_like(std::string_view reference) const {
  if (reference.find_first_not_of("0123456789") == std::string_view::npos) return std::nullopt;
  std::optional<Place> place = format.place_of(reference, stored.definition.max);
  return place && place->period.size() <= kPeriodBytesMax ? place : std::nullopt;
}

std::optional<Outcome> OpenSeries::repeat(const services::StateStore& state,
                                          const Take& take) const {
  std::optional<Document> known = find(state, take.reference);
  if (!known) return std::nullopt;
  if (known->state == State::kVoid) return with_document(Verdict::kVoid, *known, void_text(*known));
  if (known->period == take.period) return with_document(Verdict::kRepeated, *std::move(known));
  return with_document(Verdict::kOtherPeriod, *known,
                       in_single_quotes(take.reference) + " has the number " + known->text +
                           " in period " + known->period + ", so it gets none in period " +
                           take.period);
}

std::optional<Outcome> OpenSeries::refuse_period(std::string_view period) const {
  if (period.empty() != format.has_period()) return std::nullopt;
  return Outcome{Verdict::kWrongPeriod,
                 "series " + in_single_quotes(name) + " has the format " +
                     stored.definition.format +
                     (period.empty() ? ", so the request needs a period, such as 2026"
                                     : ", so the request must not have a period")};
}

Outcome with_document(Verdict verdict, Document document, std::string message) {
  Outcome outcome{verdict, std::move(message)};
  outcome.documents.push_back(std::move(document));
  return outcome;
}

Outcome no_series(std::string_view name) {
  return {Verdict::kNoSeries, "there is no series " + in_single_quotes(name) +
                                  ": check the name, or declare it with " +
                                  command_for("create", name, "")};
}

}  // namespace ticketd::series
