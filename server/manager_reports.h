// Keeps the service manager informed of what a node is doing.
#pragma once

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <functional>
#include <string>
#include <utility>

#include "replica/replica.h"
#include "server/service_manager.h"

namespace ticketd::server {

struct NodeState {
  /// Null until the node is a member. Until then, `waits_for` says why.
  replica::Replica* replica = nullptr;
  std::string waits_for;
  /// True from a request to stop, or any other reason to end the replica.
  bool needs_time = false;
  /// True once the process is on its way to exit.
  bool exits = false;
};

/// Reports from the event loop, so that a watchdog notices if the loop hangs.
class ManagerReports {
 public:
  ManagerReports(asio::io_context& loop, ServiceManager& manager, std::function<NodeState()> state)
      : manager_(manager), state_(std::move(state)), timer_(loop) {}

  /// Reports now, and then periodically.
  void send();

 private:
  ServiceManager& manager_;
  const std::function<NodeState()> state_;
  asio::steady_timer timer_;
};

}  // namespace ticketd::server
