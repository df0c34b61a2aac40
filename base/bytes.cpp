#include "base/bytes.h"

#include <utility>

namespace ticketd {

template <class Unsigned>
void ByteWriter::little_endian(Unsigned value) {
  char encoded[sizeof(Unsigned)];
  for (std::size_t i = 0; i < sizeof(Unsigned); ++i) {
    encoded[i] = static_cast<char>((value >> (8 * i)) & 0xff);
  }
  out_.append(encoded, sizeof(Unsigned));
}

void ByteWriter::u16(std::uint16_t value) { little_endian(value); }
void ByteWriter::u32(std::uint32_t value) { little_endian(value); }
void ByteWriter::u64(std::uint64_t value) { little_endian(value); }

void ByteWriter::string(std::string_view value) {
  varint(value.size());
  bytes(value);
}

std::string ByteWriter::take() { return std::exchange(out_, {}); }

/// The slow path of varint(), for values of several bytes and for input that has run out.
std::uint64_t ByteReader::long_varint() {
  std::uint64_t value = 0;
  for (std::size_t i = 0; i < kVarintBytesMax && i < rest_.size(); ++i) {
    const auto byte = static_cast<unsigned char>(rest_[i]);
    const bool last = (byte & 0x80) == 0;
    // Reject a tenth byte above 1, which would overflow 64 bits. Also reject a trailing zero byte,
    // because only the shortest encoding is valid.
    if ((i + 1 == kVarintBytesMax && byte > 1) || (last && i > 0 && byte == 0)) {
      break;
    }
    value |= std::uint64_t{byte & 0x7fU} << (7 * i);
    if (last) {
      rest_.remove_prefix(i + 1);
      return value;
    }
  }
  fail();
  return 0;
}

void ByteReader::fail() {
  ok_ = false;
  rest_ = {};
}

}  // namespace ticketd
