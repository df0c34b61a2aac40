#include "cli/protocol_clients/redis.h"

#include <cstddef>

#include "base/text/format.h"

namespace ticketd::client {

namespace {

constexpr int kDepthMax = 8;

/// Removes the next line from `input`, and stores it in `line` without its CRLF.
Parsed take_line(std::string_view& input, std::string_view& line) {
  const std::size_t end = input.find('\r');
  if (end == std::string_view::npos || end + 1 == input.size()) return Parsed::kNeedMore;
  if (input[end + 1] != '\n') return Parsed::kMalformed;
  line = input.substr(0, end);
  input.remove_prefix(end + 2);
  return Parsed::kWhole;
}

Parsed take_bulk(std::string_view& input, std::int64_t length, std::string_view& text) {
  text = {};
  if (length == -1) return Parsed::kWhole;
  if (length < 0 || length > static_cast<std::int64_t>(kTextBytesMax)) return Parsed::kMalformed;
  const auto bytes = static_cast<std::size_t>(length);
  if (input.size() < bytes + 2) return Parsed::kNeedMore;
  if (input.substr(bytes, 2) != "\r\n") return Parsed::kMalformed;
  text = input.substr(0, bytes);
  input.remove_prefix(bytes + 2);
  return Parsed::kWhole;
}

Parsed take_reply(std::string_view& input, RedisReply& reply, int depth) {
  if (depth > kDepthMax) return Parsed::kMalformed;
  if (input.empty()) return Parsed::kNeedMore;
  reply.type = input.front();
  if (!std::string_view("+-:$*").contains(reply.type)) {
    return Parsed::kMalformed;
  }
  Parsed parsed = take_line(input, reply.text);
  if (parsed != Parsed::kWhole) return parsed;
  reply.text.remove_prefix(1);
  if (reply.type != '$' && reply.type != '*') return parsed;
  const auto length = whole_number<std::int64_t>(reply.text);
  if (!length) return Parsed::kMalformed;
  if (reply.type == '$') return take_bulk(input, *length, reply.text);
  reply.elements = *length;
  const std::string_view begin = input;
  for (std::int64_t left = *length; left > 0 && parsed == Parsed::kWhole; --left) {
    RedisReply element;
    parsed = take_reply(input, element, depth + 1);
  }
  reply.text = begin.substr(0, begin.size() - input.size());
  return parsed;
}

}  // namespace

std::string redis_command(const std::vector<std::string>& words) {
  std::string text = formatted("*{}\r\n", words.size());
  for (const std::string& word : words) {
    text += formatted("${}\r\n{}\r\n", word.size(), word);
  }
  return text;
}

Parsed take_redis_reply(std::string_view& input, RedisReply& reply) {
  std::string_view rest = input;
  reply = {};
  const Parsed parsed = take_reply(rest, reply, 0);
  if (parsed == Parsed::kWhole) input = rest;
  return parsed;
}

}  // namespace ticketd::client
