// Waits until sockets are readable or writable.
#pragma once

#include <asio/io_context.hpp>
#include <asio/posix/stream_descriptor.hpp>
#include <chrono>
#include <cstdint>
#include <memory>
#include <vector>

#include "base/result.h"

namespace ticketd::io {

/// Waits for many sockets with one epoll instance. Asio would make an extra system call per
/// request, either to register the socket again or for a read that finds nothing. This class
/// registers each socket once, and reports only changes (edge-triggered). A read that does not fill
/// the buffer has emptied the socket, so no second read is needed.
///
/// Each server and the transport have their own set, whose epoll instance is nested in Asio's. So
/// members never wait behind clients. Asio serves the sets before its timers: after a pause, a
/// follower reads the leader's heartbeats before it checks its election timeout. Asio does not
/// promise this order, so tests/net/io/event_order_test.cpp checks it.
///
/// Use only on the event loop's thread.
class ReadySet : public std::enable_shared_from_this<ReadySet> {
 public:
  class Member {
   public:
    /// Called when the socket has become readable or writable. If `read_on` is set, keep reading
    /// until the socket is empty, even after a short read, because no further event will come. It
    /// is set when the peer has closed or broken the connection, or has sent urgent data (as telnet
    /// does). This function may add and remove any member, including itself.
    virtual void ready(bool readable, bool writable, bool read_on) = 0;

   protected:
    ~Member() = default;
  };
  /// Identifies a socket in this set, from add() until remove().
  using Handle = std::uint64_t;

  static Result<std::shared_ptr<ReadySet>> open(asio::io_context& loop);
  /// Takes ownership of `epoll`. Called only by open().
  ReadySet(asio::io_context& loop, int epoll) : loop_(loop), epoll_(epoll), nested_(loop, epoll) {}
  ~ReadySet();
  ReadySet(const ReadySet&) = delete;
  ReadySet& operator=(const ReadySet&) = delete;

  asio::io_context& loop() const { return loop_; }

  /// `member` must stay alive until remove(). Returns false if the kernel cannot register another
  /// socket.
  [[nodiscard]] bool add(int socket, Member& member, Handle& handle);
  /// Turns notifications about a writable socket on or off. They are on after add().
  void watch_writable(int socket, Handle handle, bool reports);
  /// Keeps a socket from waiting behind thousands of others. Whenever more sockets are ready than
  /// fit into a batch, all urgent ones are reported as readable and writable, even if they are not.
  void set_urgent(Handle handle, bool urgent);
  /// Calls Member::ready() with no flag set, after the handlers that are already waiting.
  void notify_later(Handle handle);
  /// May be called before or after closing the socket.
  void remove(Handle handle);

  /// Time at which the current batch of events was received, or at which read_clock() was last
  /// called. Avoids reading the clock for each socket.
  std::chrono::steady_clock::time_point time() const { return time_; }
  void read_clock() { time_ = std::chrono::steady_clock::now(); }

  /// Notifies members until stop().
  void start();
  void stop();

 private:
  /// Maximum number of events to handle before the loop runs other handlers.
  static constexpr std::size_t kEventsAtOnce = 128;

  struct Slot {
    Member* member = nullptr;
    std::uint32_t generation = 0;
    /// True from notify_later() until the member is called.
    bool is_later = false;
  };

  void notify_members();
  Member* find(Handle handle) const;

  asio::io_context& loop_;
  const int epoll_;
  /// Lets Asio wait for epoll_, until stop().
  asio::posix::stream_descriptor nested_;
  std::vector<Slot> slots_;
  std::vector<std::uint32_t> free_;
  std::vector<Handle> urgent_;
  /// The members that wait for notify_later().
  std::vector<Handle> later_;
  /// A copy of urgent_ or later_ while its members are notified, because they may change the list.
  std::vector<Handle> notifying_;
  std::chrono::steady_clock::time_point time_ = std::chrono::steady_clock::now();
};

}  // namespace ticketd::io
