#include "services/series/records.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/utf8.h"

namespace ticketd::series {

namespace {

constexpr std::string_view kUuidShape = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";
constexpr std::size_t kPackedUuidBytes = 17;
/// The position of each pair of digits in kUuidShape.
constexpr std::array<std::uint8_t, 16> kUuidPairs{0,  2,  4,  6,  9,  11, 14, 16,
                                                  19, 21, 24, 26, 28, 30, 32, 34};
/// Too large for a byte, even as the lower digit.
constexpr std::uint16_t kNoDigit = 0x100;

struct DigitCase {
  constexpr DigitCase(char its_tag, std::string_view its_digits)
      : tag(its_tag), digits(its_digits) {
    values.fill(kNoDigit);
    std::uint16_t value = 0;
    for (const char digit : digits) values[static_cast<unsigned char>(digit)] = value++;
  }
  unsigned value_of(char digit) const { return values[static_cast<unsigned char>(digit)]; }

  char tag;
  std::string_view digits;
  std::array<std::uint16_t, 256> values{};
};
constexpr DigitCase kDigitCases[] = {{'\xff', "0123456789abcdef"}, {'\xfe', "0123456789ABCDEF"}};

using PackedUuid = std::array<char, kPackedUuidBytes>;

/// Returns packed(text), as a view of `text` or of `room`.
std::string_view pack_into(PackedUuid& room, std::string_view text) {
  if (text.size() != kUuidShape.size() || text[8] != '-' || text[13] != '-' || text[18] != '-' ||
      text[23] != '-') {
    return text;
  }
  for (const DigitCase& spelling : kDigitCases) {
    room[0] = spelling.tag;
    unsigned all_bits = 0;
#pragma GCC unroll 16
    for (std::size_t i = 0; i < kUuidPairs.size(); ++i) {
      const std::size_t at = kUuidPairs[i];
      const unsigned byte = spelling.value_of(text[at]) << 4 | spelling.value_of(text[at + 1]);
      all_bits |= byte;
      room[1 + i] = static_cast<char>(byte);
    }
    if (all_bits < kNoDigit) return {room.data(), room.size()};
  }
  return text;
}

}  // namespace

Key::Key(char tag, std::uint64_t id) {
  bytes_[0] = tag;
  append_varint(id);
  id_end_ = size_;
}

void Key::append(std::string_view bytes) {
  ENSURE_LE(size_ + bytes.size(), bytes_.size());
  copy_bytes(bytes, bytes_.data() + size_);
  size_ += bytes.size();
}

void Key::append_varint(std::uint64_t number) {
  for (; number >= 0x80; number >>= 7) bytes_.at(size_++) = static_cast<char>(number | 0x80);
  bytes_.at(size_++) = static_cast<char>(number);
}

void add_awaited(std::vector<LastNumber>& awaited, const LastNumber& last) {
  const auto at = std::ranges::lower_bound(awaited, last.period, {}, &LastNumber::period);
  if (at == awaited.end() || at->period != last.period) {
    awaited.insert(at, last);
  } else if (at->number < last.number) {
    *at = last;
  }
  if (awaited.size() > kAwaitedPeriodsMax) awaited.erase(awaited.begin());
}

std::string series_key(std::string_view name) { return std::string(1, kSeriesTag).append(name); }

std::string period_key(std::uint64_t id, std::string_view period) {
  return std::string(Key(kPeriodTag, id)).append(period);
}

Key link_key(std::uint64_t id, std::string_view reference) {
  PackedUuid room;
  Key key(kLinkTag, id);
  key.append(pack_into(room, reference));
  return key;
}

[[gnu::flatten]] Key link_key(std::uint64_t id, const PackedTake& take) {
  Key key(kLinkTag, id);
  key.append(take.reference);
  return key;
}

Key lines_prefix(std::uint64_t id, std::string_view period) {
  Key key(kLineTag, id);
  key.append_varint(period.size());
  key.append(period);
  return key;
}

NumberInKey::NumberInKey(std::uint64_t number)
    : length_(static_cast<std::size_t>(64 - std::countl_zero(number) + 7) / 8) {
  bytes_[0] = static_cast<char>(length_);
  for (std::size_t i = length_; i > 0; --i, number >>= 8) bytes_[i] = static_cast<char>(number);
}

[[gnu::flatten]] Key line_key(std::uint64_t id, std::string_view period, std::uint64_t number) {
  Key key = lines_prefix(id, period);
  key.append(NumberInKey(number));
  return key;
}

std::uint64_t id_in_key(std::string_view key) { return ByteReader(key.substr(1)).varint(); }

std::uint64_t number_in_key(std::string_view rest) {
  std::uint64_t number = 0;
  for (const char byte : rest.substr(1)) number = number << 8 | static_cast<unsigned char>(byte);
  return number;
}

std::string packed(std::string_view reference) {
  PackedUuid room;
  return std::string(pack_into(room, reference));
}

std::string unpacked(std::string_view bytes) {
  for (const DigitCase& spelling : kDigitCases) {
    if (bytes.size() != kPackedUuidBytes || bytes[0] != spelling.tag) continue;
    std::string text(kUuidShape);
    std::size_t nibbles = 0;
    for (char& letter : text) {
      if (letter == '-') continue;
      const unsigned byte = static_cast<unsigned char>(bytes[1 + nibbles / 2]);
      letter = spelling.digits[nibbles++ % 2 == 0 ? byte >> 4 : byte & 15];
    }
    return text;
  }
  return std::string(bytes);
}

PackedFingerprint PackedFingerprint::of(std::string_view fingerprint) {
  if (fingerprint.empty()) return {};
  for (const DigitCase& spelling : kDigitCases) {
    std::string bytes(1 + fingerprint.size() / 2, spelling.tag);
    unsigned all_bits = fingerprint.size() % 2 == 0 ? 0 : kNoDigit;
    for (std::size_t i = 1; i < bytes.size(); ++i) {
      const unsigned byte = spelling.value_of(fingerprint[2 * i - 2]) << 4 |
                            spelling.value_of(fingerprint[2 * i - 1]);
      all_bits |= byte;
      bytes[i] = static_cast<char>(byte);
    }
    if (all_bits < kNoDigit) return {std::move(bytes)};
  }
  return {std::string(fingerprint)};
}

std::string PackedFingerprint::text() const {
  for (const DigitCase& spelling : kDigitCases) {
    if (!bytes.starts_with(spelling.tag)) continue;
    std::string digits;
    for (const char each : std::string_view(bytes).substr(1)) {
      const unsigned byte = static_cast<unsigned char>(each);
      digits += {spelling.digits[byte >> 4], spelling.digits[byte & 15]};
    }
    return digits;
  }
  return bytes;
}

bool is_packed_reference(std::string_view bytes) {
  if (bytes.size() == kPackedUuidBytes && bytes[0] == kDigitCases[0].tag) return true;
  const std::string text = unpacked(bytes);
  PackedUuid room;
  return !text.empty() && is_utf8(text) && pack_into(room, text) == bytes;
}

bool is_packed_fingerprint(std::string_view bytes) {
  if (bytes.empty()) return true;
  if (bytes[0] == kDigitCases[0].tag) {
    return bytes.size() > 1 && 2 * (bytes.size() - 1) <= kFingerprintBytesMax;
  }
  const std::string text = PackedFingerprint{std::string(bytes)}.text();
  return text.size() <= kFingerprintBytesMax && is_utf8(text) &&
         PackedFingerprint::of(text).bytes == bytes;
}

Take single_take(const TakeMany& request, const PackedTake& take) {
  return {.series = request.series,
          .reference = unpacked(take.reference),
          .period = std::string(take.period),
          .user = request.user,
          .date = take.date,
          .fingerprint = PackedFingerprint{std::string(take.fingerprint)}.text(),
          .highest = request.highest};
}

}  // namespace ticketd::series
