#include "zookeeper/jute/message.h"

#include <array>

namespace ticketd::jute {

std::uint64_t Reader::take(std::size_t bytes) {
  std::uint64_t value = 0;
  for (const char byte : in_.bytes(bytes)) {
    value = value << 8 | static_cast<unsigned char>(byte);
  }
  return value;
}

std::int32_t Reader::i32() { return static_cast<std::int32_t>(take(4)); }
std::int64_t Reader::i64() { return static_cast<std::int64_t>(take(8)); }
bool Reader::boolean() { return take(1) != 0; }

std::optional<std::string> Reader::buffer() {
  const std::int32_t size = i32();
  if (size < 0) return std::nullopt;
  const auto bytes = static_cast<std::size_t>(size);
  const std::string_view value = in_.bytes(bytes);
  if (value.size() < bytes) return std::nullopt;
  return std::string(value);
}

std::string Reader::text() { return buffer().value_or(""); }

std::size_t Reader::count() {
  const std::int32_t items = i32();
  // Each item takes at least one byte, so an invalid count is rejected before memory is allocated.
  if (items > 0 && static_cast<std::size_t>(items) > remaining()) fail();
  return items > 0 && ok() ? static_cast<std::size_t>(items) : 0;
}

void Writer::put(std::uint64_t value, std::size_t bytes) {
  std::array<char, sizeof value> encoded{};
  for (std::size_t at = bytes; at-- > 0; value >>= 8) encoded[at] = static_cast<char>(value & 0xff);
  out_.append(encoded.data(), bytes);
}

void Writer::buffer(const std::optional<std::string>& bytes) {
  if (!bytes) return i32(-1);
  text(*bytes);
}

void Writer::text(std::string_view text) {
  count(text.size());
  out_.append(text);
}

Frame::~Frame() {
  const std::size_t length = out_.size() - begin_ - 4;
  for (std::size_t at = 0; at < 4; ++at) {
    out_[begin_ + at] = static_cast<char>(length >> (8 * (3 - at)) & 0xff);
  }
}

}  // namespace ticketd::jute
