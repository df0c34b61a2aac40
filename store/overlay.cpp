#include "store/overlay.h"

#include <algorithm>
#include <span>
#include <utility>

#include "base/check.h"
#include "services/limits.h"
#include "services/new_records.h"
#include "store/files/durable.h"
#include "store/records/merged_walk.h"

namespace ticketd::store {
namespace {

/// A list that skips more removals than this is slow.
constexpr std::size_t kSkippedRemovalsMax = 1'000;
/// If more is stored during a lookup, the event loop reads its records again.
constexpr std::size_t kRecentlyStoredBytesMax = 16 << 20;

void ensure_storable(std::string_view key, std::string_view value) {
  ENSURE(!key.empty() && key.front() != kReservedKind && !key.starts_with(kSegmentRows));
  ENSURE_LE(key.size(), services::kMaxKeyBytes);
  ENSURE_LE(value.size(), services::kMaxValueBytes);
}

}  // namespace

Overlay::Overlay(std::unique_ptr<StateView> view, std::uint64_t generation, std::size_t cache_bytes)
    : view_(std::move(view)),
      generation_(generation),
      deferred_(require_intact(DeferredChanges::load(*view_->walk(DeferredChanges::rows())))),
      cache_(cache_bytes) {}

// --- One record ----------------------------------------------------------------------------------

std::optional<std::string> Overlay::find(std::string_view key) {
  const HashedKey hashed(key);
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
  if (!stored) count_miss(key.text);
  return std::optional<std::string>(stored);
}

[[gnu::flatten]] void Overlay::put(std::string_view key, std::string_view value) {
  change(key, value);
}

[[gnu::flatten]] void Overlay::put_all(const services::NewRecords& records) {
  for (const auto& at : records.places()) ensure_storable(records.key(at), records.value(at));
  unsettled_ = true;
  known_keys_.add_all(records);
  current_->set_all(records);
}

void Overlay::remove(std::string_view key) { change(key, std::nullopt); }

void Overlay::change(std::string_view key, Changes::Value value) {
  ensure_storable(key, value.value_or(""));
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

bool Overlay::is_cached(std::string_view key) {
  const HashedKey hashed(key);
  return known_keys_.is_absent(hashed) || is_in_gap(key) || find_change(hashed) != nullptr ||
         cache_.holds(hashed);
}

[[gnu::flatten]] std::vector<std::size_t> Overlay::select_possible(
    std::span<const std::string_view> keys) {
  std::vector<std::size_t> possible = known_keys_.select_possible(keys);
  std::erase_if(possible, [&](std::size_t i) {
    return is_in_gap(keys[i]) && find_change(HashedKey(keys[i])) == nullptr;
  });
  return possible;
}

bool Overlay::may_have_between(std::string_view first, std::string_view last) {
  const auto has_both = [&](const Gap& gap) { return gap.contains(first) && gap.contains(last); };
  return std::ranges::none_of(gaps_, has_both) || current_->may_have_between(first, last) ||
         (frozen_ != nullptr && frozen_->may_have_between(first, last));
}

Lookup Overlay::begin_lookup(std::vector<std::string> keys) {
  const auto cached = std::ranges::stable_partition(
      keys, [this](const std::string& key) { return !is_cached(key); });
  const std::size_t to_read = keys.size() - cached.size();
  ++lookups_;
  return {std::move(keys), to_read, deferred_, known_keys_.covered(), misses_, version_};
}

/// The lookup may have seen the table after any checkpoint since it began, including the running
/// one. These tables differ only in keys that their changes, or the deferred ones, override.
void Overlay::end_lookup(Lookup lookup) {
  if (lookup.values.size() < lookup.to_read ||
      version_ - lookup.version > recently_stored_.size()) {
    lookup = {std::move(lookup.keys), lookup.to_read, deferred_, lookup.filtered, misses_,
              version_};
    lookup.run(*view_);
  }
  // Lookups end in order, so no other one needs the older changes.
  const auto since = static_cast<std::ptrdiff_t>(version_ - lookup.version);
  recently_stored_.erase(recently_stored_.begin(), recently_stored_.end() - since);
  for (const auto& stored : recently_stored_) lookup.update(*stored);
  if (--lookups_ == 0) recently_stored_.clear();
  gaps_.insert(gaps_.begin(), lookup.gaps.begin(), lookup.gaps.end());
  gaps_.resize(std::min(gaps_.size(), 2 * Lookup::kGapsMax));
  for (std::size_t i = 0; i < lookup.keys.size(); ++i) {
    const HashedKey key(lookup.keys[i]);
    if (known_keys_.is_absent(key) || is_in_gap(key.text) || cache_.find(key) != nullptr) continue;
    if (const Changes::Entry* changed = find_change(key)) {
      cache_.keep(key, std::optional<std::string>(changed->value()));
    } else if (i >= lookup.to_read) {  // evicted in the meantime
      cache_.keep(key, find_stored(key));
    } else {
      if (!lookup.values[i]) count_miss(key.text);
      cache_.keep(key, std::move(lookup.values[i]));
    }
  }
}

void Overlay::count_miss(std::string_view key) {
  ++misses_;
  known_keys_.missed(key);
}

void Overlay::keep_for_lookups(std::shared_ptr<const Changes> stored) {
  recently_stored_.push_back(std::move(stored));
  std::size_t bytes = 0;
  for (const auto& each : recently_stored_) bytes += sizeof(Changes) + each->bytes();
  if (bytes > kRecentlyStoredBytesMax) recently_stored_.clear();
}

std::shared_ptr<KnownKeys::Scan> Overlay::begin_scan(std::uint64_t misses) {
  if (!known_keys_.needs_scan(misses)) return nullptr;
  std::shared_ptr<KnownKeys::Scan> scan = known_keys_.begin_scan(misses, deferred_);
  for (const Changes* changes : {frozen_.get(), static_cast<const Changes*>(current_.get())}) {
    if (changes == nullptr) continue;
    for (const auto& [first_byte, kind] : changes->kinds()) {
      for (const Changes::Entry& entry : kind.entries) known_keys_.add(HashedKey(entry.key));
    }
  }
  return scan;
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
  std::erase_if(gaps_, [this](const Gap& gap) {
    return known_keys_.covered()[static_cast<unsigned char>(gap.first.front())];
  });
  for (const auto& [first_byte, kind] : frozen_->kinds()) {
    if (kind.entries.empty()) continue;
    for (Gap& gap : gaps_) gap.begin_after(kind);
    if (!cache_.may_hold_from(kind.lowest)) continue;
    // In one loop, these lookups are much faster than one with each change.
    for (const Changes::Entry& entry : kind.entries) {
      cache_.renew(HashedKey(entry.key), entry.value());
    }
  }
  ++version_;
  if (lookups_ > 0) keep_for_lookups(frozen_);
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
  recently_stored_.clear();
  ++version_;
  cache_.clear();
  unsettled_ = false;
  generation_ = generation;
  renew();
}

}  // namespace ticketd::store
