// The io_context of a node.
#pragma once

#include <asio/io_context.hpp>
#include <memory>

#include "net/serve/ready_set.h"

namespace ticketd::serve {

/// An io_context that makes one epoll_wait() for each wake-up. It differs from a plain one in two
/// ways:
///
/// - It waits for a ReadySet, which ReadySet::open() shares among all servers and the transport.
///   Asio's own epoll instance, for timers, listeners and other threads, is nested in that set.
/// - While handlers are waiting, it looks for new events only once per millisecond. Asio would look
///   after each round of handlers, and a log entry takes about eight rounds. So poll() may miss an
///   event that has just arrived.
///
/// Sockets in the set do not keep run() from returning, so hold a work guard. Only one thread at a
/// time may run the loop.
class EventLoop : public asio::io_context {
 public:
  /// Throws std::system_error if the process is out of descriptors.
  EventLoop();

  /// Returns null if `loop` is not an EventLoop.
  static std::shared_ptr<ReadySet> ready_set_of(asio::io_context& loop);
};

}  // namespace ticketd::serve
