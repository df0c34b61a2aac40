#include "services/series/reads/reads.h"

#include <set>
#include <type_traits>
#include <utility>
#include <variant>

#include "services/series/changes/replacement.h"
#include "services/series/text/words.h"

namespace ticketd::series {

namespace {

/// The element of Position::counters that holds the first number of new sequences.
constexpr std::size_t kBeginningCounter = 3;

/// The result is valid until the next call. Keeps it, because each round of loading needs it again,
/// and so does the next entry.
const Numbering& numbering_of(const StoredSeries& series) {
  thread_local Numbering recent{Definition{}};
  thread_local std::vector<Definition> earlier;
  if (recent.definition() != series.definition || earlier != series.earlier) {
    earlier = series.earlier;
    recent = Numbering(series.definition, earlier);
  }
  return recent;
}

/// Follows requests to their records, as far as these are cached.
class MissingRecords {
 public:
  MissingRecords(const services::StateStore& state, std::vector<std::string>& keys,
                 std::uint8_t version)
      : state_(state), keys_(keys), version_(version) {
    is_cached(kTotalsKey);
  }

  template <class Typed>
  void add(const Typed& request) {
    if constexpr (requires { request.series; }) {
      if (!open(request.series)) return;
    }
    if constexpr (std::is_same_v<Typed, Take>) {
      add_take(request.period, request.date, request.highest);
    } else if constexpr (std::is_same_v<Typed, TakeMany>) {
      add_takes(request.takes, request.highest);
    } else if constexpr (requires { request.period; }) {
      add_period(request.period);
      // An earlier request of the entry may continue the period that a Correct removes.
      if (restart_ != Restart::kNever &&
          (std::is_same_v<Typed, Correct> || request.period == stored_->past.newest_continued))
        listed_.insert(*id_);
    }
    if (std::is_same_v<Typed, Reformat> || std::is_same_v<Typed, CloseUntil> ||
        std::is_same_v<Typed, BeginReplacement> ||
        (std::is_same_v<Typed, EndRecoveryPause> && stored_->past.waiting_closing))
      listed_.insert(*id_);
    if (std::is_same_v<Typed, BeginReplacement> && !stored_->past.move) examined_.insert(*id_);
    if constexpr (requires { request.reference; }) add_reference(request.reference);
    if constexpr (std::is_same_v<Typed, Declare> || std::is_same_v<Typed, Reformat>) {
      add_period(stored_->last_period);
    }
    if constexpr (std::is_same_v<Typed, Void>) {
      if (const auto place = OpenSeries(name_, *stored_).number_like(request.reference))
        add_period(place->period);
    }
    if constexpr (requires { request.text; }) {
      if (const auto printed = numbering().read(request.text)) {
        add_period(printed->place.period);
        is_cached(line_key(*id_, printed->place.period, printed->place.number));
      }
    }
    if constexpr (requires { request.references; }) {
      for (const std::string& reference : request.references) add_reference(reference);
    }
    if constexpr (requires { request.numbers; }) {
      for (const Used& used : request.numbers)
        add_line(request.period, used.number, used.reference);
    }
    if constexpr (requires { request.documents; }) {
      for (const Document& line : request.documents) {
        add_line(request.period, *line.number, line.reference);
      }
    }
  }

  std::vector<services::Range> ranges() const {
    std::vector<services::Range> all;
    all.reserve(listed_.size() + examined_.size());
    for (const std::uint64_t id : listed_) all.push_back(all_periods(id));
    for (const std::uint64_t id : examined_) all.push_back(examined_links(id));
    return all;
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
      stored_ = cached<StoredSeries>(series_key(name));
      id_ = stored_ ? std::optional(stored_->id) : std::nullopt;
      restart_ = stored_ ? stored_->definition.restart : Restart::kNever;
      if (version_ > 2 && restart_ != Restart::kNever && !stored_->past.is_complete_for(version_))
        listed_.insert(*id_);
      numbering_ = nullptr;
      period_.reset();
    }
    return id_.has_value();
  }
  const Numbering& numbering() {
    if (numbering_ == nullptr) numbering_ = &numbering_of(*stored_);
    return *numbering_;
  }

  void add_take(std::string_view period, Date date, std::string_view highest) {
    add_period(restart_ == Restart::kNever ? std::string(period) : period_of(date, restart_));
    // If the take's own period is empty, there is no other.
    if (highest.empty() || period_->empty()) return;
    if (const Place* place = numbering().place_of(highest)) add_period(place->period);
  }

  void add_takes(const TakeList& takes, std::string_view highest) {
    for (const TakeList::Stretch& each : takes.stretches())
      add_take(each.period, each.date, highest);
    for (const std::size_t i : select_possibly_known(state_, *id_, takes)) {
      follow_link(link_key(*id_, takes[i]));
    }
  }

  void follow_link(std::string_view key) {
    const auto link = cached<Link>(key);
    if (!link || !link->number) return;
    is_cached(line_key(*id_, link->period, *link->number));
    if (link->period != period_) is_cached(period_key(*id_, link->period));
  }

  void add_period(const std::string& label) {
    if (period_ == label) return;
    is_cached(period_key(*id_, label));
    period_ = label;
  }

  void add_line(std::string_view period, std::uint64_t number, std::string_view reference) {
    is_cached(line_key(*id_, period, number));
    if (!reference.empty()) add_reference(reference);
  }

  void add_reference(std::string_view reference) { follow_link(link_key(*id_, reference)); }

  const services::StateStore& state_;
  std::vector<std::string>& keys_;
  const std::uint8_t version_;
  /// The ids of the series whose periods are all needed.
  std::set<std::uint64_t> listed_;
  /// The ids of the series whose examined_links() are needed.
  std::set<std::uint64_t> examined_;
  /// The series and the period of the previous request.
  std::string_view name_;
  std::optional<StoredSeries> stored_;
  const Numbering* numbering_ = nullptr;
  std::optional<std::uint64_t> id_;
  Restart restart_ = Restart::kNever;
  std::optional<std::string> period_;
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

/// Lets a reader of several pages notice a replacement between them.
void add_generation(const StoredSeries& stored, Outcome& outcome) {
  if (stored.past.move)
    outcome.details.push_back({kGenerationDetail, std::to_string(stored.generation())});
}

Outcome answer_with(const services::StateStore& state, const OpenSeries& series, const Find& find) {
  Outcome outcome;
  for (const std::string& reference : find.references) {
    if (auto found = series.find(state, reference)) outcome.documents.push_back(*std::move(found));
  }
  return outcome;
}

Outcome answer_with(const services::StateStore& state, const OpenSeries& series,
                    const FindNumber& find) {
  const std::optional<PrintedNumber> printed = series.numbering.read(find.text);
  if (!printed) return {};
  const auto period =
      find_record<StoredPeriod>(state, period_key(series.stored.id, printed->place.period));
  std::optional<Document> found = series.find_number(state, period, printed->place, find.text);
  return found ? with_document(Verdict::kDone, *std::move(found)) : Outcome{};
}

Outcome answer_with(const services::StateStore& state, const OpenSeries& series,
                    const Numbers& numbers) {
  if (auto refusal = series.refuse_period(numbers.period)) return *std::move(refusal);
  Outcome outcome;
  const auto period =
      find_record<StoredPeriod>(state, period_key(series.stored.id, numbers.period));
  if (period && period->before >= numbers.from) {
    outcome.documents.push_back(
        series.document(numbers.period, *period->before, period->line_before()));
  }
  if (period && period->contents != Contents{}) {
    outcome.periods.push_back(series.period(numbers.period, *period));
  }
  const services::Range range = page_of(numbers, series.stored.id);
  for (const auto& [key, value] : state.list(range)) {
    const std::uint64_t number = number_in_key(std::string_view(key).substr(range.prefix.size()));
    outcome.documents.push_back(
        series.document(numbers.period, number, decode_record<Line>(value).value()));
  }
  end_page(outcome.documents, numbers.limit, outcome);
  add_generation(series.stored, outcome);
  return outcome;
}

Outcome answer_with(const services::StateStore& state, const OpenSeries& series, const Show& show) {
  Outcome outcome{.details = series.details()};
  const Past& past = series.stored.past;
  add_generation(series.stored, outcome);
  if (past.move && past.move->is_incomplete) outcome.details.push_back({kIncompleteDetail, ""});
  if (past.waiting_closing) {
    outcome.details.push_back(
        {kSealedUntilDetail, past.closed_until.is_set() ? past.closed_until.text() : ""});
  }
  const services::Range range = page_of(show, series.stored.id);
  for (const auto& [key, value] : state.list(range)) {
    outcome.periods.push_back(
        series.period(key.substr(range.prefix.size()), decode_record<StoredPeriod>(value).value()));
  }
  end_page(outcome.periods, show.limit, outcome);
  return outcome;
}

Outcome answer_with(const services::StateStore& state, const OpenSeries& /*series*/,
                    const ShowPause& /*show*/) {
  return {.paused_s = totals_of(state).paused_s};
}

std::optional<Outcome> repeat_batch(const services::StateStore& state, const OpenSeries& series,
                                    const TakeMany& request) {
  Outcome outcome{.verdict = Verdict::kRepeated, .series = {series.summary(totals_of(state))}};
  const TakeList& takes = request.takes;
  for (std::size_t i = 0; i < takes.size(); ++i) {
    const auto link = find_record<Link>(state, link_key(series.stored.id, takes[i]));
    if (!link) return std::nullopt;
    if (auto refusal = series.add_known(state, takes[i], *link, outcome.runs)) {
      return refuse_batch(*std::move(refusal), i, unpacked(takes[i].reference));
    }
  }
  return outcome;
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

std::vector<services::Range> add_missing(const services::StateStore& state,
                                         std::span<const Request> requests,
                                         std::vector<std::string>& keys, std::uint8_t version) {
  MissingRecords missing(state, keys, version);
  for (const Request& request : requests) {
    std::visit([&missing](const auto& typed) { missing.add(typed); }, request);
  }
  return missing.ranges();
}

services::Range all_periods(std::uint64_t id) {
  return {period_key(id, ""), "", kPeriodsReadMax + 1};
}

std::optional<services::Range> range_of(const services::StateStore& state, const Request& read) {
  if (const auto* list = std::get_if<List>(&read)) return page_of(*list);
  if (const auto* show = std::get_if<Show>(&read)) return range_in_series(state, *show);
  if (const auto* numbers = std::get_if<Numbers>(&read)) return range_in_series(state, *numbers);
  return std::nullopt;
}

Outcome answer_read(const services::StateStore& state, const Request& read) {
  if (const auto* find = std::get_if<Find>(&read)) return answer_in_series(state, *find);
  if (const auto* find = std::get_if<FindNumber>(&read)) return answer_in_series(state, *find);
  if (const auto* show = std::get_if<Show>(&read)) return answer_in_series(state, *show);
  if (const auto* numbers = std::get_if<Numbers>(&read)) return answer_in_series(state, *numbers);
  if (const auto* show = std::get_if<ShowPause>(&read)) return answer_in_series(state, *show);
  const auto& list = std::get<List>(read);
  const Totals totals = totals_of(state);
  Outcome outcome;
  std::size_t bytes = 0;
  for (const auto& [key, value] : state.list(page_of(list))) {
    // Earlier formats can make a page too large for a reply.
    bytes += key.size() + value.size() + kTextBytesMax;
    if (bytes > services::kMaxValueBytes)
      return {.series = std::move(outcome.series), .more = true};
    const OpenSeries series(std::string_view(key).substr(1),
                            decode_record<StoredSeries>(value).value());
    outcome.series.push_back(series.summary(totals));
  }
  end_page(outcome.series, list.limit, outcome);
  return outcome;
}

std::optional<Outcome> answer_repetition(const services::StateStore& state, const Request& change) {
  const std::string name = series_of(change);
  auto stored = find_record<StoredSeries>(state, series_key(name));
  if (!stored) return std::nullopt;
  const OpenSeries series(name, *std::move(stored));
  if (auto refusal = refuse_generation(series, totals_of(state), change)) return refusal;
  if (const auto* take = std::get_if<Take>(&change)) {
    auto refusal = series.refuse_period_of_take(take->period);
    return refusal ? refusal : series.repeat(state, *take);
  }
  if (const auto* batch = std::get_if<TakeMany>(&change))
    return repeat_batch(state, series, *batch);
  if (const auto* declare = std::get_if<Declare>(&change)) {
    if (!series.has_had(*declare)) return std::nullopt;
    return Outcome{.verdict = Verdict::kRepeated, .series = {series.summary(totals_of(state))}};
  }
  if (const auto* voided = std::get_if<Void>(&change)) return series.repeat(state, *voided);
  Outcome found = answer_with(state, series, FindNumber{name, std::get<VoidNumber>(change).text});
  if (found.documents.empty() || found.documents.front().state != State::kVoid) return std::nullopt;
  found.verdict = Verdict::kRepeated;
  return found;
}

/// A recovery in a log format before 6 has written no BeginRecoveryPause, although series may have
/// existed in the lost time. But it has raised the first number of new sequences, so that pauses
/// too.
Totals totals_of(const services::StateStore& state) {
  if (auto stored = find_record<Totals>(state, kTotalsKey)) return *stored;
  const bool was_recovered = state.position().counters[kBeginningCounter] != 0;
  return {.pauses = was_recovered ? 1U : 0U, .is_paused = was_recovered};
}

}  // namespace ticketd::series
