// Encodes the requests, commands and records of a service. Each type lists its fields once, in a
// function `fields` of its own namespace, which both the writer and the reader call:
//
//   void fields(auto& io, services::Is<Take> auto& take) {
//     io.name(take.name);
//     io.number(take.ttl_ms, 1, kTtlMsMax);
//   }
//
// The reader gets untrusted bytes, and rejects values outside the limits.
#pragma once

#include <algorithm>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "base/bytes.h"
#include "base/utf8.h"

namespace ticketd::services {

/// Default limit for the length of a string.
inline constexpr std::size_t kFieldBytesMax = 255;
/// Default limit of a number. It is low enough that the sum of two cannot overflow.
inline constexpr std::uint64_t kFieldNumberMax = std::numeric_limits<std::int64_t>::max();
/// Most elements to reserve memory for, because a damaged list may seem longer than it is.
inline constexpr std::size_t kReservedMax = 4'096;

/// Matches `Type`, with or without const.
template <class T, class Type>
concept Is = std::same_as<std::remove_const_t<T>, Type>;

/// Writes or reads a field of added(), whose bit has already said that it is true or has a value.
template <class Field>
void added_field(auto& io, Field& field) {
  if constexpr (Is<Field, std::uint64_t>) {
    io.number(field);
  } else if constexpr (requires { field.has_value(); }) {
    added_field(io, *field);
  } else if constexpr (!Is<Field, bool>) {
    io.nested(field);
  }
}

struct FieldWriter {
  /// UTF-8.
  void text(const std::string& text, std::size_t /*most*/ = 0) { out.string(text); }
  /// UTF-8, and not empty.
  void name(const std::string& name) { out.string(name); }
  /// Any bytes, but at least one.
  void bytes(const std::string& bytes) { out.string(bytes); }
  /// Any bytes, or none.
  void string(const std::string& bytes, std::size_t /*most*/) { out.string(bytes); }
  void number(std::uint64_t number, std::uint64_t /*least*/ = 0, std::uint64_t /*most*/ = 0) {
    out.varint(number);
  }
  /// Any value of its type, written as the unsigned difference from `base`.
  template <std::integral T>
  void varint(T value, T base = 0) {
    out.varint(static_cast<std::make_unsigned_t<T>>(value - base));
  }
  /// A signed number or an enum, in four bytes.
  void int32(auto value) { out.u32(static_cast<std::uint32_t>(value)); }
  void hash(std::uint64_t hash) { out.u64(hash); }
  /// An enum whose values go from 0 to `last`.
  template <class Choice>
  void choice(Choice choice, Choice /*last*/) {
    out.u8(static_cast<std::uint8_t>(choice));
  }
  void flag(bool flag) { choice(flag, true); }
  /// Up to eight flags in one byte. If only the first can be true, that is the byte of flag().
  void flags(std::initializer_list<const bool*> all) {
    unsigned bits = 0, position = 0;
    for (const bool* each : all) bits |= (*each ? 1U : 0U) << position++;
    out.u8(static_cast<std::uint8_t>(bits));
  }
  /// Up to seven fields that a later release has added at the end of a type. Fields with their
  /// default value are left out. If all are, nothing is written, so earlier releases can read it.
  ///
  /// Otherwise two bytes come first: 0x80 plus a bit for each field that follows, and a zero. No
  /// other field begins like that, because it is not the shortest form of a varint.
  template <class... Fields>
  requires(sizeof...(Fields) < 8) void added(const Fields&... all) {
    unsigned bits = 0, position = 0;
    ((bits |= (all == Fields{} ? 0U : 1U) << position++), ...);
    if (bits == 0) return;
    out.u8(static_cast<std::uint8_t>(0x80 | bits));
    out.u8(0);
    ((all == Fields{} ? void() : added_field(*this, all)), ...);
  }
  /// Returns true if there is a value, which the caller must list next.
  template <class T>
  bool present(const std::optional<T>& value) {
    flag(value.has_value());
    return value.has_value();
  }
  /// The elements may be names, variants, or types that have fields().
  template <class T>
  void list(const std::vector<T>& all, std::size_t /*most*/) {
    out.varint(all.size());
    for (const T& each : all) nested(each);
  }

  void nested(const std::string& value) { name(value); }
  /// The position of a type in the variant is its code.
  template <class... Kinds>
  void nested(const std::variant<Kinds...>& value) {
    out.u8(static_cast<std::uint8_t>(value.index()));
    std::visit([this](const auto& typed) { this->nested(typed); }, value);
  }
  template <class T>
  void nested(const T& value) {
    fields(*this, value);
  }
  /// Only the reader checks the condition.
  static void require(bool /*condition*/) {}

  ByteWriter out;
};

struct FieldReader {
  void text(std::string& text, std::size_t most = kFieldBytesMax) {
    const std::string_view read = in.string(most);
    if (read.empty()) return text.clear();
    require(is_utf8(read));
    text = read;
  }
  void name(std::string& name) {
    text(name);
    require(!name.empty());
  }
  void bytes(std::string& bytes) {
    bytes = in.string(kFieldBytesMax);
    require(!bytes.empty());
  }
  void string(std::string& bytes, std::size_t most) { bytes = in.string(most); }
  void number(std::uint64_t& number, std::uint64_t least = 0,
              std::uint64_t most = kFieldNumberMax) {
    number = in.varint();
    require(number >= least && number <= most);
  }
  template <std::integral T>
  void varint(T& value, T base = 0) {
    const std::uint64_t read = in.varint();
    require(std::in_range<std::make_unsigned_t<T>>(read));
    value = base + static_cast<T>(read);
  }
  template <class T>
  void int32(T& value) {
    value = static_cast<T>(in.u32());
  }
  void hash(std::uint64_t& hash) { hash = in.u64(); }
  template <class Choice>
  void choice(Choice& choice, Choice last) {
    const std::uint8_t code = in.u8();
    if (code > static_cast<std::uint8_t>(last)) return in.fail();
    choice = static_cast<Choice>(code);
  }
  void flag(bool& flag) { choice(flag, true); }
  void flags(std::initializer_list<bool*> all) {
    unsigned bits = in.u8();
    for (bool* each : all) *each = std::exchange(bits, bits / 2) % 2 == 1;
    require(bits == 0);
  }
  template <class... Fields>
  void added(Fields&... all) {
    ByteReader ahead = in;
    unsigned bits = ahead.u8();
    if (bits <= 0x80 || ahead.u8() != 0 || !ahead.ok()) return;
    in = ahead;
    bits -= 0x80;
    const auto read = [&]<class Field>(Field& field) {
      if (std::exchange(bits, bits / 2) % 2 == 0) return;
      if constexpr (std::is_same_v<Field, bool>) field = true;
      if constexpr (requires { field.emplace(); }) field.emplace();
      added_field(*this, field);
      require(field != Field{});
    };
    (read(all), ...);
    require(bits == 0);
  }
  template <class T>
  bool present(std::optional<T>& value) {
    bool is_present = false;
    flag(is_present);
    if (is_present) value.emplace();
    return is_present;
  }
  template <class T>
  void list(std::vector<T>& all, std::size_t most) {
    std::uint64_t size = 0;
    number(size, 0, most);
    all.reserve(std::min<std::size_t>({size, in.remaining(), kReservedMax}));
    while (in.ok() && all.size() < size) nested(all.emplace_back());
  }

  void nested(std::string& value) { name(value); }
  template <class... Kinds>
  void nested(std::variant<Kinds...>& value) {
    const std::size_t code = in.u8();
    std::size_t position = 0;
    require(((position++ == code && (nested(value.template emplace<Kinds>()), true)) || ...));
  }
  template <class T>
  void nested(T& value) {
    fields(*this, value);
  }

  void require(bool condition) {
    if (!condition) in.fail();
  }

  ByteReader in;
};

template <class T>
std::string encoded(const T& value) {
  FieldWriter writer;
  writer.nested(value);
  return writer.out.take();
}

/// Returns a log entry: the number of the service, the version of the format, then the command.
template <class T>
std::string encoded_entry(std::uint8_t service, std::uint8_t version, const T& command) {
  FieldWriter writer;
  writer.out.u8(service);
  writer.out.u8(version);
  writer.nested(command);
  return writer.out.take();
}

/// The `initial` value, if any, may have a version that decides which fields there are.
template <class T>
std::optional<T> decoded(std::string_view bytes, auto... initial) {
  FieldReader reader{ByteReader(bytes)};
  std::optional<T> value(std::in_place, std::move(initial)...);
  reader.nested(*value);
  if (!reader.in.at_end()) value.reset();
  return value;
}

}  // namespace ticketd::services
