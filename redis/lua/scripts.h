// The scripts that a node has compiled, and the command SCRIPT.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"
#include "redis/lua/interpreter.h"
#include "redis/parser.h"
#include "redis/reply.h"

namespace ticketd::redis {

/// Caches the kScriptsMax most recently used scripts by their SHA-1. The cache is not replicated:
/// after NOSCRIPT, clients send the script again. Owned by the Server, and shared by its
/// connections. Use only on the event loop's thread.
class Scripts {
 public:
  /// A shared pointer, so that a pending request can still run a script that the cache has evicted.
  using Bytecode = std::shared_ptr<const std::string>;

  /// Compiles and caches a script, unless it is cached already. Error messages from load() and
  /// find() can be sent to the client as they are.
  Result<Bytecode> load(std::string_view source);
  /// `digest` has 40 hexadecimal digits.
  Result<Bytecode> find(std::string_view digest);
  /// Replies to SCRIPT LOAD and SCRIPT EXISTS.
  void reply_script(Arguments arguments, ReplyWriter& reply);

  Interpreter& interpreter() { return interpreter_; }

 private:
  struct Cached {
    Bytecode bytecode;
    /// Value of the counter uses_ when this script was last used. The lowest value is evicted
    /// first.
    std::uint64_t used = 0;
  };

  /// Returns null if the script is not cached.
  Bytecode use(const std::string& raw_digest);

  /// Returns false if the compiler has done too much work in the current second.
  bool may_compile(std::size_t bytes);

  Interpreter interpreter_;
  std::chrono::steady_clock::time_point second_ends_;
  /// Sum of the squared sizes of the scripts that were compiled in the current second.
  std::size_t compiled_ = 0;
  /// The keys are raw digests.
  std::map<std::string, Cached> cache_;
  std::uint64_t uses_ = 0;
};

}  // namespace ticketd::redis
