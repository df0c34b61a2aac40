// A non-blocking socket of a client or a member.
#pragma once

#include <asio/ip/tcp.hpp>
#include <chrono>
#include <cstddef>
#include <optional>
#include <span>
#include <string_view>

#include "net/io/ready_set.h"

namespace ticketd::io {

/// Returns the client's address, or the unspecified address if the client has disconnected. For a
/// Unix socket, returns 127.0.0.1 and port 0, so that the rules for loopback clients apply.
asio::ip::tcp::endpoint client_of(asio::ip::tcp::socket& socket);

/// Uses the events of a ReadySet to track whether the socket is readable or writable. This avoids
/// system calls that would do nothing.
class Socket final : private ReadySet::Member {
 public:
  using Clock = std::chrono::steady_clock;

  class User {
   public:
    /// Called when the socket has become readable or writable. `writable_again` is set if the
    /// socket buffer was full and now has room for write(). This function may destroy the Socket.
    virtual void on_ready(bool writable_again) = 0;

   protected:
    ~User() = default;
  };

  struct Read {
    enum class Outcome {
      kBytes,
      /// There is nothing to read now.
      kNothing,
      /// The client has closed its side.
      kEnd,
      kFailure,
    };
    Outcome outcome = Outcome::kNothing;
    /// The received data, at the front of the buffer.
    std::string_view bytes;
  };

  /// `socket` must be connected and non-blocking. `user` must outlive this object.
  Socket(asio::ip::tcp::socket socket, User& user);
  ~Socket();
  Socket(const Socket&) = delete;
  Socket& operator=(const Socket&) = delete;

  /// Starts to report events to the user. `set` must live until close(). Returns false if the
  /// kernel cannot register another socket.
  [[nodiscard]] bool join(ReadySet& set);
  /// See ReadySet. These functions do nothing before join() and after close().
  void set_urgent(bool urgent);
  void notify_later();

  /// Returns true if read() may return data. In that case call read(), because no further event
  /// will report this data.
  bool readable() const { return readable_; }
  /// Sets errno if the outcome is kFailure.
  Read read(std::span<char> buffer);
  /// Returns true if the socket must be read until it is empty (see ReadySet::Member).
  bool reads_on() const { return read_on_; }
  /// Returns true if the client has closed its side and all data was read.
  bool ended() const { return ended_; }

  /// Returns the number of bytes that the kernel accepted, or nullopt if the connection is broken.
  /// In that case errno has the reason.
  std::optional<std::size_t> write(std::string_view bytes);
  /// Returns the time at which the socket buffer became full, or nullopt if there is room.
  /// check_progress() resets this time whenever it detects progress.
  std::optional<Clock::time_point> full_since() const { return full_since_; }
  /// Returns true if the socket buffer is full, but the client has received data since the last
  /// call. epoll cannot detect this progress: it waits until a third of the buffer is free, which
  /// may take minutes with a slow client.
  bool check_progress(Clock::time_point now);

  /// Closes the sending side. The client can still send. Returns false if the connection is broken.
  bool end_writing();
  /// Makes close() reset a TCP connection, which drops unsent data.
  void reset_on_close();
  void close();
  bool is_open() const { return socket_ >= 0; }
  /// For socket options. -1 after close().
  int descriptor() const { return socket_; }

  /// The result of client_of() when the socket was created.
  const asio::ip::tcp::endpoint& client() const { return client_; }
  bool is_unix() const { return is_unix_; }

 private:
  void ready(bool readable, bool writable, bool read_on) override;
  int unacknowledged_bytes() const;
  void watch_writable(bool reports);

  const asio::ip::tcp::endpoint client_;
  /// -1 if closed.
  int socket_;
  User& user_;
  /// Null before join().
  ReadySet* ready_set_ = nullptr;
  ReadySet::Handle handle_ = 0;
  const bool is_unix_;
  bool readable_ = false;
  /// True if a short read does not prove that the socket is empty (see ReadySet::Member).
  bool read_on_ = false;
  bool ended_ = false;
  std::optional<Clock::time_point> full_since_;
  /// Number of bytes that were unacknowledged at the time full_since_.
  int unacknowledged_ = 0;
};

}  // namespace ticketd::io
