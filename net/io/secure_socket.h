// A client socket with optional TLS.
#pragma once

#include <asio/ip/tcp.hpp>
#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "net/io/encryption.h"
#include "net/io/ready_set.h"
#include "net/io/socket.h"
#include "net/tls/channel.h"
#include "net/tls/handshakes.h"

namespace ticketd::io {

/// Behaves like a Socket. After begin_tls() all data is encrypted on the wire.
class SecureSocket final : private Socket::User {
 public:
  using Clock = Socket::Clock;
  using Read = Socket::Read;

  class User : public Socket::User {
   public:
    /// Called when a step of the TLS handshake is complete, so that read() may return data.
    virtual void on_handshake() = 0;
    /// Returns the length of the first message in `bytes` (see Protocol::message_bytes()).
    virtual std::size_t message_bytes(std::string_view bytes) const = 0;

   protected:
    ~User() = default;
  };

  SecureSocket(asio::ip::tcp::socket socket, User& user)
      : socket_(std::move(socket), *this), user_(user) {}

  // --- TLS ---------------------------------------------------------------------------------------
  /// Starts TLS. `received` is everything that was read so far. `encryption` must outlive the
  /// socket.
  void begin_tls(Encryption& encryption, std::string_view received);
  /// Valid even after close().
  Transport transport() const { return transport_; }
  /// Returns true during the handshake, when nothing can be written.
  bool in_handshake() const {
    return tls_ && !(tls_->fault.empty() && tls_->channel && tls_->channel->is_open());
  }
  /// Returns how long the handshake has waited for the client in total. The server's processing
  /// time does not count.
  Clock::duration handshake_time(Clock::time_point now) const;
  /// Returns the names in the client's verified certificate, or an empty list if it has sent none.
  std::vector<std::string> certificate_names() const;
  /// Returns why the handshake failed, or an empty string if it has not failed.
  std::string handshake_error() const { return tls_ ? tls_->fault : std::string(); }

  // --- Like Socket -------------------------------------------------------------------------------
  [[nodiscard]] bool join(ReadySet& set) { return socket_.join(set); }
  bool readable() const;
  /// The result points into `buffer` or into Encryption::buffer().
  Read read(std::span<char> buffer);
  bool ended() const;
  /// Returns true if the client has closed its side, even if some of its data is still unread.
  bool has_hung_up() const { return socket_.reads_on(); }
  /// Like Socket::write(). After a partial write, the next call must start with the remaining
  /// bytes, because they may already be encrypted.
  std::optional<std::size_t> write(std::string_view bytes);
  std::optional<Clock::time_point> full_since() const { return socket_.full_since(); }
  bool check_progress(Clock::time_point now) { return socket_.check_progress(now); }
  /// Closes the sending side (see Socket). Further input is not decrypted.
  bool end_writing();
  void reset_on_close() { socket_.reset_on_close(); }
  void close();
  asio::ip::tcp::endpoint client() const { return socket_.client(); }
  bool is_unix() const { return socket_.is_unix(); }

 private:
  struct Tls {
    Encryption& encryption;
    /// The context for the handshake. Only used while the handshake is waiting for a slot.
    std::shared_ptr<const tls::Context> context;
    std::string received;
    /// The slot that the handshake occupies until it ends.
    std::unique_ptr<Slots::Slot> slot{};
    /// Null while the handshake is waiting for a slot, or while the handshake thread uses the
    /// channel.
    std::unique_ptr<tls::Channel> channel{};
    /// Encrypted data that was not passed to the kernel yet.
    std::string to_send{};
    /// Number of bytes that write() has already encrypted, but not yet reported as accepted.
    std::size_t sealed = 0;
    /// How many bytes of the current message are not encrypted yet.
    std::size_t message_left = 0;
    /// Data that was decrypted at the end of the handshake.
    std::string early{};
    std::string fault{};
    /// True once the server has sent a part of its handshake.
    bool answered = false;
    std::chrono::nanoseconds processor_time{0};
    /// Total time for which the handshake has waited for the client, not including the current
    /// wait.
    Clock::duration waited{0};
    std::optional<Clock::time_point> waits_since{};
    bool ends = false;
  };

  void on_ready(bool writable_again) override;
  void start_handshake_step(std::string received);
  void finish_handshake_step(tls::Handshakes::Step step);
  void seal(std::string_view bytes);
  bool flush();

  Socket socket_;
  User& user_;
  Transport transport_ = Transport::kPlain;
  /// Null for plain text and after close(). Callbacks hold weak pointers, so pending work of the
  /// handshake thread is dropped when this is reset.
  std::shared_ptr<Tls> tls_;
};

}  // namespace ticketd::io
