#include "services/series/changes/edits.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "services/series/reads/reads.h"

namespace ticketd::series {

namespace {

constexpr std::uint64_t kSampleAgeS = 86'400;
/// What LMDB adds to a record, and how full its pages are. Lines are appended, but links arrive in
/// random order.
constexpr std::uint64_t kRecordOverheadBytes = 11;
constexpr std::uint64_t kLinkPagePercent = 69;

std::uint64_t bytes_in_database(std::size_t record_bytes, std::uint64_t page_percent) {
  return (record_bytes + kRecordOverheadBytes) * 100 / page_percent;
}

/// A document may be voided, or get what it lacks.
void ensure_same_document(const Line& known, const Line& changed) {
  ENSURE_EQ(changed.packed_reference, known.packed_reference);
  if (known.state == State::kVoid) ENSURE_EQ(changed.state, State::kVoid);
  if (known.date().is_set()) ENSURE_EQ(changed.date().text(), known.date().text());
  if (!known.fingerprint.bytes.empty())
    ENSURE_EQ(changed.fingerprint.bytes, known.fingerprint.bytes);
}

}  // namespace

Edits::Edits(services::StateStore& state, const LogEntry& entry)
    : state_(state), entry_(entry), totals_(totals_of(state)), bytes_before_(totals_.bytes) {}

SeriesByName Edits::finish() {
  if (totals_.bytes != bytes_before_) take_sample();
  for (const auto& [name, series] : series_) {
    write(series_key(name), series ? std::optional(encode(series->stored)) : std::nullopt);
  }
  write_periods("");
  write(kTotalsKey, encode(totals_));
  return std::move(series_);
}

std::optional<OpenSeries>& Edits::series_named(const std::string& name) {
  const auto [at, is_new] = series_.try_emplace(name);
  if (!is_new) return at->second;
  auto stored = find_record<StoredSeries>(state_, series_key(name));
  if (stored) at->second.emplace(name, *std::move(stored));
  return at->second;
}

std::optional<StoredPeriod>& Edits::period_of(const OpenSeries& series, std::string_view label) {
  const std::uint64_t id = series.stored.id;
  if (recent_.period == nullptr || recent_.id != id || recent_.label != label) {
    const auto [at, is_new] = periods_.try_emplace(period_key(id, label));
    if (is_new) at->second = find_record<StoredPeriod>(state_, at->first);
    recent_ = {id, std::string(label), &at->second};
  }
  return *recent_.period;
}

std::uint64_t Edits::next_number(const OpenSeries& series, std::string_view label) {
  const std::optional<StoredPeriod>& period = period_of(series, label);
  return period ? period->last + 1 : series.stored.definition.start;
}

bool Edits::is_closed(const OpenSeries& series, std::string_view label) {
  const std::optional<StoredPeriod>& period = period_of(series, label);
  return series.stored.closed ||
         (period ? period->closed.has_value()
                 : series.numbering.ends_by(label, series.stored.past.closed_until));
}

LabeledPeriods Edits::periods_of(const OpenSeries& series) {
  const services::Range range = all_periods(series.stored.id);
  write_periods(range.prefix);
  const std::vector<services::Record> records = state_.list(range);
  LabeledPeriods all;
  all.reserve(records.size());
  for (const auto& [key, value] : records) {
    all.emplace_back(key.substr(range.prefix.size()), decode_record<StoredPeriod>(value).value());
  }
  return all;
}

/// Does not look the record up, because a list leaves it uncached.
void Edits::replace_period(const OpenSeries& series, std::string_view label,
                           const StoredPeriod& listed, const StoredPeriod& changed) {
  ENSURE(!listed.closed || changed.closed == listed.closed);
  const std::string key = period_key(series.stored.id, label);
  state_.change(key, encode(listed), encode(changed));
  if (periods_.contains(key)) periods_.at(key) = changed;
}

void Edits::remove_series(const std::string& name) {
  std::optional<OpenSeries>& series = series_named(name);
  ENSURE(series->stored.counts.is_empty() && !series->stored.has_closed);
  series.reset();
}

void Edits::replace_series(OpenSeries& series, OpenSeries next) {
  const StoredSeries& old = series.stored;
  ENSURE(!old.has_closed && !old.was_recovered(totals_) && old.counts.lost == 0);
  ENSURE(next.stored.is_paused_by_operator && next.stored.id == totals_.next_id);
  ++totals_.next_id;
  totals_.counts.issued -= old.counts.issued;
  totals_.counts.voids -= old.counts.voids;
  end_warnings(series, [](const Place& /*full*/) { return true; });
  set_operator_pause(series, true);
  series = std::move(next);
}

bool Edits::set_operator_pause(OpenSeries& series, bool is_paused) {
  if (std::exchange(series.stored.is_paused_by_operator, is_paused) == is_paused) return false;
  const auto change = [is_paused](std::uint64_t& count) { is_paused ? ++count : --count; };
  change(totals_.series_paused_by_operator);
  if (!series.stored.is_paused(totals_)) change(totals_.paused_series);
  return true;
}

void Edits::remove_period(const OpenSeries& series, std::string_view label) {
  std::optional<StoredPeriod>& period = period_of(series, label);
  ENSURE(!is_closed(series, label));
  ENSURE(!period || !period->has_lines());
  period.reset();
}

StoredPeriod& Edits::set_last(OpenSeries& series, const Place& place, Imprint imprint,
                              bool is_current) {
  const auto& [label, last] = place;
  std::optional<StoredPeriod>& period = period_of(series, label);
  ENSURE(!is_closed(series, label));
  ENSURE_LE(last, series.stored.definition.max);
  if (period && period->has_lines()) ENSURE_GT(last, period->last);
  if (!period && series.numbering.restarts()) {
    end_warnings(series, [&place](const Place& full) { return full.period < place.period; });
  }
  if (!period) period.emplace();
  period->last = last;
  period->last_imprint = imprint;
  series.note_use_of(imprint);
  StoredSeries& stored = series.stored;
  if (is_current || !stored.highest || label >= stored.last_period) {
    stored.last_period = label;
    stored.last = last;
    stored.last_imprint = imprint;
  }
  stored.highest = std::max(stored.highest.value_or(0), last);
  watch_range(series, place);
  return *period;
}

void Edits::watch_range(OpenSeries& series, const Place& last) {
  end_warnings(series, [&last](const Place& full) { return full.period == last.period; });
  if (entry_.version == 1 || !is_nearly_full(series.stored.definition, last.number)) return;
  std::vector<Place>& all = series.stored.nearly_full;
  if (all.empty()) ++totals_.nearly_full_series;
  if (all.size() == kNearlyFullPeriodsMax) all.erase(all.begin());
  all.push_back(last);
}

void Edits::end_warnings(OpenSeries& series, const std::function<bool(const Place&)>& is_ended) {
  std::vector<Place>& all = series.stored.nearly_full;
  if (all.empty()) return;
  std::erase_if(all, is_ended);
  if (all.empty()) --totals_.nearly_full_series;
}

void Edits::put_line(OpenSeries& series, const Place& place, const Line& line,
                     const std::optional<Line>& known) {
  StoredSeries& stored = series.stored;
  StoredPeriod& period = period_of(series, place.period).value();
  ENSURE(!is_closed(series, place.period));
  ENSURE_LE(place.number, period.last);
  ENSURE_EQ(line.packed_reference.empty(), line.state > State::kVoid);
  if (known && !known->packed_reference.empty()) ensure_same_document(*known, line);
  const Key key = line_key(stored.id, place.period, place.number);
  known ? write(key, encode(line)) : insert(key, encode(line));
  if (!line.packed_reference.empty() && (!known || known->packed_reference.empty())) {
    Key link(kLinkTag, stored.id);
    link.append(line.packed_reference);
    insert_link(link, {place.number, place.period});
  }
  series.note_use_of(line.imprint);
  if (known) count(series, period, *known, false);
  count(series, period, line, true);
  if (place.number != period.last) return;
  period.last_imprint = line.imprint;
  if (place.period == stored.last_period) stored.last_imprint = line.imprint;
}

void Edits::append_lines(OpenSeries& series, const Place& first, std::span<const PackedTake> takes,
                         const std::string& user) {
  const std::uint64_t id = series.stored.id;
  const Date date = takes.front().date;
  ENSURE_EQ(first.number, next_number(series, first.period));
  ENSURE(series.stored.issues_numbers(totals_));
  ENSURE(!date.is_up_to(series.stored.past.closed_until));
  const Line line{.recorded = stamp(user), .imprint = {date, series.numbering.current_format()}};
  StoredPeriod& period =
      set_last(series, {first.period, first.number + takes.size() - 1}, line.imprint, true);
  if (series.stored.definition.has_ordered_dates) ENSURE(date >= period.contents.latest_date);
  for (const PackedTake& take : takes) {
    ENSURE(take.date == date && (take.period.empty() || take.period == first.period));
    if (!take.fingerprint.empty()) period.contents.has_fingerprints = true;
  }
  add_lines(lines_prefix(id, first.period), first.number, takes, line, new_records_);
  insert_new_records<100>();
  add_links(Key(kLinkTag, id), first.number, takes, first.period, new_records_);
  insert_new_records<kLinkPagePercent>();
  count(series, period, line, true, takes.size());
  ensure_no_hole(series, period);
  taken_ += takes.size();
}

void Edits::insert_link(std::string_view key, const Link& link) {
  insert(key, encode(link), kLinkPagePercent);
}

void Edits::write(std::string_view key, const std::optional<std::string>& value) {
  const std::optional<std::string> before = state_.find(key);
  if (before != value) state_.change(key, before, value);
}

void Edits::write_periods(const std::string& prefix) {
  for (auto at = periods_.lower_bound(prefix); at != periods_.end(); ++at) {
    const auto& [key, period] = *at;
    if (!key.starts_with(prefix)) break;
    write(key, period ? std::optional(encode(*period)) : std::nullopt);
  }
}

void Edits::insert(std::string_view key, std::string_view value, std::uint64_t page_percent) {
  totals_.bytes += bytes_in_database(key.size() + value.size(), page_percent);
  state_.insert(key, value);
}

template <std::uint64_t kPagePercent>
void Edits::insert_new_records() {
  for (const auto& at : new_records_.places()) {
    totals_.bytes += bytes_in_database(at.end - at.key, kPagePercent);
  }
  state_.insert_all(new_records_);
  new_records_.clear();
}

void Edits::count(OpenSeries& series, StoredPeriod& period, const Line& line, bool is_added,
                  std::uint64_t lines) {
  const auto change = [is_added, lines](std::uint64_t& count) {
    ENSURE(is_added || count >= lines);
    count = is_added ? count + lines : count - lines;
  };
  if (is_added) {
    period.contents.latest_date = std::max(period.contents.latest_date, line.date());
    if (!line.fingerprint.bytes.empty()) period.contents.has_fingerprints = true;
  }
  if (line.state == State::kGap) return change(period.contents.gaps);
  if (line.is_imported) change(period.contents.imported);
  for (Counts* counts : {&period.counts, &series.stored.counts, &totals_.counts}) {
    change(line.state == State::kIssued ? counts->issued
           : line.state == State::kVoid ? counts->voids
                                        : counts->lost);
  }
}

void Edits::take_sample() {
  const Sample now{entry_.wall_clock_s, bytes_before_};
  const bool was_clock_ahead =
      now.time_s < totals_.older.time_s ||
      (entry_.version > 1 && now.time_s + kSampleAgeS < totals_.newer.time_s);
  if (now.bytes == 0 || was_clock_ahead) {
    totals_.older = totals_.newer = now;
    totals_.oldest = {};
  }
  if (now.time_s >= totals_.newer.time_s + kSampleAgeS) {
    if (entry_.version > 1) totals_.oldest = totals_.older;
    totals_.older = std::exchange(totals_.newer, now);
  }
}

void ensure_no_hole(const OpenSeries& series, const StoredPeriod& period) {
  ENSURE_GE(period.last + 1, series.stored.definition.start);
  if (period.before) {
    ENSURE_EQ(period.first_line(), *period.before + 1);
  } else {
    ENSURE_LE(period.first_line(), series.stored.definition.start);
  }
}

}  // namespace ticketd::series
