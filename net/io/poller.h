// The epoll instance for all sockets of an event loop.
#pragma once

#include <sys/epoll.h>

#include <asio/io_context.hpp>
#include <cstdint>
#include <vector>

#include "base/result.h"
#include "net/io/edge_wait.h"
#include "net/io/ready_set.h"
#include "net/io/rounds.h"

namespace ticketd::io {

/// Takes the events of all sockets with one system call, and passes each to the ReadySet of its
/// socket. That begins a round, so the sets are served before the work that their events cause.
///
/// The epoll instance is nested in Asio's, which serves it before its timers: after a pause, a
/// follower reads the leader's heartbeats before it checks its election timeout. Asio does not
/// promise this order, so tests/net/io/event_order_test.cpp checks it.
///
/// Each io_context has one such object. Only ReadySet uses it, on the event loop's thread.
class Poller final : public asio::execution_context::service {
 public:
  using Handle = ReadySet::Handle;
  struct Slot {
    ReadySet* set = nullptr;
    ReadySet::Member* member = nullptr;
    std::uint32_t generation = 0;
    /// The events that the member has not been told of. Unless this is 0, the socket is queued.
    std::uint32_t events = 0;
    /// True from ReadySet::notify_later() until the member is called.
    bool is_later = false;
    bool is_urgent = false;
  };

  /// For Asio.
  explicit Poller(asio::io_context& loop);
  static inline asio::execution_context::id id;
  ~Poller() override;

  /// Call this first. Does nothing after it has succeeded once.
  Status open();
  /// The loop waits for sockets while there have been more calls of start() than of stop().
  void start();
  void stop();

  /// See ReadySet.
  [[nodiscard]] bool add(int socket, ReadySet& set, ReadySet::Member& member, Handle& handle);
  void watch_writable(int socket, Handle handle, bool reports);
  void remove(Handle handle);
  /// Returns null if the socket was removed, even if its slot was reused. Valid until add().
  Slot* find(Handle handle);

 private:
  void shutdown() override {}
  void on_edge();
  void take_events();

  Rounds& rounds_;
  int epoll_ = -1;
  EdgeWait wait_;
  unsigned started_ = 0;
  std::vector<Slot> slots_;
  std::vector<std::uint32_t> free_;
  /// Has room for an event of each slot, and one more.
  std::vector<epoll_event> events_{1};
};

}  // namespace ticketd::io
