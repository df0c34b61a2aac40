#include "services/series/records.h"

#include <bit>
#include <cstddef>

#include "base/bytes.h"

namespace ticketd::series {

namespace {

constexpr std::string_view kUuidShape = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";
constexpr std::size_t kPackedUuidBytes = 17;

struct UuidCase {
  char tag;
  std::string_view digits;
};
constexpr UuidCase kUuidCases[] = {{'\xff', "0123456789abcdef"}, {'\xfe', "0123456789ABCDEF"}};

std::optional<std::string> packed_uuid(std::string_view text, const UuidCase& spelling) {
  if (text.size() != kUuidShape.size()) return std::nullopt;
  std::string bytes(kPackedUuidBytes, '\0');
  bytes[0] = spelling.tag;
  std::size_t nibbles = 0;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (kUuidShape[at] == '-') {
      if (text[at] != '-') return std::nullopt;
      continue;
    }
    const std::size_t digit = spelling.digits.find(text[at]);
    if (digit == std::string_view::npos) return std::nullopt;
    char& byte = bytes[1 + nibbles++ / 2];
    byte = static_cast<char>(std::size_t{static_cast<unsigned char>(byte)} << 4 | digit);
  }
  return bytes;
}

ByteWriter key_with_id(char tag, std::uint64_t id) {
  ByteWriter key;
  key.u8(static_cast<std::uint8_t>(tag));
  key.varint(id);
  return key;
}

}  // namespace

std::string series_key(std::string_view name) { return std::string(1, kSeriesTag).append(name); }

std::string period_key(std::uint64_t id, std::string_view period) {
  return key_with_id(kPeriodTag, id).take().append(period);
}

std::string link_key(std::uint64_t id, std::string_view reference) {
  return key_with_id(kLinkTag, id).take().append(packed(reference));
}

std::string lines_prefix(std::uint64_t id, std::string_view period) {
  ByteWriter key = key_with_id(kLineTag, id);
  key.string(period);
  return key.take();
}

/// A number is its length, then its bytes with the highest first, so that keys sort like numbers.
std::string line_key(std::uint64_t id, std::string_view period, std::uint64_t number) {
  std::string key = lines_prefix(id, period);
  int bytes = (64 - std::countl_zero(number) + 7) / 8;
  key += static_cast<char>(bytes);
  while (bytes-- > 0) key += static_cast<char>(number >> (8 * bytes));
  return key;
}

std::uint64_t number_in_key(std::string_view rest) {
  std::uint64_t number = 0;
  for (const char byte : rest.substr(1)) number = number << 8 | static_cast<unsigned char>(byte);
  return number;
}

std::string packed(std::string_view reference) {
  for (const UuidCase& spelling : kUuidCases) {
    if (auto bytes = packed_uuid(reference, spelling)) return *std::move(bytes);
  }
  return std::string(reference);
}

std::string unpacked(std::string_view bytes) {
  for (const UuidCase& spelling : kUuidCases) {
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

}  // namespace ticketd::series
