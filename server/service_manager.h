// Notifies a service manager such as systemd (sd_notify).
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <thread>

namespace ticketd::server {

/// Additional time that each call of ask_for_time() requests.
constexpr std::chrono::microseconds kManagerTimeout = std::chrono::seconds(30);
/// Interval between reports to the service manager.
constexpr std::chrono::microseconds kManagerInterval = std::chrono::seconds(1);
/// How long to keep asking for more time while the disk is being closed. Without this limit, a hung
/// volume could block a reboot.
constexpr std::chrono::microseconds kClosingLimit = std::chrono::minutes(10);

class ServiceManager {
 public:
  /// Uses NOTIFY_SOCKET, WATCHDOG_USEC and WATCHDOG_PID from the environment. Does nothing if there
  /// is no service manager.
  ServiceManager();
  ~ServiceManager();
  ServiceManager(const ServiceManager&) = delete;
  ServiceManager& operator=(const ServiceManager&) = delete;

  bool listens() const { return socket_ >= 0; }
  /// The service manager kills the node if alive() is not called for this long. Unset without a
  /// watchdog.
  std::optional<std::chrono::microseconds> watchdog() const { return watchdog_; }

  /// Sends `state`, which consists of lines NAME=VALUE, if it differs from what was sent last.
  /// Never blocks. If the socket is full, the next call sends the lines again.
  void tell(const std::string& state);
  void alive();
  /// Asks for more time to shut down (see TimeoutStopSec). Call this every kManagerInterval until
  /// the node has stopped.
  void ask_for_time();
  /// Calls ask_for_time() periodically on a new thread. Stops when the returned object is destroyed
  /// or `limit` has passed. Use this while the event loop is blocked. Do not call other functions
  /// of this object meanwhile.
  [[nodiscard]] std::jthread keep_asking_for_time(std::chrono::microseconds limit = kClosingLimit);

 private:
  bool send(const std::string& message);

  int socket_ = -1;
  std::optional<std::chrono::microseconds> watchdog_;
  std::string last_sent_;
  bool warned_ = false;
};

}  // namespace ticketd::server
