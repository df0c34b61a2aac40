// Signal handling of a node.
#pragma once

#include <functional>
#include <latch>
#include <mutex>
#include <optional>
#include <thread>

#include "server/run.h"

namespace ticketd::server {

/// Blocks the signals that `Signals` handles, and ignores SIGPIPE. Call it before starting any
/// thread, because threads inherit the mask.
void hold_signals();

/// Handles signals on its own thread, so that neither a hung disk nor a busy event loop delays
/// them.
///
/// SIGTERM and SIGINT stop the node; a second one ends the process immediately. SIGHUP reopens the
/// log and reloads the configuration. SIGUSR1 and SIGUSR2 do nothing.
class Signals {
 public:
  /// Functions that are called on the signal thread.
  struct Handlers {
    /// Called if a stop signal arrives before on_stop() was called. Afterwards, the process exits
    /// with kExitOk.
    std::function<void()> leave;
    /// Called on SIGHUP. Returns the node's new options if they have changed.
    std::function<std::optional<NodeOptions>()> hang_up;
  };

  /// Requires hold_signals().
  explicit Signals(Handlers handlers);
  /// Signals that arrive after this object is destroyed stay pending.
  ~Signals();
  Signals(const Signals&) = delete;
  Signals& operator=(const Signals&) = delete;

  /// Sets the function to call when the node must stop. The function runs on this object's thread.
  /// Until a function is set, a stop signal ends the process at once. This is safe, because all of
  /// the node's state is still on the disk at that point.
  void on_stop(std::function<void()> stop);
  /// Sets the function that receives new options after SIGHUP. The function runs on the signal
  /// thread. If new options have already arrived, the function is called immediately.
  void on_new_options(std::function<void(const NodeOptions&)> install);
  /// Sets the function to call on each SIGHUP, after any new options were applied. It runs on the
  /// signal thread.
  void on_hang_up(std::function<void()> reload);

 private:
  void listen();
  void ask_to_stop(int number);
  void hang_up();

  const Handlers handlers_;
  /// Readable while a signal is pending. Negative if the process had no descriptor left.
  const int descriptor_;
  std::mutex mutex_;
  std::function<void()> stop_;
  std::function<void(const NodeOptions&)> install_;
  std::function<void()> reload_;
  std::optional<NodeOptions> new_options_;
  bool asked_ = false;
  bool closing_ = false;
  std::latch running_{1};
  std::thread thread_;
};

}  // namespace ticketd::server
