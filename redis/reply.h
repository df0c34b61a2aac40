// Writes replies in RESP2 or RESP3.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace ticketd::redis {

enum class Protocol : std::uint8_t { kResp2 = 2, kResp3 = 3 };

/// The simple string "OK".
struct Okay {};
/// An array of bulk strings and nulls.
using Strings = std::vector<std::optional<std::string>>;
/// The result of a command for locks or counters, for a client or a script.
using Value = std::variant<std::monostate, Okay, std::int64_t, std::string, Strings>;

/// Appends replies to a string. array(), set() and map() only write a header. Write the elements
/// afterwards: as many as the header announces, or twice as many for a map.
class ReplyWriter {
 public:
  ReplyWriter(std::string& out, Protocol protocol) : out_(out), protocol_(protocol) {}

  /// Writes a simple string. Like error(), this function replaces control characters with spaces,
  /// because the text must be a single line.
  void simple(std::string_view text);
  /// Writes an error. `text` starts with the error code: "ERR ...".
  void error(std::string_view text);
  void ok() { out_.append("+OK\r\n"); }
  /// Writes "+N", the reply to a TICKET without a name.
  void simple_number(std::uint64_t number);
  void integer(std::int64_t number);
  /// Writes an integer, or a bulk string if the number exceeds a signed 64-bit integer.
  void number(std::uint64_t number);
  void bulk(std::string_view bytes);
  /// Writes human-readable text: a verbatim string in RESP3, or a bulk string in RESP2.
  void text(std::string_view text);
  void null();
  void null_array() { out_.append(protocol_ == Protocol::kResp3 ? "_\r\n" : "*-1\r\n"); }
  void value(const Value& value);
  void array(std::size_t elements) { head('*', elements); }
  void map(std::size_t pairs);
  void set(std::size_t elements) { head(protocol_ == Protocol::kResp3 ? '~' : '*', elements); }

 private:
  void head(char type, std::uint64_t number);
  void line(char type, std::string_view text);

  std::string& out_;
  Protocol protocol_;
};

}  // namespace ticketd::redis
