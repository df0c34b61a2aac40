// Waits until sockets are readable or writable.
#pragma once

#include <sys/epoll.h>

#include <array>
#include <asio/io_context.hpp>
#include <asio/posix/stream_descriptor.hpp>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "base/result.h"

namespace ticketd::serve {

/// Waits for many sockets with one epoll instance. Asio would make an extra system call per
/// request, either to register the socket again or for a read that finds nothing. This class
/// registers each socket once, and reports only changes (edge-triggered). A read that does not fill
/// the buffer has emptied the socket, so no second read is needed.
///
/// An EventLoop has one set for all its sockets, and waits for it directly. On any other
/// io_context, each set is nested in Asio's epoll instance, which triples the cost of a wake-up.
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

  /// Returns the loop's own set if `loop` is an EventLoop, and a new set otherwise.
  static Result<std::shared_ptr<ReadySet>> open(asio::io_context& loop);
  /// Takes ownership of `epoll`. Called only by open() and by the EventLoop.
  ReadySet(asio::io_context& loop, int epoll) : loop_(loop), epoll_(epoll) {}
  ~ReadySet();
  ReadySet(const ReadySet&) = delete;
  ReadySet& operator=(const ReadySet&) = delete;

  asio::io_context& loop() const { return loop_; }

  /// `member` must stay alive until remove(). Returns false if the kernel cannot register another
  /// socket.
  [[nodiscard]] bool add(int socket, Member& member, Ticket& ticket);
  /// Turns notifications about a writable socket on or off. They are on after add().
  void watch_writable(int socket, Ticket ticket, bool reports);
  /// Keeps a socket from waiting behind thousands of others. Whenever more sockets are ready than
  /// fit into a batch, all urgent ones are reported as readable and writable, even if they are not.
  void set_urgent(Ticket ticket, bool urgent);
  /// Calls Member::ready() with no flag set, after the handlers that are already waiting.
  void notify_later(Ticket ticket);
  /// May be called before or after closing the socket.
  void remove(Ticket ticket);

  /// Time at which the current batch of events was received, or at which read_clock() was last
  /// called. Avoids reading the clock for each socket.
  std::chrono::steady_clock::time_point time() const { return time_; }
  void read_clock() { time_ = std::chrono::steady_clock::now(); }

  /// Notifies members until stop(). Neither function affects the set of an EventLoop, which others
  /// use too, so remove your members before you call stop().
  void start();
  void stop();

 private:
  friend class Reactor;

  /// Maximum number of events to handle before the loop runs other handlers.
  static constexpr std::size_t kEventsAtOnce = 128;

  struct Slot {
    Member* member = nullptr;
    std::uint32_t generation = 0;
    /// True from notify_later() until the member is called.
    bool is_later = false;
  };

  void wait();
  /// Waits for the next batch of events. A negative timeout waits forever.
  void collect(int timeout_ms);
  bool batch_is_full() const { return batch_size_ == kEventsAtOnce; }
  void notify_members();
  Member* find(Ticket ticket) const;

  asio::io_context& loop_;
  const int epoll_;
  /// Lets Asio wait for epoll_. Unset in an EventLoop, and after stop().
  std::optional<asio::posix::stream_descriptor> nested_;
  std::array<epoll_event, kEventsAtOnce> batch_{};
  std::size_t batch_size_ = 0;
  std::vector<Slot> slots_;
  std::vector<std::uint32_t> free_;
  std::vector<Ticket> urgent_;
  /// The members that wait for notify_later().
  std::vector<Ticket> later_;
  /// A copy of urgent_ or later_ while its members are notified, because they may change the list.
  std::vector<Ticket> notifying_;
  std::chrono::steady_clock::time_point time_ = std::chrono::steady_clock::now();
};

}  // namespace ticketd::serve
