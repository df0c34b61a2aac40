// Replaces a process that has met damaged data with a new one, which checks and repairs the data.
#pragma once

namespace ticketd::store {

/// Call this once on the main thread, with the signal mask that the new program must begin with.
void prepare_restart();
/// Restarts are forbidden at first. Thread-safe.
void allow_restart(bool allowed);
/// Forbids restarts for good, because the process must stop. Returns false if a restart has already
/// begun. Thread-safe.
bool rule_out_restart();

/// Runs the same program with the same arguments in place of this one. The process id stays, so no
/// service manager is needed. To clients and members this looks like a crash. Requires
/// prepare_restart(). Returns if it is not allowed, or fails. Thread-safe, and safe in signal
/// handlers.
void restart() noexcept;
/// Returns true if this program was started by restart().
bool was_restarted();

/// LMDB trusts its file, so damage can make it crash. While this object exists, a crash of the
/// current thread is taken for damage. Other crashes are bugs, and end the process.
class RestartOnCrash {
 public:
  RestartOnCrash() { ++count_; }
  ~RestartOnCrash() { --count_; }
  RestartOnCrash(const RestartOnCrash&) = delete;
  RestartOnCrash& operator=(const RestartOnCrash&) = delete;

  static bool is_active() { return count_ > 0; }

 private:
  static inline thread_local int count_ = 0;
};

}  // namespace ticketd::store
