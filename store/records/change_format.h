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
[[gnu::flatten]] inline void write_change(ByteWriter& out, const Change& change) {
  const std::string_view value = change.value.value_or("");
  const std::size_t value_field = change.value ? value.size() + 1 : 0;
  // Most changes are so short that both varints have one byte.
  if (const std::size_t size = change.key.size() + value.size() + 2; size <= 128) {
    char* const start = out.extend(size);
    *start = static_cast<char>(change.key.size());
    char* const after_key = copy_bytes(change.key, start + 1);
    *after_key = static_cast<char>(value_field);
    copy_bytes(value, after_key + 1);
    return;
  }
  out.string(change.key);
  out.varint(value_field);
  out.bytes(value);
}

/// Returns nullopt at the end of the input, or if the input is malformed (see ByteReader::ok()).
[[gnu::always_inline]] inline std::optional<Change> read_change(ByteReader& in) {
  if (in.remaining() == 0) return std::nullopt;
  // As in write_change().
  const std::string_view rest = in.rest();
  if (const std::size_t key_bytes = static_cast<unsigned char>(rest[0]);
      key_bytes < 0x80 && key_bytes + 1 < rest.size()) {
    const std::size_t value_field = static_cast<unsigned char>(rest[key_bytes + 1]);
    const std::size_t size = key_bytes + value_field + 1;
    if (value_field > 0 && value_field < 0x80 && size <= rest.size()) {
      in = ByteReader({rest.data() + size, rest.size() - size});
      return Change{{rest.data() + 1, key_bytes},
                    std::string_view(rest.data() + key_bytes + 2, value_field - 1)};
    }
  }
  Change change{in.bytes(in.varint()), std::nullopt};
  if (const std::size_t size = in.varint(); size != 0) change.value = in.bytes(size - 1);
  return in.ok() ? std::optional(change) : std::nullopt;
}

}  // namespace ticketd::store
