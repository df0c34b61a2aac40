#include "store/records/lookup.h"

#include <algorithm>
#include <span>

#include "store/records/merged_walk.h"

namespace ticketd::store {
namespace {

/// The key itself stays outside, so that its miss counts toward a filter.
Gap gap_after(const std::string& key, const StateView& table, const DeferredChanges& deferred) {
  const services::Range rest{key.substr(0, 1), key};
  MergedWalk walk(deferred.on_top_of(table.walk(rest), rest), rest.prefix);
  const std::optional<Change> next = walk.next();
  return {key + '\0',
          next ? std::string(next->key) : std::string(1, static_cast<char>(key[0] + 1))};
}

}  // namespace

[[gnu::flatten]] void Gap::begin_after(const Changes::Kind& changes) {
  if (changes.lowest >= end) return;
  for (auto entry = changes.entries.rbegin();
       entry != changes.entries.rend() && !kKeyLess(changes.highest, first); ++entry) {
    if (contains(entry->key)) first.assign(entry->key) += '\0';
  }
}

void Lookup::run(const StateView& table) {
  std::ranges::sort(std::span(keys).first(to_read), kKeyLess);  // neighbors share pages
  values.resize(to_read);
  for (std::size_t i = 0; i < to_read; ++i) {
    const std::string& key = keys[i];
    if (std::ranges::any_of(gaps, [&key](const Gap& gap) { return gap.contains(key); })) continue;
    const std::optional<Change> change = deferred.find(HashedKey(key));
    values[i] = change ? change->value : table.get(key);
    if (values[i] || ++misses % kMissesPerGap != 0) continue;
    if (gaps.size() < kGapsMax && !filtered[static_cast<unsigned char>(key[0])]) {
      gaps.push_back(gap_after(key, table, deferred));
    }
  }
}

void Lookup::update(const Changes& stored) {
  for (std::size_t i = 0; i < to_read && stored.size() > 0; ++i) {
    if (const Changes::Entry* entry = stored.find(HashedKey(keys[i]))) values[i] = entry->value();
  }
  for (Gap& gap : gaps) {
    for (const auto& [first_byte, kind] : stored.kinds()) gap.begin_after(kind);
  }
}

}  // namespace ticketd::store
