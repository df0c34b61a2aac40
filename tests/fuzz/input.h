// Helpers for the fuzz targets of binary formats: they read numbers from the input, and write valid
// hashes into it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/bytes.h"

namespace ticketd {

inline std::string_view as_text(const std::uint8_t* data, std::size_t size) {
  return {reinterpret_cast<const char*>(data), size};
}

/// Overwrites eight bytes at `offset` with the number, in little-endian order. Requires that
/// `bytes` is long enough.
inline void put_u64(std::string& bytes, std::size_t offset, std::uint64_t value) {
  ByteWriter out;
  out.u64(value);
  bytes.replace(offset, out.size(), out.view());
}

/// Flips bits in `bytes`, as the rest of the input specifies. Each change is a u16 offset followed
/// by a u8 mask.
inline void damage(ByteReader& in, std::string& bytes) {
  while (in.remaining() >= 3 && !bytes.empty()) {
    char& byte = bytes[in.u16() % bytes.size()];
    byte = static_cast<char>(byte ^ static_cast<char>(in.u8()));
  }
}

}  // namespace ticketd
