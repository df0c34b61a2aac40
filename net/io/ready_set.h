// Waits until sockets are readable or writable.
#pragma once

#include <asio/io_context.hpp>
#include <chrono>
#include <cstdint>
#include <deque>
#include <memory>

#include "base/result.h"
#include "net/io/rounds.h"

namespace ticketd::io {

class Poller;

/// Waits for the sockets of one port, through the loop's Poller. Asio would make an extra system
/// call per request, either to register the socket again or for a read that finds nothing. This
/// class registers each socket once, and reports only changes (edge-triggered). A read that does
/// not fill the buffer has emptied the socket, so no second read is needed.
///
/// Each server and the transport have their own set, with its own queue of ready sockets. So
/// members never wait behind clients, and a busy port does not hold up the others.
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
  /// Called only by open().
  ReadySet(asio::io_context& loop, Poller& poller);
  ~ReadySet() { stop(); }
  ReadySet(const ReadySet&) = delete;
  ReadySet& operator=(const ReadySet&) = delete;

  asio::io_context& loop() const { return loop_; }

  /// `member` must stay alive until remove(). Returns false if the kernel cannot register another
  /// socket.
  [[nodiscard]] bool add(int socket, Member& member, Handle& handle);
  /// Turns notifications about a writable socket on or off. They are on after add().
  void watch_writable(int socket, Handle handle, bool reports);
  /// Keeps a socket from waiting behind thousands of others.
  void set_urgent(Handle handle, bool urgent);
  /// Calls Member::ready() with no flag set, after the tasks that are already waiting.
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
  friend class Poller;
  /// Maximum number of sockets that are served before other work, apart from urgent ones.
  static constexpr std::size_t kOthersAtOnce = 128;

  /// Called by the Poller.
  void enqueue(Handle handle, std::uint32_t events);
  void report_events();
  void report_first(std::deque<Handle>& queue, std::size_t count);
  void notify_waiting();

  asio::io_context& loop_;
  Poller& poller_;
  /// Separate tasks, so that reading cannot use up the runs that sending needs.
  Task events_task_, later_task_;
  bool is_started_ = false;
  /// The sockets that have events, in order. Some may have been removed since.
  std::deque<Handle> urgent_, others_;
  /// The sockets that wait for notify_later().
  std::deque<Handle> later_;
  std::chrono::steady_clock::time_point time_ = std::chrono::steady_clock::now();
};

}  // namespace ticketd::io
