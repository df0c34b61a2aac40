// Advice for the commands of Redis that ticketd leaves out on purpose.
#include <array>
#include <string_view>

#include "redis/replies/replies.h"

namespace ticketd::redis {

namespace {

struct Unsupported {
  /// Each name is followed by a space.
  std::string_view names;
  std::string_view advice;
};

constexpr auto kUnsupported = std::to_array<Unsupported>({
    {"DECR DECRBY INCRBYFLOAT ",
     "counters only grow, by whole numbers, so that no number is issued twice. Use INCR or INCRBY, "
     "and keep other counts in Redis"},
    {"HDEL HEXISTS HGET HGETALL HINCRBY HINCRBYFLOAT HKEYS HLEN HMGET HMSET HSCAN HSET HSETNX "
     "HVALS ",
     "ticketd has no hashes. Use a lock library that sends SET with NX, and INCR for counters"},
    {"BLMOVE BLPOP BRPOP BRPOPLPUSH LINDEX LLEN LMOVE LPOP LPUSH LRANGE LREM LSET LTRIM RPOP "
     "RPOPLPUSH RPUSH XADD XREAD XREADGROUP ",
     "ticketd has no lists or streams. Use a lock library that polls with SET and NX, or wait for "
     "a lock over HTTP"},
    {"SADD SCARD SISMEMBER SMEMBERS SPOP BZPOPMIN ZADD ZCARD ZCOUNT ZINCRBY ZPOPMIN ZRANGE "
     "ZRANGEBYSCORE ZRANK ZREM ZREMRANGEBYRANK ZREMRANGEBYSCORE ZSCORE ",
     "ticketd has no sets or sorted sets. Use a lock library that sends SET with NX, and a "
     "ZooKeeper client for semaphores"},
    {"PSUBSCRIBE PUBLISH PUBSUB PUNSUBSCRIBE SPUBLISH SSUBSCRIBE SUBSCRIBE SUNSUBSCRIBE "
     "UNSUBSCRIBE ",
     "ticketd has no pub/sub. Use a lock library that polls with SET and NX, or wait for a lock "
     "over HTTP"},
    {"APPEND FLUSHALL FLUSHDB GETDEL GETEX RENAME SETRANGE ",
     "ticketd has only locks and counters. Keep other data, such as a cache, in Redis"},
    {"EXPIRETIME PEXPIRETIME ", "a lock has a time to live, not a date. Use TTL or PTTL"},
    {"KEYS SCAN ", "list counters with `ticketd list`, and locks with GET /lock over HTTP"},
});

}  // namespace

std::string_view advice_for_unknown(std::string_view name) {
  for (auto [names, advice] : kUnsupported) {
    for (; !names.empty(); names.remove_prefix(names.find(' ') + 1)) {
      if (equals_ignoring_case(name, names.substr(0, names.find(' ')))) return advice;
    }
  }
  return {};
}

}  // namespace ticketd::redis
