// Changes in their encoded form.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

#include "base/bytes.h"
#include "store/state_view.h"

namespace ticketd::store {

/// Appends the key as a string, then the varint 0 for a removal, or else the size of the value plus
/// one, and the value.
inline void write_change(ByteWriter& out, const Change& change) {
  out.string(change.key);
  out.varint(change.value ? change.value->size() + 1 : 0);
  if (change.value) out.bytes(*change.value);
}

/// Returns nullopt at the end of the input, or if the input is malformed (see ByteReader::ok()).
inline std::optional<Change> read_change(ByteReader& in) {
  if (in.remaining() == 0) return std::nullopt;
  Change change{in.bytes(in.varint()), std::nullopt};
  if (const std::size_t size = in.varint(); size != 0) change.value = in.bytes(size - 1);
  return in.ok() ? std::optional(change) : std::nullopt;
}

}  // namespace ticketd::store
