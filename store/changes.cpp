#include "store/changes.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "store/records/key_order.h"

namespace ticketd::store {
namespace {

/// Sorting all entries costs about as much as this many HeapWalks.
constexpr std::size_t kWalksBeforeSorting = 16;

/// Reads all entries once, and sorts only as many as it returns.
class HeapWalk final : public RecordWalk {
 public:
  HeapWalk(const std::vector<Changes::Entry>& entries, const services::Range& range) {
    for (const Changes::Entry& entry : entries) {
      const std::string_view key = entry.key.text;
      if (key.starts_with(range.prefix) && key > range.after) heap_.push_back(&entry);
    }
    std::ranges::make_heap(heap_, Later());
  }

  std::optional<Change> next() override {
    if (heap_.empty()) return std::nullopt;
    std::ranges::pop_heap(heap_, Later());
    const Changes::Entry& entry = *heap_.back();
    heap_.pop_back();
    return Change{entry.key.text, entry.value()};
  }

 private:
  struct Later {
    bool operator()(const Changes::Entry* left, const Changes::Entry* right) const {
      return compare_keys(left->key.text, right->key.text) > 0;
    }
  };

  std::vector<const Changes::Entry*> heap_;
};

}  // namespace

class Changes::Walk final : public RecordWalk {
 public:
  Walk(const Changes& changes, const services::Range& range)
      : changes_(changes),
        at_(range.after < range.prefix ? changes.sorted_.lower_bound(range.prefix)
                                       : changes.sorted_.upper_bound(range.after)) {}

  std::optional<Change> next() override {
    if (at_ == changes_.sorted_.end()) return std::nullopt;
    const Entry& entry = changes_.entries_[at_++->second];
    return Change{entry.key.text, entry.value()};
  }

 private:
  const Changes& changes_;
  std::map<std::string_view, std::size_t>::const_iterator at_;
};

Changes::Changes(std::size_t expected) : slots_(std::bit_ceil(2 * expected + 2)) {
  entries_.reserve(slots_.size() / 2);
}

std::size_t Changes::slot_of(const HashedKey& key) const {
  const auto hash = static_cast<std::uint32_t>(key.hash);
  for (std::size_t at = hash;; ++at) {
    at &= slots_.size() - 1;
    const Slot& slot = slots_[at];
    if (slot.entry == 0 || (slot.hash == hash && entries_[slot.entry - 1].key.text == key.text))
      return at;
  }
}

const Changes::Entry* Changes::find(const HashedKey& key) const {
  const Slot& slot = slots_[slot_of(key)];
  return slot.entry == 0 ? nullptr : &entries_[slot.entry - 1];
}

void Changes::set(const HashedKey& key, Value value) {
  if (2 * entries_.size() == slots_.size()) grow();
  Slot& slot = slots_[slot_of(key)];
  if (slot.entry == 0) {
    char* const copy = allocate(key.text.size());
    entries_.push_back({key, copy});
    entries_.back().key.text = {copy, key.text.copy(copy, key.text.size())};
    slot = {static_cast<std::uint32_t>(key.hash), static_cast<std::uint32_t>(entries_.size())};
  }
  Entry& entry = entries_[slot.entry - 1];
  entry.value_bytes = value ? static_cast<std::uint32_t>(value->size()) : Entry::kRemoved;
  if (!value) return;
  if (entry.value_bytes > entry.room_bytes) {
    entry.room_bytes = std::max(entry.value_bytes, 2 * entry.room_bytes);
    entry.room = allocate(entry.room_bytes);
  }
  value->copy(entry.room, value->size());
}

char* Changes::allocate(std::size_t bytes) {
  bytes_ += bytes;
  return static_cast<char*>(memory_.allocate(bytes, 1));
}

void Changes::grow() {
  slots_.assign(2 * slots_.size(), {});
  std::uint32_t place = 0;
  for (const Entry& entry : entries_) {
    slots_[slot_of(entry.key)] = {static_cast<std::uint32_t>(entry.key.hash), ++place};
  }
}

std::unique_ptr<RecordWalk> Changes::walk(const services::Range& range) const {
  if (++walks_ <= kWalksBeforeSorting) return std::make_unique<HeapWalk>(entries_, range);
  for (std::size_t i = sorted_.size(); i < entries_.size(); ++i)
    sorted_.emplace(entries_[i].key.text, i);
  return std::make_unique<Walk>(*this, range);
}

}  // namespace ticketd::store
