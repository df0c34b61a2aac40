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
    return Change{entry.key.text, entry.value};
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
    return Change{entry.key.text, entry.value};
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

const Changes::Value* Changes::find(const HashedKey& key) const {
  const Slot& slot = slots_[slot_of(key)];
  return slot.entry == 0 ? nullptr : &entries_[slot.entry - 1].value;
}

void Changes::set(const HashedKey& key, Value value) {
  if (2 * entries_.size() == slots_.size()) grow();
  Slot& slot = slots_[slot_of(key)];
  if (slot.entry == 0) {
    auto* copy = static_cast<char*>(keys_.allocate(key.text.size(), 1));
    entries_.push_back({key, std::nullopt});
    entries_.back().key.text = {copy, key.text.copy(copy, key.text.size())};
    slot = {static_cast<std::uint32_t>(key.hash), static_cast<std::uint32_t>(entries_.size())};
    bytes_ += key.text.size();
  }
  Value& stored = entries_[slot.entry - 1].value;
  bytes_ -= stored ? stored->size() : 0;
  bytes_ += value ? value->size() : 0;
  stored = std::move(value);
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
