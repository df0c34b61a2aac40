#include "redis/counters/mistaken_counters.h"

#include <cstddef>

#include "base/log/log_event.h"
#include "base/log/logger.h"
#include "base/text/escaped.h"
#include "redis/commands.h"
#include "services/lock/encoding.h"
#include "services/lock/table.h"

namespace ticketd::redis {

namespace {

/// Further keys are not reported, so that a program that uses numbers as tokens cannot fill the
/// log.
constexpr std::size_t kMistakenKeysMax = 100;

}  // namespace

void MistakenCounters::notice(Arguments arguments) {
  if (arguments.size() > 3 || !parse_integer(arguments[2]) || !lock::check_name(arguments[1]))
    return;
  if (keys_.size() == kMistakenKeysMax || !keys_.emplace(arguments[1]).second) return;
  const LogEvent event("mistaken_counter", {{"key", std::string(arguments[1])}});
  logger::warn(
      "a Redis client has SET {} to a number, which takes a lock that never expires: if it meant a "
      "counter, DEL the key, add it to --redis-counters, and SET it again",
      ticketd::escaped(arguments[1]));
}

std::string MistakenCounters::first_held(const lock::Table& locks) const {
  for (const std::string& key : keys_) {
    const lock::Summary* held = locks.find(key);
    if (held != nullptr && held->view.expires_us == 0 && parse_integer(held->view.owner)) {
      return key;
    }
  }
  return {};
}

}  // namespace ticketd::redis
