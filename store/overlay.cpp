#include "store/overlay.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "services/limits.h"
#include "store/files/durable.h"
#include "store/records/merged_walk.h"

namespace ticketd::store {
namespace {

/// A list that skips more removals than this is slow.
constexpr std::size_t kSkippedRemovalsMax = 1'000;

DeferredChanges deferred_in(const StateView& view) {
  Result<DeferredChanges> loaded = DeferredChanges::load(*view.walk(DeferredChanges::rows()));
  if (!loaded) fatal_damage("the database is damaged: " + loaded.error().message);
  return *std::move(loaded);
}

}  // namespace

Overlay::Overlay(std::unique_ptr<StateView> view, std::uint64_t generation, std::size_t cache_bytes)
    : view_(std::move(view)),
      generation_(generation),
      deferred_(deferred_in(*view_)),
      cache_(cache_bytes) {}

// --- One record ----------------------------------------------------------------------------------

std::optional<std::string> Overlay::find(std::string_view key) {
  const HashedKey hashed(key);
  current_->expect(hashed);  // a record that is read is often changed next
  if (known_keys_.is_absent(hashed)) {
    return std::nullopt;
  }
  if (const Changes::Entry* changed = find_change(hashed)) {
    return std::optional<std::string>(changed->value());
  }
  if (is_in_gap(key)) {
    return std::nullopt;
  }
  if (const std::optional<std::string>* cached = cache_.find(hashed)) {
    return *cached;
  }
  return find_stored(hashed);
}

bool Overlay::is_in_gap(std::string_view key) const {
  return std::ranges::any_of(gaps_, [key](const Gap& gap) { return gap.contains(key); });
}

const Changes::Entry* Overlay::find_change(const HashedKey& key) const {
  const Changes::Entry* changed = current_->find(key);
  return changed != nullptr || frozen_ == nullptr ? changed : frozen_->find(key);
}

std::optional<std::string> Overlay::find_stored(const HashedKey& key) {
  const std::optional<Change> deferred = deferred_.find(key);
  const std::optional<std::string_view> stored = deferred ? deferred->value : view_->get(key.text);
  if (!stored) known_keys_.missed(key.text);
  return std::optional<std::string>(stored);
}

[[gnu::flatten]] void Overlay::put(std::string_view key, std::string_view value) {
  ENSURE_LE(value.size(), services::kMaxValueBytes);
  change(key, value);
}

void Overlay::remove(std::string_view key) { change(key, std::nullopt); }

void Overlay::change(std::string_view key, Changes::Value value) {
  ENSURE(!key.empty() && key.front() != kReservedKind && !key.starts_with(kSegmentRows));
  ENSURE_LE(key.size(), services::kMaxKeyBytes);
  unsettled_ = true;
  const HashedKey hashed(key);
  value ? known_keys_.add(hashed) : known_keys_.remove(key);
  current_->set(hashed, value);
}

void Overlay::found_damage(const std::string& what) {
  fatal_damage("the database is damaged: " + what);
}

// --- Lists ---------------------------------------------------------------------------------------

std::vector<services::Record> Overlay::list(const services::Range& range) {
  Walks walks = deferred_.on_top_of(view_->walk(range), range);
  if (frozen_ != nullptr) walks.push_back(frozen_->walk(range));
  walks.push_back(current_->walk(range));
  MergedWalk merged(std::move(walks), range.prefix);
  std::vector<services::Record> records;
  for (std::size_t bytes = 0; records.size() < range.limit && bytes < range.bytes_max;) {
    const std::optional<RecordView> record = merged.next_record();
    if (!record) break;
    records.push_back({std::string(record->key), std::string(record->value)});
    bytes += record->value.size();
  }
  lists_are_slow_ = lists_are_slow_ || merged.skipped_removals() > kSkippedRemovalsMax;
  return records;
}

// --- Cached records ------------------------------------------------------------------------------

[[gnu::flatten]] bool Overlay::is_cached(std::string_view key) {
  const HashedKey hashed(key);
  return known_keys_.is_absent(hashed) || is_in_gap(key) || find_change(hashed) != nullptr ||
         cache_.holds(hashed);
}

void Overlay::expect(std::string_view key) {
  const HashedKey hashed(key);
  known_keys_.expect(hashed);
  current_->expect(hashed);
}

/// The lookup may have seen the table after the running checkpoint. That table differs only in keys
/// that the frozen set or the deferred changes override.
void Overlay::end_lookup(Lookup lookup) {
  if (!lookup.has_run || lookup.version != version_) {
    lookup = begin_lookup(std::move(lookup.keys));
    lookup.run(*view_);
  }
  for (auto& [position, value] : lookup.found) {
    const HashedKey key(lookup.keys[position]);
    if (const Changes::Entry* changed = find_change(key)) {
      value = changed->value();
    } else if (!value) {
      ++misses_;
      known_keys_.missed(key.text);
    }
    cache_.keep(key, std::move(value));
  }
  gaps_.insert(gaps_.begin(), lookup.gaps.begin(), lookup.gaps.end());
  gaps_.resize(std::min(gaps_.size(), 2 * Lookup::kGapsMax));
}

std::shared_ptr<KnownKeys::Scan> Overlay::begin_scan(std::uint64_t misses) {
  if (!known_keys_.needs_scan(misses)) return nullptr;
  std::shared_ptr<KnownKeys::Scan> scan = known_keys_.begin_scan(misses, deferred_);
  for (const Changes* changes : {frozen_.get(), static_cast<const Changes*>(current_.get())}) {
    if (changes == nullptr) continue;
    for (const auto& [first_byte, kind] : changes->kinds()) {
      for (const Changes::Entry& entry : kind.entries) known_keys_.add(entry.key);
    }
  }
  return scan;
}

void Overlay::end_scan(KnownKeys::Scan& scan) {
  known_keys_.end_scan(scan);
  gaps_.clear();
}

void Overlay::let_go() {
  held_ = false;
  trim();
}

void Overlay::trim() {
  if (!held_) {
    cache_.trim();
  }
}

// --- Checkpoints ---------------------------------------------------------------------------------

void Overlay::settle() {
  unsettled_ = false;
  trim();
}

std::shared_ptr<const Changes> Overlay::freeze() {
  ENSURE(!unsettled_);
  ENSURE(frozen_ == nullptr);
  frozen_ = std::exchange(current_, std::make_unique<Changes>());
  current_->reserve_like(*frozen_);
  lists_are_slow_ = false;
  return frozen_;
}

void Overlay::committed(DeferredChanges deferred) {
  for (const auto& [first_byte, kind] : frozen_->kinds()) {
    if (kind.entries.empty()) continue;
    for (Gap& gap : gaps_) gap.begin_after(kind);
    if (!cache_.may_hold_from(kind.lowest)) continue;
    // In one loop, these lookups are much faster than one with each change.
    for (const Changes::Entry& entry : kind.entries) cache_.renew(entry.key, entry.value());
  }
  ++version_;
  trim();
  deferred_ = std::move(deferred);
  frozen_ = nullptr;
  renew();
}

void Overlay::reset(std::uint64_t generation) {
  frozen_ = nullptr;
  current_ = std::make_unique<Changes>();
  deferred_ = {};
  known_keys_ = {};
  gaps_.clear();
  ++version_;
  cache_.clear();
  unsettled_ = false;
  generation_ = generation;
  renew();
}

}  // namespace ticketd::store
