#include "services/series/reads/accounts.h"

#include <algorithm>

#include "base/text/ascii.h"
#include "services/series/reads/searches.h"

namespace ticketd::series {

namespace {

std::string first_line_key(const OpenSeries& series, std::string_view label,
                           const StoredPeriod& period) {
  return std::string(line_key(series.stored.id, label, series.first_number(period)));
}

Account account_of(const services::StateStore& state, const OpenSeries& series,
                   const std::string& label, const StoredPeriod& period) {
  const std::uint64_t start = series.first_number(period);
  const Line first = find_record<Line>(state, first_line_key(series, label, period))
                         .value_or(period.line_before());
  return {series.period(label, period),
          start,
          series.numbering.text(label, start, first.imprint),
          period.before >= start ? *period.before - start + 1 : 0,
          first.imprint.format,
          period.last_imprint.format};
}

/// Returns an unset date if the day is unknown. Only a take records when a document was issued.
Date day_of(const Line& line) {
  const bool was_taken = line.state <= State::kVoid && !line.is_imported && !line.is_recovered;
  return line.date().is_set() || !was_taken ? line.date() : Date::at(line.recorded.time_s);
}

}  // namespace

// --- Periods -------------------------------------------------------------------------------------

services::Range PeriodScan::begin() {
  const std::uint64_t id = series().stored.id;
  return {period_key(id, ""), after_.empty() ? "" : period_key(id, after_), limit_ + 1};
}

void PeriodScan::visit(std::string_view label, std::string_view record) {
  if (visited_.size() == limit_) return end_page();
  visited_.emplace_back(label, decode_record<StoredPeriod>(record).value());
}

std::vector<std::string> PeriodScan::wanted(const services::StateStore& /*state*/) const {
  std::vector<std::string> keys;
  keys.reserve(visited_.size());
  for (const auto& [label, period] : visited_)
    keys.push_back(first_line_key(series(), label, period));
  return keys;
}

void PeriodScan::look_up(const services::StateStore& state) {
  for (const auto& [label, period] : std::exchange(visited_, {})) {
    accounts_.push_back(account_of(state, series(), label, period));
  }
}

// --- Samples -------------------------------------------------------------------------------------

services::Range SampleScan::begin() {
  return {period_key(series().stored.id, ""), "", kRecordsPerStep};
}

void SampleScan::visit(std::string_view label, std::string_view record) {
  const StoredPeriod period = decode_record<StoredPeriod>(record).value();
  const std::uint64_t all = series().stored.counts.documents();
  const std::uint64_t count = std::min(count_, all);
  const std::uint64_t documents = period.counts.documents();
  const std::uint64_t others = period.counts.lost + period.contents.gaps;
  for (; chosen_ < count; ++chosen_) {
    const std::uint64_t rank =
        chosen_ * (all - 1) / std::max<std::uint64_t>(count - 1, 1) - passed_;
    if (rank >= documents) break;
    // Assume that the lines without a document are spread evenly too.
    const std::uint64_t later = documents - 1 - rank;
    const std::uint64_t later_others = later * others / std::max<std::uint64_t>(documents - 1, 1);
    places_.push_back({std::string(label), period.last - later - later_others});
  }
  passed_ += documents;
}

std::vector<std::string> SampleScan::wanted(const services::StateStore& /*state*/) const {
  std::vector<std::string> keys;
  keys.reserve(places_.size());
  for (const auto& [label, number] : places_) {
    keys.emplace_back(line_key(series().stored.id, label, number));
  }
  return keys;
}

void SampleScan::look_up(const services::StateStore& state) {
  for (const auto& [label, number] : std::exchange(places_, {})) {
    auto line = find_record<Line>(state, line_key(series().stored.id, label, number));
    if (line && line->state <= State::kVoid) {
      samples_.push_back(series().document(label, number, *std::move(line)));
    }
  }
}

// --- Lines ---------------------------------------------------------------------------------------

services::Range LineScan::begin() {
  read_number();
  next_ = query_.from;
  notes_formats_ = !series().stored.earlier.empty();
  const std::uint64_t id = series().stored.id;
  return {std::string(lines_prefix(id, query_.period)),
          next_ == 0 ? "" : std::string(line_key(id, query_.period, next_ - 1)),
          query_.has_only_exceptions || seeks_date() ? kRecordsPerStep : query_.limit + 1};
}

/// Digits may be a counter, or the whole text of a number. In doubt they stay in this period.
void LineScan::read_number() {
  for (const std::string& text : spellings_of(query_.number)) {
    const std::optional<std::uint64_t> counter = whole_number(text);
    const std::vector<Reading> readings = readings_of(series().numbering, text);
    auto reading = std::ranges::find_if(readings, [&](const Reading& each) {
      return each.place.period == query_.period && (!counter || each.text == text);
    });
    if (reading == readings.end() && !counter) reading = readings.begin();
    if (reading != readings.end()) {
      query_.period = reading->place.period;
      query_.from = reading->place.number;
    } else if (counter) {
      query_.from = std::min(*counter, kNumberMax);
    } else {
      continue;
    }
    is_number_ = true;
    return;
  }
}

bool LineScan::has_number() const {
  return is_number_ && account_ && query_.from >= account_->first &&
         query_.from <= account_->period.last;
}

std::vector<std::string> LineScan::wanted(const services::StateStore& state) const {
  const std::string key = period_key(series().stored.id, query_.period);
  const auto period = state.is_cached(key) ? find_record<StoredPeriod>(state, key) : std::nullopt;
  if (!period) return {key};
  return {first_line_key(series(), query_.period, *period)};
}

/// Reads the period in every step, so that its counts are never older than the lines.
void LineScan::look_up(const services::StateStore& state) {
  end_run();
  const std::string& label = query_.period;
  const auto period = find_record<StoredPeriod>(state, period_key(series().stored.id, label));
  if (!period) return;
  account_ = account_of(state, series(), label, *period);
  if (seeks_date()) return;
  if (!runs_.empty() || account_->before == 0 || period->before < query_.from) return;
  const Line line = period->line_before();
  runs_.push_back({series().document(label, series().stored.definition.start, line),
                   account_->before,
                   series().numbering.text(label, *period->before, line.imprint)});
}

void LineScan::visit(std::string_view key, std::string_view record) {
  const std::uint64_t number = number_in_key(key);
  if (seeks_date() && day_of(decode_record<Line>(record).value()) >= query_.date) {
    query_.from = number;
    is_number_ = true;
  }
  const bool is_listed = !query_.has_only_exceptions || !is_simply_issued(record);
  if (!seeks_date() && (is_listed || notes_formats_)) {
    const Line line = decode_record<Line>(record).value();
    if (is_listed && !add_to_runs(number, line)) return end_page();
    if (notes_formats_ && line.state <= State::kVoid) note_format(number, line.imprint);
  }
  next_ = number + 1;
}

bool LineScan::add_to_runs(std::uint64_t number, const Line& line) {
  if (query_.has_only_exceptions && continues_run(number, line)) {
    ++runs_.back().count;
    last_imprint_ = line.imprint;
    return true;
  }
  if (runs_.size() == query_.limit) return false;
  end_run();
  runs_.push_back({series().document(query_.period, number, line)});
  return true;
}

void LineScan::note_format(std::uint64_t number, Imprint imprint) {
  for (FormatUse& use : formats_) {
    if (use.first.imprint.format != imprint.format) continue;
    use.last.place.number = number;
    use.last.imprint = imprint;
    ++use.documents;
    return;
  }
  const PrintedNumber first{{query_.period, number}, imprint};
  formats_.push_back({first, first, 1});
}

std::string LineScan::text_of(const PrintedNumber& number) const {
  return series().numbering.text(number.place.period, number.place.number, number.imprint);
}

bool LineScan::continues_run(std::uint64_t number, const Line& line) const {
  if (runs_.empty() || line.state == State::kVoid) return false;
  const Document& first = runs_.back().first;
  return number == *first.number + runs_.back().count && line.state == first.state &&
         line.is_imported == first.is_imported && line.is_recovered == first.is_recovered;
}

void LineScan::end_run() {
  const std::optional<Imprint> imprint = std::exchange(last_imprint_, std::nullopt);
  if (!imprint) return;
  Run& run = runs_.back();
  run.last_text =
      series().numbering.text(query_.period, *run.first.number + run.count - 1, *imprint);
}

// --- Voids without a number ----------------------------------------------------------------------

services::Range UnnumberedScan::begin() {
  const std::string prefix(link_key(series().stored.id, ""));
  return {prefix, prefix + packed_last_, kRecordsPerStep};
}

void UnnumberedScan::visit(std::string_view packed_reference, std::string_view record) {
  const Link link = decode_record<Link>(record).value();
  if (!link.number) {
    if (voids_.size() == limit_) return end_page();
    voids_.push_back(void_without_number(unpacked(packed_reference), link));
  }
  packed_last_ = packed_reference;
}

}  // namespace ticketd::series
