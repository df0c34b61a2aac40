#pragma once

#include <endian.h>

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>
#include <utility>

namespace ticketd {

/// Maximum size of a varint: 64 bits, with seven in each byte.
inline constexpr std::size_t kVarintBytesMax = 10;

/// Like memcpy(), but returns the end of the copy. Most keys and fields are so short that the call
/// would cost more than the copy, so it moves their two ends, which may overlap.
[[gnu::flatten]] inline char* copy_bytes(std::string_view from, char* to) {
  const std::size_t size = from.size();
  const auto copy_ends = [&](std::size_t bytes) {
    std::memcpy(to, from.data(), bytes);
    std::memcpy(to + size - bytes, from.data() + size - bytes, bytes);
  };
  if (size > 32) {
    std::memcpy(to, from.data(), size);
  } else if (size >= 16) {
    copy_ends(16);
  } else if (size >= 8) {
    copy_ends(8);
  } else if (size >= 4) {
    copy_ends(4);
  } else if (size > 0) {
    to[size / 2] = from[size / 2];
    copy_ends(1);
  }
  return to + size;
}

/// Appends encoded values to a string. Integers are little-endian. A varint is an unsigned LEB128:
/// seven bits in each byte, lowest first, with the top bit set in all bytes except the last.
class ByteWriter {
 public:
  ByteWriter() = default;
  /// Reuses the memory of `room`, and drops its contents.
  explicit ByteWriter(std::string room) : out_(std::move(room)) {}
  ByteWriter(const ByteWriter&) = default;
  ByteWriter(ByteWriter&& other) noexcept
      : out_(std::move(other.out_)), size_(std::exchange(other.size_, 0)) {}
  ByteWriter& operator=(ByteWriter other) noexcept {
    out_.swap(other.out_);
    size_ = other.size_;
    return *this;
  }

  void u8(std::uint8_t value) { *extend(1) = static_cast<char>(value); }
  void u16(std::uint16_t value);
  void u32(std::uint32_t value);
  void u64(std::uint64_t value);
  void varint(std::uint64_t value) {
    for (; value >= 0x80; value >>= 7) u8(static_cast<std::uint8_t>(value | 0x80));
    u8(static_cast<std::uint8_t>(value));
  }

  /// Appends the bytes without their length. The reader must know the length.
  void bytes(std::string_view value) {
    if (value.size() > out_.size() - size_) return append(value);
    copy_bytes(value, extend(value.size()));
  }

  /// Appends the length as a varint, then the bytes.
  void string(std::string_view value) {
    varint(value.size());
    bytes(value);
  }

  /// Appends `count` bytes, which the caller must fill.
  char* extend(std::size_t count) {
    if (count > out_.size() - size_) make_room(count);
    return out_.data() + std::exchange(size_, size_ + count);
  }

  /// Reserves memory for a total of `bytes` bytes.
  void reserve(std::size_t bytes) { out_.reserve(bytes); }

  /// Drops the contents, and keeps the memory.
  void clear() { size_ = 0; }

  std::size_t size() const { return size_; }
  std::string_view view() const { return {out_.data(), size_}; }

  /// Returns everything written so far, and starts over with an empty string.
  [[nodiscard]] std::string take();

 private:
  template <class Unsigned>
  void little_endian(Unsigned value);
  void append(std::string_view value);
  void make_room(std::size_t count);

  /// Has some unused bytes after size_, so that most writes need no call.
  std::string out_;
  std::size_t size_ = 0;
};

/// Reads values that a ByteWriter has written. The input may be untrusted: reads never go past its
/// end.
///
/// After the first truncated or malformed value, ok() is false, remaining() is 0, and every read
/// returns zero or an empty string. So a decoder can read all fields, and check ok() once before it
/// uses them. Returned views point into the input.
class ByteReader {
 public:
  explicit ByteReader(std::string_view input) : rest_(input) {}

  std::uint8_t u8();
  std::uint16_t u16();
  std::uint32_t u32();
  std::uint64_t u64();

  /// Accepts only the shortest encoding, so that equal values have equal bytes.
  std::uint64_t varint();

  /// Reads exactly `count` bytes.
  std::string_view bytes(std::size_t count);

  /// Reads a length, which must not exceed `length_max`, then that many bytes.
  std::string_view string(std::size_t length_max);

  /// Rejects the input. Call this for a value that was decoded correctly, but is not allowed.
  void fail() {
    ok_ = false;
    rest_ = {};
  }

  bool ok() const { return ok_; }
  std::size_t remaining() const { return rest_.size(); }

  /// Returns true if the whole input was read without an error.
  bool at_end() const { return ok_ && rest_.empty(); }

 private:
  template <class Unsigned>
  Unsigned little_endian();
  std::uint64_t long_varint();

  std::string_view rest_;
  bool ok_ = true;
};

// The following functions are inline, because they run for every field of every message.

template <class Unsigned>
Unsigned ByteReader::little_endian() {
  if (rest_.size() < sizeof(Unsigned)) {
    fail();
    return 0;
  }
  std::uint64_t encoded = 0;
  std::memcpy(&encoded, rest_.data(), sizeof(Unsigned));
  rest_.remove_prefix(sizeof(Unsigned));
  return static_cast<Unsigned>(le64toh(encoded));
}

inline std::uint8_t ByteReader::u8() { return little_endian<std::uint8_t>(); }
inline std::uint16_t ByteReader::u16() { return little_endian<std::uint16_t>(); }
inline std::uint32_t ByteReader::u32() { return little_endian<std::uint32_t>(); }
inline std::uint64_t ByteReader::u64() { return little_endian<std::uint64_t>(); }

inline std::uint64_t ByteReader::varint() {
  if (!rest_.empty() && static_cast<unsigned char>(rest_.front()) < 0x80) {
    const auto value = static_cast<unsigned char>(rest_.front());
    rest_.remove_prefix(1);
    return value;
  }
  return long_varint();
}

inline std::string_view ByteReader::bytes(std::size_t count) {
  if (count > rest_.size()) {
    fail();
    return {};
  }
  const std::string_view result = {rest_.data(), count};
  rest_.remove_prefix(count);
  return result;
}

inline std::string_view ByteReader::string(std::size_t length_max) {
  const std::uint64_t length = varint();
  if (length > length_max) {
    fail();
    return {};
  }
  return bytes(static_cast<std::size_t>(length));
}

}  // namespace ticketd
