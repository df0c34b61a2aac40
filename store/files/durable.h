// Handles disk failures, and lets tests stop the process at any write.
#pragma once

#include <string>

#include "base/result.h"

namespace ticketd::store {

/// Ends the process immediately, with the message on standard error and exit code kFatalExit. Call
/// this for errors after which the node must not continue. For example, after a failed fsync nobody
/// knows what is on the disk, and the kernel reports the failure only once. The next start verifies
/// the whole database. Thread-safe.
[[noreturn]] void fatal(const std::string& message);
/// Like fatal(), but for a disk that has returned something other than it was given. Restarts the
/// program if that is allowed (restart.h).
[[noreturn]] void fatal_damage(const std::string& message);

/// Returns the value of something that was read from the database. An error is fatal_damage().
template <class Value>
Value require_intact(Result<Value> result) {
  if (!result) fatal_damage("the database is damaged: " + result.error().message);
  if constexpr (!std::is_void_v<Value>) return *std::move(result);
}

inline constexpr int kFatalExit = 74;  // EX_IOERR

using FatalHandler = void (*)(const std::string& message);
/// For tests: makes fatal() call `handler` instead of printing and exiting. The handler must not
/// return. Null restores the default. Do not call this while other threads use the store.
void set_fatal_handler(FatalHandler handler);

/// Called right before each operation that changes what would be on the disk after a crash. May be
/// called on any thread.
using DurableStepHook = void (*)(const char* step);
/// Sets a hook, for tests that stop the process at the k-th step. Null removes the hook. Do not
/// call this while other threads use the store.
void set_durable_step_hook(DurableStepHook hook);

void durable_step(const char* step);

}  // namespace ticketd::store
