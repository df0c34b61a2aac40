// Waits until sockets are readable or writable.
#pragma once

#include <asio/io_context.hpp>
#include <asio/posix/stream_descriptor.hpp>
#include <chrono>
#include <cstdint>
#include <memory>
#include <vector>

#include "base/result.h"

namespace ticketd::serve {

/// Waits for all sockets of a server with one epoll instance. Asio would make an extra system call
/// per request, either to register the socket again or for a read that finds nothing. This class
/// registers each socket once, and reports only changes (edge-triggered). A read that does not fill
/// the buffer has emptied the socket, so no second read is needed.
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
  using Ticket = std::uint64_t;

  static Result<std::shared_ptr<ReadySet>> open(asio::io_context& loop);
  /// Called only by open(), which creates the epoll descriptor.
  ReadySet(asio::io_context& loop, int epoll);

  /// `member` must stay alive until remove(). Returns false if the kernel cannot register another
  /// socket.
  [[nodiscard]] bool add(int socket, Member& member, Ticket& ticket);
  /// Turns notifications about a writable socket on or off. They are on after add().
  void watch_writable(int socket, Ticket ticket, bool reports);
  /// May be called before or after closing the socket.
  void remove(Ticket ticket);

  /// Time at which the current batch of events was received, or at which read_clock() was last
  /// called. Avoids reading the clock for each socket.
  std::chrono::steady_clock::time_point time() const { return time_; }
  void read_clock() { time_ = std::chrono::steady_clock::now(); }

  /// Notifies members until stop().
  void start();
  void stop();

 private:
  struct Slot {
    Member* member = nullptr;
    std::uint32_t generation = 0;
  };

  void wait();
  void notify_members();
  Member* find(Ticket ticket) const;

  asio::posix::stream_descriptor epoll_;
  std::vector<Slot> slots_;
  std::vector<std::uint32_t> free_;
  std::chrono::steady_clock::time_point time_ = std::chrono::steady_clock::now();
};

}  // namespace ticketd::serve
