// A lock command, a script, or a transaction of lock commands, from its arrival until its reply.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "net/access/principal.h"
#include "redis/counters/counter_keys.h"
#include "redis/counters/script_counter.h"
#include "redis/lua/scripts.h"
#include "redis/transaction.h"
#include "redis/watches.h"
#include "services/lock/draft.h"

namespace ticketd::redis {

/// The lock service may call attempt() several times. Only the last attempt takes effect.
struct LockCall {
  /// Runs the call, and sets `reply`. Returns false if it has failed, and must change nothing.
  bool attempt(lock::Draft& draft, Interpreter& interpreter, const CounterKeys& counters,
               Protocol protocol);
  /// Call this once, with the final `reply`. `is_confirmed` is true if the leader has checked what
  /// the last attempt has read.
  void update_watches(bool is_confirmed) const;
  /// Returns an upper bound for the memory of the call and its reply.
  std::size_t bytes_at_most() const;

  /// The client's identity when the request arrived. A pipelined AUTH may change it later.
  access::Principal principal;
  /// Null unless the connection watches locks.
  std::shared_ptr<Watches> watches;
  /// For a command, its name and arguments. For a script, its KEYS followed by its ARGV.
  std::vector<std::string> words{};

  /// Exactly one of these three is set.
  const Command* command = nullptr;
  Scripts::Bytecode script{};
  std::shared_ptr<Transaction> transaction{};

  std::size_t script_keys = 0;
  /// This node's clock when the call began to run. All attempts use it, to get equal results.
  std::int64_t wall_clock_ms = 0;
  ScriptCounter counter{};
  /// The encoded reply of the last attempt.
  Result<std::string> reply = std::string();
  /// The locks of the last attempt. Only set if there are watches.
  lock::Commit used{};
};

}  // namespace ticketd::redis
