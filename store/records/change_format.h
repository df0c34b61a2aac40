// Changes in their encoded form.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>
#include <string_view>

#include "base/bytes.h"
#include "store/state_view.h"

namespace ticketd::store {

/// Appends the key as a string, then the varint 0 for a removal, or else the size of the value plus
/// one, and the value.
inline void write_change(ByteWriter& out, const Change& change) {
  const std::string_view value = change.value.value_or("");
  const std::size_t value_field = change.value ? value.size() + 1 : 0;
  // Most changes are so short that both varints have one byte. One append is faster than four.
  std::array<char, 128> small;
  if (const std::size_t size = change.key.size() + value.size() + 2; size <= small.size()) {
    small[0] = static_cast<char>(change.key.size());
    char* const after_key = std::copy(change.key.begin(), change.key.end(), &small[1]);
    *after_key = static_cast<char>(value_field);
    std::copy(value.begin(), value.end(), after_key + 1);
    return out.bytes({small.data(), size});
  }
  out.string(change.key);
  out.varint(value_field);
  out.bytes(value);
}

/// Returns nullopt at the end of the input, or if the input is malformed (see ByteReader::ok()).
[[gnu::always_inline]] inline std::optional<Change> read_change(ByteReader& in) {
  if (in.remaining() == 0) return std::nullopt;
  Change change{in.bytes(in.varint()), std::nullopt};
  if (const std::size_t size = in.varint(); size != 0) change.value = in.bytes(size - 1);
  return in.ok() ? std::optional(change) : std::nullopt;
}

}  // namespace ticketd::store
