#include "services/series/searches.h"

#include <algorithm>
#include <charconv>

#include "services/series/checks.h"

namespace ticketd::series {

namespace {

/// Fewer than kRecordsPerStep, because each series takes several lookups.
constexpr std::size_t kSearchedSeriesPerStep = 128;

/// Replaces the ASCII letters of the case that begins with `from`.
std::string with_case(std::string_view text, char from, char to) {
  std::string changed(text);
  for (char& letter : changed) {
    if (letter >= from && letter < from + 26) letter = static_cast<char>(letter - from + to);
  }
  return changed;
}

std::string in_lower_case(std::string_view text) { return with_case(text, 'A', 'a'); }
std::string in_upper_case(std::string_view text) { return with_case(text, 'a', 'A'); }

}  // namespace

std::vector<std::string> spellings_of(std::string_view typed) {
  std::string_view text = typed;
  text.remove_prefix(std::min(text.find_first_not_of(" \t"), text.size()));
  text = text.substr(0, text.find_last_not_of(" \t") + 1);
  std::vector<std::string> spellings;
  for (const std::string& each :
       {std::string(typed), std::string(text), in_lower_case(text), in_upper_case(text)}) {
    if (check_reference(each) && std::ranges::find(spellings, each) == spellings.end()) {
      spellings.push_back(each);
    }
  }
  return spellings;
}

std::optional<std::uint64_t> counter_in(std::string_view text) {
  std::uint64_t counter = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), counter);
  const bool is_number = error == std::errc() && end == text.data() + text.size();
  return is_number ? std::optional(counter) : std::nullopt;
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

NameSearch::NameSearch(Selection selection, std::string_view text, std::size_t limit)
    : Search(std::move(selection), kRecordsPerStep), text_(in_lower_case(text)), limit_(limit) {}

bool NameSearch::search(std::string_view name, std::string_view record) {
  if (in_lower_case(name).find(text_) == std::string::npos) return true;
  if (found_.size() == limit_) return false;
  found_.push_back(OpenSeries(name, decode_record<StoredSeries>(record).value()).summary(totals()));
  return true;
}

// --- For a document ------------------------------------------------------------------------------

DocumentSearch::DocumentSearch(Selection selection, std::string_view text, std::size_t limit)
    : Search(std::move(selection), kSearchedSeriesPerStep),
      limit_(limit),
      spellings_(spellings_of(text)),
      counter_(spellings_.empty() ? std::nullopt : counter_in(spellings_.back())) {}

bool DocumentSearch::search(std::string_view name, std::string_view record) {
  Candidate& candidate =
      candidates_.emplace_back(name, decode_record<StoredSeries>(record).value());
  const StoredSeries& stored = candidate.series.stored;
  const Numbering& numbering = candidate.series.numbering;
  for (const std::string& text : spellings_) {
    std::optional<PrintedNumber> printed = numbering.read(text);
    if (printed && printed->place.number <= stored.highest) {
      candidate.numbers.emplace_back(std::move(printed->place), text);
    }
  }
  if (counter_ && counter_ <= stored.highest) {
    candidate.numbers.emplace_back(Place{stored.last_period, *counter_}, "");
    has_skipped_periods_ = has_skipped_periods_ || numbering.has_periods();
  }
  return true;
}

std::vector<std::string> DocumentSearch::wanted(const services::StateStore& state) const {
  std::vector<std::string> keys;
  for (const Candidate& candidate : candidates_) {
    const std::uint64_t id = candidate.series.stored.id;
    for (const std::string& reference : spellings_) {
      const Key key = link_key(id, reference);
      if (!state.is_cached(key)) {
        keys.emplace_back(key);
      } else if (const auto link = find_record<Link>(state, key); link && link->number) {
        keys.emplace_back(line_key(id, link->period, *link->number));
      }
    }
    for (const auto& [place, text] : candidate.numbers) {
      std::string key = period_key(id, place.period);
      if (!state.is_cached(key)) {
        keys.push_back(std::move(key));
      } else if (state.find(key)) {
        keys.emplace_back(line_key(id, place.period, place.number));
      }
    }
  }
  return keys;
}

void DocumentSearch::look_up(const services::StateStore& state) {
  for (const Candidate& candidate : candidates_) {
    const OpenSeries& series = candidate.series;
    for (const std::string& reference : spellings_) add(candidate, series.find(state, reference));
    for (const auto& [place, text] : candidate.numbers) {
      const auto period =
          find_record<StoredPeriod>(state, period_key(series.stored.id, place.period));
      add(candidate, series.find_number(state, period, place, text));
    }
    if (found_.size() >= limit_) {
      end_page_after(candidate.name);
      break;
    }
  }
  candidates_.clear();
}

void DocumentSearch::add(const Candidate& candidate, std::optional<Document> document) {
  if (!document) return;
  Found found{candidate.name, *std::move(document)};
  if (std::ranges::find(found_, found) == found_.end()) found_.push_back(std::move(found));
}

}  // namespace ticketd::series
