#include "services/series/reads/scan.h"

#include "services/series/reads/reads.h"

namespace ticketd::series {

services::Needs Scan::needs(const services::StateStore& state) const {
  services::Needs needs{.range = range_};
  needs.keys = totals_ ? wanted(state) : std::vector{std::string(kTotalsKey)};
  if (!name_.empty()) needs.keys.push_back(series_key(name_));
  std::erase_if(needs.keys, [&state](const std::string& key) { return state.is_cached(key); });
  return needs;
}

/// Each step does this, because its records may have a format that the series has only just got.
bool Scan::open_series(const services::StateStore& state) {
  auto stored = find_record<StoredSeries>(state, series_key(name_));
  const bool exists = stored && (!series_ || series_->stored.id == stored->id);
  series_.reset();
  if (exists) series_.emplace(name_, *std::move(stored));
  return exists;
}

bool Scan::step(const services::StateStore& state, bool is_late) {
  const bool is_first = !totals_;
  if (is_first) totals_ = totals_of(state);
  if (!name_.empty() && !open_series(state)) return false;
  if (is_first) {
    range_ = begin();
    return true;
  }
  look_up(state);
  if (!range_) return false;
  std::vector<services::Record> records = state.list(*range_);
  for (const auto& [key, value] : records) {
    visit(std::string_view(key).substr(range_->prefix.size()), value);
    if (has_more_) return true;
  }
  if (records.size() < range_->limit) {
    range_.reset();
  } else if (is_late && may_end_page()) {
    end_page();
  } else {
    range_->after = std::move(records.back().key);
  }
  return true;
}

void Scan::end_page() {
  has_more_ = true;
  range_.reset();
}

}  // namespace ticketd::series
