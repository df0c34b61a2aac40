// The Redis protocol, version 2 (RESP2), for clients.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "cli/protocol_clients/parsed.h"

namespace ticketd::client {

/// Encodes a command as an array of bulk strings.
std::string redis_command(const std::vector<std::string>& words);

struct RedisReply {
  /// The first byte of the reply: + for a simple string, - for an error, : for an integer, $ for a
  /// bulk string, * for an array.
  char type = 0;
  /// The string, the digits of an integer, or the encoded elements of an array, which
  /// take_redis_reply() can parse one by one. Points into the parsed bytes.
  std::string_view text{};
  /// Number of elements in an array, or -1 for a null array.
  std::int64_t elements = 0;
};
Parsed take_redis_reply(std::string_view& input, RedisReply& reply);

}  // namespace ticketd::client
