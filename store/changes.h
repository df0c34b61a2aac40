// Changed records that are not in the database yet.
#pragma once

#include <array>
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
/// nothing is set anymore, another thread may read the public fields of kinds().
class Changes {
 public:
  /// nullopt if the record was removed.
  using Value = std::optional<std::string_view>;
  struct Entry {
    static constexpr std::uint32_t kRemoved = 0xffff'ffff;

    std::string_view key;
    /// The memory of the value, which a later value reuses if it fits.
    char* room = nullptr;
    std::uint32_t room_bytes = 0, value_bytes = kRemoved;

    Value value() const { return value_bytes == kRemoved ? Value() : Value({room, value_bytes}); }
  };

  /// The changes whose keys have the same first byte. A key above all others is known to be new, so
  /// ascending keys enter the hash table only if a lookup needs them.
  class Kind {
   public:
    /// In the order in which the keys first changed.
    std::vector<Entry> entries;
    std::string_view lowest, highest;
    bool is_sorted = true;

   private:
    friend Changes;
    /// A slot of a hash table with linear probing. Its hash spares most reads of entries.
    struct Slot {
      std::uint32_t hash = 0;
      /// The position in `entries` plus one, or 0 if the slot is free.
      std::uint32_t entry = 0;
    };

    /// Returns the key's position in `entries` plus one, or 0.
    std::size_t position_of(const HashedKey& key) const;
    void hash_the_rest() const;
    /// Adds an entry for a new key, which must outlive this object.
    Entry& add(std::string_view key);

    /// The size is a power of two, and at most half of the slots are used.
    mutable std::vector<Slot> slots_;
    /// How many entries are in slots_, and in Changes::sorted_.
    mutable std::size_t hashed_ = 0, in_sorted_ = 0;
    bool has_removals_ = false;
  };

  /// Reserves room for as many keys as `similar` has.
  void reserve_like(const Changes& similar);

  /// Returns null if the key has not changed. The result is valid until set().
  const Entry* find(const HashedKey& key) const;
  void set(const HashedKey& key, Value value);
  void set_all(const services::NewRecords& records);
  /// See Records::may_have_between().
  bool may_have_between(std::string_view first, std::string_view last) const;
  std::size_t size() const { return size_; }
  /// Memory for the keys and values, including replaced values.
  std::size_t bytes() const { return bytes_; }

  /// By their first byte. A kind may have no entries.
  const std::map<unsigned char, Kind>& kinds() const { return kinds_; }
  /// Starts at the beginning of `range`, but may go on after its end. Valid until set().
  std::unique_ptr<RecordWalk> walk(const services::Range& range) const;

 private:
  class Walk;

  const Kind* kind_of(std::string_view key) const {
    return key.empty() ? nullptr : by_first_byte_[static_cast<unsigned char>(key.front())];
  }
  Kind& open_kind(unsigned char first_byte);
  char* allocate(std::size_t bytes);

  std::pmr::monotonic_buffer_resource memory_;
  std::map<unsigned char, Kind> kinds_;
  std::array<Kind*, 256> by_first_byte_{};
  /// The positions of the first entries of each kind. walk() adds the rest if lists are frequent.
  mutable std::map<std::string_view, std::size_t> sorted_;
  mutable std::size_t walks_ = 0;
  std::size_t size_ = 0, bytes_ = 0;
};

}  // namespace ticketd::store
