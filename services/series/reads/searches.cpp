#include "services/series/reads/searches.h"

#include <algorithm>

#include "base/text/ascii.h"
#include "services/series/checks.h"

namespace ticketd::series {

namespace {

/// Fewer than kRecordsPerStep, because each series takes several lookups.
constexpr std::size_t kSearchedSeriesPerStep = 128;

std::string in_upper_case(std::string_view text) {
  std::string changed(text);
  for (char& letter : changed) {
    if (letter >= 'a' && letter <= 'z') letter = static_cast<char>(letter - 'a' + 'A');
  }
  return changed;
}

/// A period has no fixed length, so this tries each length of the counter.
void add_padded_readings(const Numbering& numbering, const Format& format, std::string_view text,
                         std::vector<Reading>& readings) {
  const auto [before, after, precedes_period] = CounterPosition(format);
  if (text.size() <= before + after) return;
  const std::size_t room = text.size() - before - after;
  for (std::size_t digits = format.has_period() ? 1 : room;
       digits <= std::min(room, Format::kWidthMax); ++digits) {
    const std::size_t at = precedes_period ? before : text.size() - after - digits;
    const std::optional<std::uint64_t> counter = whole_number(text.substr(at, digits));
    if (!counter) return;
    const std::string bare = std::to_string(*counter);
    const std::size_t width = std::max(format.width(), bare.size());
    if (width == digits) continue;
    std::string padded(text.substr(0, at));
    padded.append(width - bare.size(), '0').append(bare).append(text.substr(at + digits));
    std::optional<PrintedNumber> printed = numbering.read(padded);
    if (printed && printed->place.number == *counter) {
      readings.push_back({std::move(printed->place), std::move(padded)});
    }
  }
}

}  // namespace

std::vector<Reading> readings_of(const Numbering& numbering, const std::string& text) {
  std::vector<Reading> readings;
  const std::optional<PrintedNumber> exact = numbering.read(text);
  if (exact) readings.push_back({exact->place, text});
  for (std::size_t index = numbering.formats().size(); index-- > 0;) {
    if (exact && exact->imprint.format == index) continue;
    add_padded_readings(numbering, numbering.formats()[index], text, readings);
  }
  return readings;
}

std::vector<std::string> spellings_of(std::string_view typed) {
  const std::string_view text = trimmed(typed);
  std::vector<std::string> spellings;
  for (const std::string& each :
       {std::string(typed), std::string(text), in_lower_case(text), in_upper_case(text)}) {
    if (check_reference(each) && !std::ranges::contains(spellings, each)) {
      spellings.push_back(each);
    }
  }
  return spellings;
}

// --- All series ----------------------------------------------------------------------------------

services::Range Search::begin() {
  return {series_key(selection_.prefix), series_key(selection_.after), series_per_step_};
}

void Search::visit(std::string_view key, std::string_view value) {
  std::string name = selection_.prefix + std::string(key);
  if (!selection_.includes(name)) return;
  search(name, value) ? void(last_ = std::move(name)) : end_page();
}

void Search::end_page_after(std::string_view name) {
  last_ = name;
  end_page();
}

// --- By name -------------------------------------------------------------------------------------

NameSearch::NameSearch(Selection selection, std::string_view text, std::size_t limit,
                       bool has_only_paused)
    : Search(std::move(selection), kRecordsPerStep),
      text_(in_lower_case(text)),
      limit_(limit),
      has_only_paused_(has_only_paused) {}

bool NameSearch::search(std::string_view name, std::string_view record) {
  if (!in_lower_case(name).contains(text_)) return true;
  StoredSeries stored = decode_record<StoredSeries>(record).value();
  if (has_only_paused_ && !stored.is_paused(totals()) && !stored.is_paused_by_operator) return true;
  if (found_.size() == limit_) return false;
  found_.push_back(OpenSeries(name, std::move(stored)).summary(totals()));
  return true;
}

// --- For a document ------------------------------------------------------------------------------

DocumentSearch::DocumentSearch(Selection selection, std::string_view text, std::size_t limit)
    : Search(std::move(selection), kSearchedSeriesPerStep),
      limit_(limit),
      spellings_(spellings_of(text)),
      counter_(spellings_.empty() ? std::nullopt : whole_number(spellings_.back())) {}

bool DocumentSearch::search(std::string_view name, std::string_view record) {
  const StoredSeries stored = decode_record<StoredSeries>(record).value();
  const Numbering numbering(stored.definition, stored.earlier);
  candidates_.push_back({std::string(name), stored.id, {}});
  Candidate& candidate = candidates_.back();
  for (const std::string& text : spellings_) {
    for (Reading& reading : readings_of(numbering, text)) {
      if (reading.place.number <= stored.highest) candidate.numbers.push_back(std::move(reading));
    }
  }
  if (counter_ && counter_ <= stored.highest) {
    candidate.numbers.push_back({{stored.last_period, *counter_}, ""});
    has_skipped_periods_ = has_skipped_periods_ || numbering.has_periods();
  }
  return true;
}

std::vector<std::string> DocumentSearch::wanted(const services::StateStore& state) const {
  std::vector<std::string> keys;
  for (const Candidate& candidate : candidates_) {
    const auto exists = [&](std::string_view key) {
      const bool is_cached = state.is_cached(key);
      const bool is_there = is_cached && state.find(key);
      if (!is_cached) keys.emplace_back(key);
      if (is_there) keys.push_back(series_key(candidate.name));
      return is_there;
    };
    for (const std::string& reference : spellings_) {
      const Key key = link_key(candidate.id, reference);
      const auto link = exists(key) ? find_record<Link>(state, key) : std::nullopt;
      if (!link || !link->number) continue;
      keys.emplace_back(line_key(candidate.id, link->period, *link->number));
    }
    for (const auto& [place, text] : candidate.numbers) {
      if (!exists(period_key(candidate.id, place.period))) continue;
      keys.emplace_back(line_key(candidate.id, place.period, place.number));
    }
  }
  return keys;
}

void DocumentSearch::look_up(const services::StateStore& state) {
  for (const Candidate& candidate : std::exchange(candidates_, {})) {
    // The series is read again, because the document may have a format that it has only just got.
    const auto find_in_series = [&](const auto& find) {
      auto stored = find_record<StoredSeries>(state, series_key(candidate.name));
      if (!stored || stored->id != candidate.id) return;
      add(candidate.name, find(OpenSeries(candidate.name, *std::move(stored))));
    };
    for (const std::string& reference : spellings_) {
      if (!state.find(link_key(candidate.id, reference))) continue;
      find_in_series([&](const OpenSeries& series) { return series.find(state, reference); });
    }
    for (const auto& number : candidate.numbers) {
      const auto period =
          find_record<StoredPeriod>(state, period_key(candidate.id, number.place.period));
      if (!period) continue;
      find_in_series([&](const OpenSeries& series) {
        return series.find_number(state, period, number.place, number.text);
      });
    }
    if (found_.size() >= limit_) return end_page_after(candidate.name);
  }
}

void DocumentSearch::add(const std::string& series, std::optional<Document> document) {
  if (!document) return;
  Found found{series, *std::move(document)};
  if (!std::ranges::contains(found_, found)) found_.push_back(std::move(found));
}

}  // namespace ticketd::series
