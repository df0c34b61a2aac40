#include "store/record_cache.h"

#include <utility>

namespace ticketd::store {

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
  recent_.filter.add(key.hash);
  return recent_.map.insert(older_.map.extract(found)).position;
}

const std::optional<std::string>* RecordCache::find(const HashedKey& key) {
  const auto found = find_recent(key);
  return found == recent_.map.end() ? nullptr : &found->second;
}

void RecordCache::keep(const HashedKey& key, std::optional<std::string> value) {
  recent_.bytes += bytes_of(key.text, value);
  recent_.filter.add(key.hash);
  const auto [place, is_new] = recent_.map.try_emplace(std::string(key.text));
  if (!is_new) recent_.bytes -= bytes_of(place->first, place->second);
  place->second = std::move(value);
}

void RecordCache::renew(const HashedKey& key, const std::optional<std::string>& value) {
  const auto held = find_recent(key);
  if (held == recent_.map.end()) return;
  recent_.bytes -= bytes_of(key.text, held->second);
  recent_.bytes += bytes_of(key.text, value);
  held->second = value;
}

void RecordCache::trim() {
  if (recent_.bytes > bytes_max_ / 2) {
    older_ = std::exchange(recent_, Generation(bytes_max_));
  }
}

void RecordCache::clear() {
  recent_ = Generation(bytes_max_);
  older_ = Generation(bytes_max_);
}

}  // namespace ticketd::store
