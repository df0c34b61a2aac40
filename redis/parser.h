// Parses requests: RESP arrays of bulk strings, and inline commands.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "base/result.h"
#include "redis/inline_words.h"
#include "redis/limits.h"

namespace ticketd::redis {

/// The arguments of a request, beginning with the command's name. Valid until the next call of
/// Parser::next(), and only while the parsed input is in memory.
using Arguments = std::span<const std::string_view>;

/// The input was consumed, and the request is not complete yet.
struct NeedMore {};

/// A fatal parse error: the parser cannot find the start of the next request. Where possible, the
/// message matches Redis, for example "invalid bulk length".
struct ProtocolError {
  std::string message;
};

/// A batch was refused before its end. This is as fatal as a ProtocolError.
struct RefusedBatch {
  std::string reply;
};

using Parsed = std::variant<NeedMore, Arguments, ProtocolError, RefusedBatch>;

/// Parses the requests of one connection, in pieces of any size. If a request arrives in one piece,
/// its arguments point into the input. Otherwise it is buffered, and each byte is still parsed only
/// once. Skips empty requests (`*0`, `*-1`, an empty line) like Redis.
class Parser {
 public:
  /// Called whenever a batch for `series` grows and needs more memory than a request may. `bytes`
  /// is the total. An error is the complete reply, and ends the parsing with a RefusedBatch.
  using AdmitBatch = std::function<Status(std::string_view series, std::size_t bytes)>;

  /// If `admit` is null, a batch has the limits of other requests.
  explicit Parser(const RequestLimits& limits, AdmitBatch admit = nullptr)
      : limits_(limits), admit_(std::move(admit)) {}

  /// Removes the next request from the front of `input`, or all of `input` if the request is not
  /// complete. Do not call this again after a ProtocolError.
  Parsed next(std::string_view& input);

  /// Removes up to `most` exact copies of the last request from the front of `input`, and returns
  /// their number. Returns 0 if the last request did not arrive in one piece.
  std::size_t take_repeats(std::string_view& input, std::size_t most) const;

  /// Returns true if only a part of a request has arrived.
  bool in_request() const { return !whole_ && !held_.empty(); }

  /// Frees the memory of the last request, which invalidates its arguments. Does nothing while a
  /// request is only partly parsed.
  void release_memory() {
    if (!in_request()) reset();
  }

 private:
  enum class Expected : std::uint8_t { kAny, kCount, kLength, kData, kInline };
  enum class Step : std::uint8_t { kMore, kWhole, kWrong, kRefused };

  /// Parses the request at the start of `text`, resuming where the previous call stopped.
  Step scan(std::string_view text);
  Step scan_count(std::string_view text);
  Step scan_length(std::string_view text);
  Step scan_data(std::string_view text);
  Step scan_inline(std::string_view text);
  /// Reads the number that follows the first character of the line at offset `at_`, and advances
  /// `at_` to the next line. `number` is unset if it is malformed. Fails with the message `fault`
  /// if the line is too long.
  Step take_number(std::string_view text, std::string_view fault,
                   std::optional<std::int64_t>& number);
  /// Decides on a request that exceeds room_ with its next argument.
  Step make_room(std::string_view text);
  bool is_batch(std::string_view text) const;
  Step wrong(std::string message);
  Parsed result(std::string_view text);
  void reset();

  const RequestLimits limits_;
  const AdmitBatch admit_;
  /// Collects a request that arrives in pieces. The parsed arguments then point into this buffer.
  std::string held_;
  bool whole_ = false;
  /// The last request's bytes in the input. The parsed arguments point into these bytes. Empty if
  /// the request arrived in several pieces.
  std::string_view piece_;

  Expected expected_ = Expected::kAny;
  /// Offset up to which the current request has been parsed.
  std::size_t at_ = 0;
  /// Offset at which to resume searching for the newline that ends an inline command.
  std::size_t searched_ = 0;
  std::size_t arguments_left_ = 0;
  std::size_t length_ = 0;
  /// The size that the current request may reach before make_room() must be called.
  std::size_t room_ = 0;
  std::vector<Word> words_;
  /// The words of an inline command, without quotes.
  std::string inline_text_;
  std::string fault_;
  std::vector<std::string_view> arguments_;
};

}  // namespace ticketd::redis
