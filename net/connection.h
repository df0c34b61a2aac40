// A TCP connection that carries frames.
#pragma once

#include <asio/ip/tcp.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "net/clock.h"
#include "net/io/ready_set.h"
#include "net/io/socket.h"
#include "net/tls/handshakes.h"
#include "net/warnings.h"
#include "net/wire/codec.h"
#include "net/wire/frame_decoder.h"

namespace ticketd::net {

/// Receives the frames of a Connection.
class ConnectionHandler {
 public:
  virtual ~ConnectionHandler() = default;
  virtual void on_frame(Frame frame) = 0;
  /// Called when these bytes have arrived, and a frame is still incomplete.
  virtual void on_receiving(std::size_t /*bytes*/) {}
  /// Called when the connection has broken, or was closed because the peer violated the protocol.
  /// Called at most once, from the event loop, and never after close().
  virtual void on_broken(const std::string& reason) = 0;
};

/// Sends and receives frames. Messages that are sent while a write is in progress are combined into
/// the next write. Two alternating buffers avoid allocations, and data is read directly into the
/// decoder.
///
/// Closes the connection if the peer's kernel stops acknowledging data. TCP_USER_TIMEOUT is not
/// enough: it does not fire in every state, and ignores bytes that are still queued in this object.
/// A slow connection stays open as long as the peer keeps acknowledging data.
///
/// With TLS, frames are encrypted when the buffers are swapped. So the byte counters count
/// encrypted bytes, and match the kernel's counters.
///
/// Use only on the event loop's thread. Keeps its handler alive while open.
class Connection final : public std::enable_shared_from_this<Connection>,
                         private io::Socket::User {
 public:
  /// Time for a refused peer to read the reason before the connection is closed.
  static constexpr std::chrono::seconds kGoodbye{1};

  /// The connection is closed if the peer acknowledges nothing for `stall_limit` while data is
  /// outstanding.
  Connection(asio::ip::tcp::socket socket, std::shared_ptr<io::ReadySet> ready_set,
             Expected expected, Clock::duration stall_limit, std::shared_ptr<Warnings> warnings);

  /// Enables TLS on an accepted connection if the peer starts a TLS handshake. Call this before
  /// start(). See tls::Channel::accept() for the two contexts; if both are null, TLS is
  /// refused. If the handshake fails, calls `refused` with the reason and sends later messages in
  /// plain text.
  void accept_tls(std::shared_ptr<const tls::Context> members,
                  std::shared_ptr<const tls::Context> callers, tls::Handshakes& handshakes,
                  std::function<void(const std::string& reason)> refused);
  /// For dialed connections: uses TLS. Frames are queued until the handshake is complete. Call this
  /// before start().
  void dial_tls(std::unique_ptr<tls::Channel> channel, tls::Handshakes& handshakes);

  /// Call this before send(). The socket starts out as urgent (ReadySet::set_urgent()).
  void start(std::shared_ptr<ConnectionHandler> handler);

  /// Sets the accepted frame types, starting with the next frame. Also sets the size of each read.
  void expect(Expected expected, std::size_t read_bytes);
  /// Also sets TCP_USER_TIMEOUT.
  void set_stall_limit(Clock::duration limit);

  /// Queues a message of any type in net/wire/codec.h. Returns false, and queues nothing, if the queue
  /// would exceed `queue_max` bytes.
  template <class Message>
  bool send(const Message& message, std::size_t queue_max) {
    const std::size_t before = gathering_.size();
    encode(message, gathering_);
    if (unsent() > queue_max) {
      gathering_.resize(before);
      return false;
    }
    schedule_write();
    return true;
  }
  /// Queues complete frames.
  void send_encoded(std::string_view frames);

  /// Closes gracefully: stops reading, flushes the queue, then waits until `deadline` for the peer
  /// to close. Closing earlier might discard data that the peer has not read.
  void finish(Clock::time_point deadline);
  void close();

  /// Closes the connection if it has stalled. Call this several times per stall_limit.
  void sweep(Clock::time_point now);

  bool is_open() const { return socket_.is_open(); }
  /// Returns true if the peer has acknowledged nothing for a quarter of the stall limit, although
  /// data is outstanding.
  bool is_stalling() const { return swept_at_ - progress_at_ > stall_limit_ / 4; }
  /// Number of queued bytes that were not passed to the kernel yet.
  std::size_t unsent() const {
    return gathering_.size() + sealed_.size() + sending_.size() - sent_;
  }
  /// Number of bytes that were queued or unacknowledged at the last sweep().
  std::size_t outstanding() const { return outstanding_; }
  /// Number of bytes that were passed to the kernel.
  std::uint64_t written() const { return written_; }
  Clock::time_point last_heard() const { return last_heard_; }
  const std::string& remote() const { return remote_; }
  bool is_in_tls_handshake() const { return speech_ == Speech::kHandshake; }
  /// Returns true if the peer's first bytes have announced tls::kCallerProtocol.
  bool is_of_caller() const { return is_of_caller_; }
  /// Null for plain text and during the handshake.
  const tls::Channel* channel() const { return speech_ == Speech::kTls ? channel_.get() : nullptr; }
  io::Socket& socket() { return socket_; }

 private:
  enum class Speech {
    kPlain,
    /// Waiting for the peer's first byte, which shows whether it uses TLS.
    kOpen,
    kHandshake,
    kTls,
  };

  void on_ready(bool writable_again) override;
  bool may_read() const;
  void read();
  void take_read(std::string_view received);
  void take_frames(std::size_t received_bytes);
  void schedule_write();
  bool take_gathered();
  void write();
  void fail(const std::string& reason);

  // Defined in connection_tls.cpp.
  void hear_first(std::string_view received);
  void shake_hands(const std::string& received);
  void take_step(const std::string& received, tls::Handshakes::Step step);
  void decrypt(std::string_view received);

  const std::shared_ptr<io::ReadySet> ready_set_;
  io::Socket socket_;
  std::string remote_;
  std::shared_ptr<ConnectionHandler> handler_;
  std::shared_ptr<Warnings> warnings_;
  FrameDecoder decoder_;
  std::size_t read_bytes_;
  Clock::time_point last_heard_;

  std::string gathering_;
  std::string sending_;
  /// Number of bytes at the front of sending_ that were sent already.
  std::size_t sent_ = 0;

  Clock::duration stall_limit_;
  Clock::duration kernels_stall_limit_{};
  /// written_ counts the bytes that were passed to the kernel. acknowledged_ counts the bytes that
  /// the peer had acknowledged at the last sweep().
  std::uint64_t written_ = 0;
  std::uint64_t acknowledged_ = 0;
  std::size_t outstanding_ = 0;
  Clock::time_point progress_at_;
  Clock::time_point swept_at_;

  bool finishing_ = false;
  bool ended_writing_ = false;
  Clock::time_point finish_by_;

  Speech speech_ = Speech::kPlain;
  bool is_of_caller_ = false;
  tls::Handshakes* handshakes_ = nullptr;
  /// Null for plain text, and while the handshake thread uses the channel.
  std::unique_ptr<tls::Channel> channel_;
  /// Encrypted data to send after sending_.
  std::string sealed_;
  // The arguments of accept_tls().
  std::shared_ptr<const tls::Context> members_;
  std::shared_ptr<const tls::Context> callers_;
  std::function<void(const std::string&)> refused_;
};

}  // namespace ticketd::net
