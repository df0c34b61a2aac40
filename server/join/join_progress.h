// Reports the progress of a node that is joining a cluster.
#pragma once

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <functional>

#include "replica/members/membership.h"

namespace ticketd::server {

/// Reports every second what a joining node is waiting for. Calls `joined` once the node is a
/// voter, or has caught up as a permanent learner. Use only on the event loop's thread.
class JoinProgress {
 public:
  /// `votes` is true if the node is joining as a voter.
  JoinProgress(asio::io_context& loop, bool votes, std::function<void()> joined)
      : timer_(loop), votes_(votes), joined_(std::move(joined)) {}

  /// Call this once the node is running. `membership` must exist until stop().
  void start(const replica::Membership& membership);
  /// Call this when the node has become a voter.
  void voting();
  /// Call this when the node has caught up as a learner.
  void learning();
  void stop();

 private:
  void finish(const char* event, const char* message);

  asio::steady_timer timer_;
  const bool votes_;
  const std::function<void()> joined_;
  bool ended_ = false;
};

}  // namespace ticketd::server
