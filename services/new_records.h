// Many records in one piece of memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "base/bytes.h"

namespace ticketd::services {

/// Like ByteWriter::varint(), for memory that is known to be large enough. Returns the end.
inline char* write_varint(std::uint64_t value, char* to) {
  for (; value >= 0x80; value >>= 7) *to++ = static_cast<char>(value | 0x80);
  *to = static_cast<char>(value);
  return to + 1;
}

/// Records that do not exist yet, and whose keys have the same first byte. A command collects them
/// for StateStore::insert_all(), which is much faster than an insert() for each. They are stored as
/// record_hash() reads them, so nothing is copied to hash them.
class NewRecords {
 public:
  /// The offsets in bytes() at which a record's key and value begin, and at which it ends.
  struct Place {
    std::uint32_t key = 0, value = 0, end = 0;
  };

  /// Adds a record whose key is `prefix` followed by `rest`. `write_value` gets the address of room
  /// for `value_bytes_max`, and returns the end of what it has written there.
  void add(std::string_view prefix, std::string_view rest, std::size_t value_bytes_max,
           const auto& write_value) {
    const std::size_t key_bytes = prefix.size() + rest.size();
    const std::size_t needed = size_ + kVarintBytesMax + key_bytes + value_bytes_max;
    if (needed > memory_.size()) memory_.resize(2 * needed);
    char* const start = memory_.data();
    char* const key = write_varint(key_bytes, start + size_);
    char* const end = write_value(copy_bytes(rest, copy_bytes(prefix, key)));
    Place& place = places_.emplace_back();
    place.key = static_cast<std::uint32_t>(key - start);
    place.value = static_cast<std::uint32_t>(place.key + key_bytes);
    place.end = size_ = static_cast<std::uint32_t>(end - start);
  }
  /// Keeps the memory.
  void clear() {
    size_ = 0;
    places_.clear();
  }

  /// Requires at least one record, as do the functions that store them.
  unsigned char first_byte() const { return static_cast<unsigned char>(key(places_.at(0))[0]); }
  std::string_view bytes() const { return between(0, size_); }
  const std::vector<Place>& places() const { return places_; }
  std::string_view key(const Place& at) const { return between(at.key, at.value); }
  std::string_view value(const Place& at) const { return between(at.value, at.end); }
  /// Returns the sum of their record_hash().
  std::uint64_t digest() const;

 private:
  std::string_view between(std::size_t begin, std::size_t end) const {
    return {memory_.data() + begin, end - begin};
  }

  std::vector<char> memory_;
  std::uint32_t size_ = 0;
  std::vector<Place> places_;
};

}  // namespace ticketd::services
