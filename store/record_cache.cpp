#include "store/record_cache.h"

#include <utility>

namespace ticketd::store {

void RecordCache::Generation::added(const HashedKey& key) {
  if (map.size() <= filter.capacity()) return filter.add(key.hash());
  filter = KeyFilter(2 * map.size());
  for (const auto& [each, value] : map) filter.add(HashedKey(each).hash());
}

bool RecordCache::holds(const HashedKey& key) {
  return recent_.find(key) != recent_.map.end() || older_.find(key) != older_.map.end();
}

RecordCache::Map::iterator RecordCache::find_recent(const HashedKey& key) {
  if (const auto found = recent_.find(key); found != recent_.map.end()) {
    return found;
  }
  const auto found = older_.find(key);
  if (found == older_.map.end()) {
    return recent_.map.end();
  }
  const std::size_t bytes = bytes_of(found->first, found->second);
  older_.bytes -= bytes;
  recent_.bytes += bytes;
  const auto moved = recent_.map.insert(older_.map.extract(found)).position;
  recent_.added(key);
  return moved;
}

const std::optional<std::string>* RecordCache::find(const HashedKey& key) {
  const auto found = find_recent(key);
  return found == recent_.map.end() ? nullptr : &found->second;
}

void RecordCache::keep(const HashedKey& key, std::optional<std::string> value) {
  if (!may_hold_from(key.text)) highest_[key.text.front()] = key.text;
  recent_.bytes += bytes_of(key.text, value);
  const auto [place, is_new] = recent_.map.try_emplace(std::string(key.text));
  if (is_new) {
    recent_.added(key);
  } else {
    recent_.bytes -= bytes_of(place->first, place->second);
  }
  place->second = std::move(value);
}

[[gnu::flatten]] void RecordCache::renew(const HashedKey& key,
                                         std::optional<std::string_view> value) {
  const auto held = find_recent(key);
  if (held == recent_.map.end()) return;
  recent_.bytes -= bytes_of(key.text, held->second);
  recent_.bytes += bytes_of(key.text, value);
  held->second = value;
}

void RecordCache::trim() {
  if (recent_.bytes > bytes_max_ / 2) {
    evicted_ = std::exchange(older_, std::exchange(recent_, Generation()));
    recent_.map.reserve(older_.map.size());
    recent_.filter = KeyFilter(older_.filter.capacity());
  }
  while (evicted_.bytes + recent_.bytes > bytes_max_ / 2) {
    const auto record = evicted_.map.extract(evicted_.map.begin());
    evicted_.bytes -= bytes_of(record.key(), record.mapped());
  }
}

void RecordCache::clear() {
  recent_ = Generation();
  older_ = Generation();
  evicted_ = Generation();
}

}  // namespace ticketd::store
