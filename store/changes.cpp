#include "store/changes.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/key_order.h"
#include "services/new_records.h"

namespace ticketd::store {
namespace {

/// Sorting all entries costs about as much as this many HeapWalks.
constexpr std::size_t kWalksBeforeSorting = 16;

/// Reads all entries once, and sorts only as many as it returns.
class HeapWalk final : public RecordWalk {
 public:
  HeapWalk(const Changes& changes, const services::Range& range) {
    for (const auto& [first_byte, kind] : changes.kinds()) {
      if (!kind.lowest.starts_with(range.prefix.substr(0, 1))) continue;
      for (const Changes::Entry& entry : kind.entries) {
        const std::string_view key = entry.key;
        if (key.starts_with(range.prefix) && key > range.after) heap_.push_back(&entry);
      }
    }
    std::ranges::make_heap(heap_, Later());
  }

  std::optional<Change> next() override {
    if (heap_.empty()) return std::nullopt;
    std::ranges::pop_heap(heap_, Later());
    const Changes::Entry& entry = *heap_.back();
    heap_.pop_back();
    return Change{entry.key, entry.value()};
  }

 private:
  struct Later {
    bool operator()(const Changes::Entry* left, const Changes::Entry* right) const {
      return compare_keys(left->key, right->key) > 0;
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
    const auto [key, position] = *at_++;
    return Change{key, changes_.kind_of(key)->entries[position].value()};
  }

 private:
  const Changes& changes_;
  std::map<std::string_view, std::size_t>::const_iterator at_;
};

std::size_t Changes::Kind::position_of(const HashedKey& key) const {
  if (kKeyLess(highest, key.text) || kKeyLess(key.text, lowest)) return 0;
  if (hashed_ < entries.size()) hash_the_rest();
  const auto hash = static_cast<std::uint32_t>(key.hash());
  for (std::size_t at = hash;; ++at) {
    const Slot& slot = slots_[at & (slots_.size() - 1)];
    if (slot.entry == 0 || (slot.hash == hash && entries[slot.entry - 1].key == key.text)) {
      return slot.entry;
    }
  }
}

void Changes::Kind::hash_the_rest() const {
  if (slots_.size() < 2 * entries.size()) {
    slots_.assign(std::bit_ceil(2 * entries.capacity()), {});
    hashed_ = 0;
  }
  const std::size_t mask = slots_.size() - 1;
  while (hashed_ < entries.size()) {
    const auto hash = static_cast<std::uint32_t>(HashedKey(entries[hashed_].key).hash());
    std::size_t at = hash & mask;
    while (slots_[at].entry != 0) at = (at + 1) & mask;
    slots_[at] = {hash, static_cast<std::uint32_t>(++hashed_)};
  }
}

Changes::Entry& Changes::Kind::add(std::string_view key) {
  if (entries.empty()) lowest = key;
  if (kKeyLess(highest, key)) {
    highest = key;
  } else {
    is_sorted = false;
    if (kKeyLess(key, lowest)) lowest = key;
  }
  Entry& entry = entries.emplace_back();
  entry.key = key;
  return entry;
}

void Changes::reserve_like(const Changes& similar) {
  for (const auto& [first_byte, kind] : similar.kinds_) {
    if (kind.entries.empty()) continue;
    open_kind(first_byte).entries.reserve(std::bit_ceil(kind.entries.size()));
  }
}

Changes::Kind& Changes::open_kind(unsigned char first_byte) {
  Kind*& kind = by_first_byte_[first_byte];
  if (kind == nullptr) kind = &kinds_[first_byte];
  return *kind;
}

const Changes::Entry* Changes::find(const HashedKey& key) const {
  const Kind* kind = kind_of(key.text);
  const std::size_t position = kind == nullptr ? 0 : kind->position_of(key);
  return position == 0 ? nullptr : &kind->entries[position - 1];
}

void Changes::set(const HashedKey& key, Value value) {
  Kind& kind = open_kind(static_cast<unsigned char>(key.text.front()));
  std::size_t position = kind.position_of(key);
  if (position == 0) {
    char* const room = allocate(key.text.size());
    kind.add({room, copy_bytes(key.text, room)}).room = room;
    position = kind.entries.size();
    ++size_;
  }
  Entry& entry = kind.entries[position - 1];
  entry.value_bytes = value ? static_cast<std::uint32_t>(value->size()) : Entry::kRemoved;
  kind.has_removals_ = kind.has_removals_ || !value;
  if (!value) return;
  if (entry.value_bytes > entry.room_bytes) {
    entry.room_bytes = std::max(entry.value_bytes, 2 * entry.room_bytes);
    entry.room = allocate(entry.room_bytes);
  }
  copy_bytes(*value, entry.room);
}

[[gnu::flatten]] void Changes::set_all(const services::NewRecords& records) {
  Kind& kind = open_kind(records.first_byte());
  if (kind.has_removals_) {  // only then can a new record have an entry already
    for (const auto& at : records.places()) set(HashedKey(records.key(at)), records.value(at));
    return;
  }
  char* const copy = allocate(records.bytes().size());
  copy_bytes(records.bytes(), copy);
  for (const auto [key, value, end] : records.places()) {
    Entry& entry = kind.add({copy + key, copy + value});
    entry.room = copy + value;
    entry.value_bytes = entry.room_bytes = end - value;
  }
  ENSURE_EQ(kind.lowest.front(), kind.highest.front());
  size_ += records.places().size();
}

bool Changes::may_have_between(std::string_view first, std::string_view last) const {
  const Kind* kind = kind_of(first);
  return kind != nullptr && kind->lowest <= last && first <= kind->highest;
}

char* Changes::allocate(std::size_t bytes) {
  bytes_ += bytes;
  return static_cast<char*>(memory_.allocate(bytes, 1));
}

std::unique_ptr<RecordWalk> Changes::walk(const services::Range& range) const {
  if (++walks_ <= kWalksBeforeSorting) return std::make_unique<HeapWalk>(*this, range);
  for (const auto& [first_byte, kind] : kinds_) {
    for (std::size_t& i = kind.in_sorted_; i < kind.entries.size(); ++i) {
      sorted_.emplace(kind.entries[i].key, i);
    }
  }
  return std::make_unique<Walk>(*this, range);
}

}  // namespace ticketd::store
