// Runs the Lua scripts of clients.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"
#include "redis/lua/script_timer.h"
#include "redis/parser.h"
#include "redis/reply.h"

namespace ticketd::redis {

/// A Lua 5.1 sandbox that enforces the limits in limits.h. All scripts share one Lua state, because
/// creating one takes much longer than running a script. Everything in that state is read-only, so
/// a script cannot affect the next one. Owned by the Server. Use only on the event loop's thread.
///
/// On error, the message is the complete error reply.
class Interpreter {
 public:
  /// Carries out a redis.call(). An error ends the script, unless fails_in_redis_too().
  using Call = std::function<Result<Value>(Arguments)>;

  explicit Interpreter(const ScriptClocks& clocks = {});
  ~Interpreter();

  /// Returns the bytecode of a script.
  Result<std::string> compile(std::string_view source);
  /// Runs a script with these KEYS and ARGV, and returns its encoded reply. Fails if the script
  /// raises or returns an error. `bytecode` must come from compile(): Lua does not verify it well.
  Result<std::string> run(std::string_view bytecode, Arguments keys, Arguments values,
                          const Call& call, Protocol protocol);

 private:
  class State;
  const std::unique_ptr<State> state_;
};

}  // namespace ticketd::redis
