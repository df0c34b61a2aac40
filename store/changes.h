// Changed records that are not in the database yet.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <memory_resource>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "services/records.h"
#include "store/records/hashed_key.h"
#include "store/state_view.h"

namespace ticketd::store {

/// The newest change of each key since the last checkpoint. Use on the event loop's thread. Once
/// nothing is set anymore, another thread may call entries().
class Changes {
 public:
  /// nullopt if the record was removed.
  using Value = std::optional<std::string_view>;
  struct Entry {
    static constexpr std::uint32_t kRemoved = 0xffff'ffff;

    HashedKey key;
    /// The memory of the value, which a later value reuses if it fits.
    char* room = nullptr;
    std::uint32_t room_bytes = 0, value_bytes = kRemoved;

    Value value() const { return value_bytes == kRemoved ? Value() : Value({room, value_bytes}); }
  };

  /// Reserves room for this many keys.
  explicit Changes(std::size_t expected = 0);

  /// Returns null if the key has not changed. The result is valid until set().
  const Entry* find(const HashedKey& key) const;
  void set(const HashedKey& key, Value value);
  /// Lets the processor load the memory that set() will need for this key.
  void expect(const HashedKey& key) const { load_early(&slots_[key.hash & (slots_.size() - 1)]); }
  std::size_t size() const { return entries_.size(); }
  /// Memory for the keys and values, including that of replaced values.
  std::size_t bytes() const { return bytes_; }

  /// In the order in which the keys first changed.
  const std::vector<Entry>& entries() const { return entries_; }
  /// Starts at the beginning of `range`, but may go on after its end. Valid until set().
  std::unique_ptr<RecordWalk> walk(const services::Range& range) const;

 private:
  class Walk;
  /// A slot of a hash table with linear probing. Its hash spares most reads of entries.
  struct Slot {
    std::uint32_t hash = 0;
    /// The position in entries_ plus one, or 0 if the slot is free.
    std::uint32_t entry = 0;
  };

  /// Returns the position of the key's slot, or of the free slot that it would get.
  std::size_t slot_of(const HashedKey& key) const;
  void grow();
  char* allocate(std::size_t bytes);

  std::pmr::monotonic_buffer_resource memory_;
  std::vector<Entry> entries_;
  /// The size is a power of two, and at most half of the slots are used.
  std::vector<Slot> slots_;
  /// The positions of the first entries, by key. walk() adds the rest if lists are frequent.
  mutable std::map<std::string_view, std::size_t> sorted_;
  mutable std::size_t walks_ = 0;
  std::size_t bytes_ = 0;
};

}  // namespace ticketd::store
