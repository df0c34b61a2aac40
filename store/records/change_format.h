// Changes in their encoded form.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "store/state_view.h"

namespace ticketd::store {

/// Appends the key as a string, then the varint 0 for a removal, or else the size of the value plus
/// one, and the value.
[[gnu::flatten]] inline void write_change(ByteWriter& out, const Change& change) {
  out.string(change.key);
  out.varint(change.value ? change.value->size() + 1 : 0);
  if (change.value) out.bytes(*change.value);
}

/// Returns nullopt at the end of the input, or if the input is malformed (see ByteReader::ok()).
[[gnu::always_inline]] inline std::optional<Change> read_change(ByteReader& in) {
  std::optional<Change> change;  // filled in place, because a copy would wait for the stores
  if (in.remaining() == 0) return change;
  change.emplace().key = in.bytes(in.varint());
  if (const std::size_t size = in.varint(); size != 0) change->value = in.bytes(size - 1);
  if (!in.ok()) change.reset();
  return change;
}

/// Points at one of the changes that are known to be well formed. Checks nothing, and is therefore
/// much faster than read_change().
class ChangeCursor {
 public:
  explicit ChangeCursor(std::string_view changes)
      : next_(changes.data()), end_(next_ + changes.size()) {
    advance();
  }

  /// Returns false after the last change.
  explicit operator bool() const { return at_ != end_; }
  [[gnu::always_inline]] void advance() {
    at_ = next_;
    if (at_ == end_) return;
    key_bytes_ = read_varint();
    key_ = std::exchange(next_, next_ + key_bytes_);
    value_field_ = read_varint();
    if (!is_removal()) next_ += value_field_ - 1;
  }

  std::string_view key() const { return {key_, key_bytes_}; }
  bool is_removal() const { return value_field_ == 0; }
  std::string_view value() const { return {next_ - (value_field_ - 1), next_}; }
  /// The encoded change, and the same with all that follow.
  std::string_view encoded() const { return {at_, next_}; }
  std::string_view rest() const { return {at_, end_}; }
  /// Returns the changes from an earlier position, up to but not including this one.
  std::string_view since(const char* earlier) const { return {earlier, at_}; }
  const char* position() const { return at_; }

 private:
  [[gnu::always_inline]] std::size_t read_varint() {
    std::size_t byte = static_cast<unsigned char>(*next_++);
    if (byte < 0x80) return byte;
    std::size_t value = byte & 0x7f;
    for (unsigned shift = 7; byte >= 0x80; shift += 7) {
      byte = static_cast<unsigned char>(*next_++);
      value |= (byte & 0x7f) << shift;
    }
    return value;
  }

  const char *next_, *end_, *at_ = nullptr, *key_ = nullptr;
  std::size_t key_bytes_ = 0, value_field_ = 0;
};

}  // namespace ticketd::store
