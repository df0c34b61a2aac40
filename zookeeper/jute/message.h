// The encoding of ZooKeeper's messages (jute): big-endian numbers, and strings with their length
// before them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.h"

namespace ticketd::jute {

/// Reads untrusted input. After the first truncated or malformed value, ok() is false, and every
/// read returns zero or an empty value.
class Reader {
 public:
  explicit Reader(std::string_view input) : in_(input) {}

  std::int32_t i32();
  std::int64_t i64();
  bool boolean();
  /// Reads a byte string. Returns nullopt if the string is null, as opposed to empty.
  std::optional<std::string> buffer();
  /// Reads null as an empty string, because some clients encode empty strings as null.
  std::string text();
  /// Reads the number of items in a list. Returns 0 for a null list.
  std::size_t count();

  void fail() { in_.fail(); }
  bool ok() const { return in_.ok(); }
  std::size_t remaining() const { return in_.remaining(); }

 private:
  std::uint64_t take(std::size_t bytes);

  ByteReader in_;
};

/// Appends encoded values to a string.
class Writer {
 public:
  explicit Writer(std::string& out) : out_(out) {}

  void i32(std::int32_t value) { put(static_cast<std::uint32_t>(value), 4); }
  void i64(std::uint64_t value) { put(value, 8); }
  void boolean(bool value) { out_.push_back(value ? '\1' : '\0'); }
  void buffer(const std::optional<std::string>& bytes);
  void text(std::string_view text);
  void count(std::size_t items) { i32(static_cast<std::int32_t>(items)); }

 private:
  void put(std::uint64_t value, std::size_t bytes);

  std::string& out_;
};

/// Begins a frame in `out`. The destructor sets its length.
class Frame {
 public:
  explicit Frame(std::string& out) : out_(out), begin_(out.size()) { out.append(4, '\0'); }
  ~Frame();
  Frame(const Frame&) = delete;
  Frame& operator=(const Frame&) = delete;

 private:
  std::string& out_;
  const std::size_t begin_;
};

/// Returns a complete frame. Calls `write` with a Writer to produce the contents.
template <class Write>
std::string framed(Write write) {
  std::string out;
  {
    const Frame frame(out);
    Writer writer(out);
    write(writer);
  }
  return out;
}

}  // namespace ticketd::jute
