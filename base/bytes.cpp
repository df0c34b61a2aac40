#include "base/bytes.h"

#include <algorithm>
#include <utility>

namespace ticketd {

template <class Unsigned>
void ByteWriter::little_endian(Unsigned value) {
  const std::uint64_t encoded = htole64(value);
  std::memcpy(extend(sizeof value), &encoded, sizeof value);
}

void ByteWriter::u16(std::uint16_t value) { little_endian(value); }
[[gnu::flatten]] void ByteWriter::u32(std::uint32_t value) { little_endian(value); }
[[gnu::flatten]] void ByteWriter::u64(std::uint64_t value) { little_endian(value); }

void ByteWriter::append(std::string_view value) {
  out_.erase(size_).append(value);
  size_ = out_.size();
}

[[gnu::noinline]] void ByteWriter::make_room(std::size_t count) {
  constexpr std::size_t kSpareBytesMax = 1'024;
  const std::size_t needed = size_ + count;
  if (needed > out_.capacity()) out_.reserve(std::max(needed, 2 * out_.capacity()));
  out_.resize_and_overwrite(std::min(out_.capacity(), needed + kSpareBytesMax),
                            [](char* /*bytes*/, std::size_t size) { return size; });
}

[[gnu::flatten]] std::string ByteWriter::take() {
  out_.erase(std::exchange(size_, 0));
  return std::exchange(out_, {});
}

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

}  // namespace ticketd
