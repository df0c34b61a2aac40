// A client on a loopback socket. Client and server share an event loop, which the test runs until a
// condition holds.
#pragma once

#include <doctest/doctest.h>

#include <algorithm>
#include <array>
#include <asio/buffer.hpp>
#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/read.hpp>
#include <asio/write.hpp>
#include <chrono>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace ticketd::io::testing {

using namespace std::chrono_literals;

/// Timeout of run_until(). It is generous, because tests are slow with sanitizers and on busy
/// machines.
inline constexpr auto kDeadline = 20s;

/// Runs the loop until `done` returns true. Returns false after kDeadline.
template <class Done>
bool run_until(asio::io_context& loop, Done done) {
  const auto deadline = std::chrono::steady_clock::now() + kDeadline;
  while (!done()) {
    if (std::chrono::steady_clock::now() > deadline) {
      return false;
    }
    loop.restart();
    loop.run_one_for(50ms);
  }
  return true;
}

class Client {
 public:
  Client(asio::io_context& loop, std::uint16_t port, bool reading = true,
         const asio::ip::address& address = asio::ip::make_address("127.0.0.1"))
      : loop_(loop), socket_(std::make_shared<asio::ip::tcp::socket>(loop)) {
    socket_->connect({address, port});
    if (reading) {
      read();
    }
  }
  ~Client() {
    asio::error_code ignored;
    socket_->close(ignored);
  }
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  void send(std::string bytes) {
    auto kept = std::make_shared<std::string>(std::move(bytes));
    ++sending_;
    asio::async_write(*socket_, asio::buffer(*kept),
                      // Capture the socket, so that it lives until the write completes.
                      [this, kept, socket = socket_, alive = std::weak_ptr(alive_)](
                          const asio::error_code&, std::size_t) {
                        if (!alive.expired()) {
                          --sending_;
                        }
                      });
  }
  /// Closes the sending side once everything was sent.
  void half_close() {
    REQUIRE(run_until(loop_, [this] { return sending_ == 0; }));
    socket_->shutdown(asio::ip::tcp::socket::shutdown_send);
  }
  void read() {
    socket_->async_read_some(
        asio::buffer(buffer_),
        [this, alive = std::weak_ptr(alive_)](const asio::error_code& error, std::size_t size) {
          if (alive.expired()) {
            return;
          }
          received.append(buffer_.data(), size);
          ended = error == asio::error::eof;
          reset = error && !ended;
          if (!error) {
            read();
          }
        });
  }
  bool wait_for(std::string_view text) {
    std::size_t from = 0;
    return run_until(loop_, [&] {
      const bool found = received.find(text, from) != std::string::npos;
      // Next time, search the end of the buffer again, because it may hold the start of `text`.
      from = received.size() - std::min(received.size(), text.size());
      return found;
    });
  }
  /// Waits until the server closes the connection. Returns false if the connection was reset,
  /// because a reset may lose data.
  bool wait_for_end() {
    return run_until(loop_, [&] { return ended || reset; }) && !reset;
  }
  /// Number of times that the text was received.
  std::size_t count(std::string_view text) const {
    std::size_t result = 0;
    for (std::size_t at = received.find(text); at != std::string::npos;
         at = received.find(text, at + 1)) {
      ++result;
    }
    return result;
  }
  bool starts_with(std::string_view text) const { return received.starts_with(text); }
  asio::ip::tcp::socket& socket() { return *socket_; }

  std::string received;
  bool ended = false;
  bool reset = false;

 private:
  asio::io_context& loop_;
  std::shared_ptr<asio::ip::tcp::socket> socket_;
  std::array<char, 16384> buffer_;
  std::size_t sending_ = 0;
  /// Tells pending handlers whether the client still exists.
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace ticketd::io::testing
