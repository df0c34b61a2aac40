// Limits for the input of clients.
#pragma once

#include <chrono>
#include <cstddef>
#include <string_view>

namespace ticketd::redis {

inline constexpr std::string_view kBatchCommand = "SERIES.MTAKE";

/// Limits for one request.
struct RequestLimits {
  std::size_t arguments = 64;
  std::size_t argument_bytes = 16 * 1024;
  /// Maximum size of a request, including the framing of its arguments. Excludes the newline of an
  /// inline command.
  std::size_t request_bytes = 64 * 1024;
  /// kBatchCommand has higher limits than `arguments` and `request_bytes`, enough for 10,000 takes
  /// with all their keywords.
  std::size_t batch_arguments = 80'004;
  std::size_t batch_bytes = std::size_t{4} << 20;
};

/// Limits for the commands between MULTI and EXEC.
struct TransactionLimits {
  std::size_t commands = 4'096;
  /// Total size of all arguments.
  std::size_t bytes = 256 * 1024;
};

/// Maximum number of keys in the lock commands of a transaction, including repeated ones.
inline constexpr std::size_t kTransactionLockKeysMax = 1'000;
/// Upper bound for the bytes that one key adds to the reply of a lock command.
inline constexpr std::size_t kLockReplyBytes = 272;

// --- Scripts -------------------------------------------------------------------------------------

/// Maximum size of the source. Lua's compiler cannot be interrupted, and may take quadratic time.
inline constexpr std::size_t kScriptBytesMax = 8 * 1024;
/// Maximum number of scripts in the cache of a node.
inline constexpr std::size_t kScriptsMax = 500;
/// Number of maximum-size scripts that may be compiled per second. A script of half that size
/// counts as a quarter, because compile time can be quadratic in the size.
inline constexpr std::size_t kLargestScriptsPerSecond = 8;
/// Maximum memory that one run allocates, including its garbage.
inline constexpr std::size_t kScriptMemoryBytesMax = 1024 * 1024;
/// Maximum number of arguments of redis.call(), including the name of the command.
inline constexpr int kScriptCallArgumentsMax = 128;
inline constexpr std::size_t kScriptReplyBytesMax = 32 * 1024;
/// Maximum number of nested arrays in a reply.
inline constexpr int kScriptReplyDepthMax = 8;
/// Each script may run for this long before its time starts to count toward the time limits.
inline constexpr std::chrono::microseconds kScriptTimeFree{100};
/// Maximum processor time for one script run, and for all script runs within one second.
inline constexpr std::chrono::milliseconds kScriptTimeMax{5};
inline constexpr std::chrono::milliseconds kScriptTimePerSecondMax{100};

}  // namespace ticketd::redis
